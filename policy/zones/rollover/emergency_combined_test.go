package rollover

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// replaceCombined begins the emergency rollover of a combined key.
func (sim *simulation) replaceCombined() error {
	s, r, err := CombinedEmergency(sim.signing, Request{Emergency: true})
	if err != nil {
		return err
	}

	sim.signing = s
	return sim.roll(r)
}

func TestCombinedEmergencyIsSafeAtAnyStep(t *testing.T) {
	interrupted := map[zonesign.Step]bool{}
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sim := newSimulation(t, seed)
			sim.sign(zonesign.Policy{KeyTTL: units.Seconds(sim.ttl()), Margin: 1})
			sim.runUntil(pick(sim, WaitingForDS, Secure), Secure)

			var stolen []zonesign.Key
			for range 3 {
				stolen = sim.signing.Keys
				interrupted[Step(sim.signing)] = true
				if err := sim.replaceCombined(); err != nil {
					t.Fatal(err)
				}

				for left := 1 + sim.random.IntN(len(sim.signing.Steps)); len(sim.signing.Steps) > left || !sim.oneIn(4); {
					sim.tick()
				}
			}

			sim.runUntil(Secure)
			if keys := sim.signing.Keys; len(keys) != 1 || keyIndex(stolen, keys[0].DNSKEY) >= 0 {
				t.Errorf("keys at the end = %+v, want one new key", keys)
			}
		})
	}

	for _, step := range []zonesign.Step{"", stepPublish, stepSwitchSignatures, stepSwitchDS, stepRemove} {
		if !interrupted[step] {
			t.Errorf("no emergency interrupted step %q", step)
		}
	}
}

func TestCombinedEmergencyIncludesAPendingSplit(t *testing.T) {
	sim := secureSimulation(t, zonesign.Policy{})
	_ = sim.roll(Request{})
	sim.signing.Policy.Keys = zonesign.KeysSplit
	if err := sim.replaceCombined(); err != nil {
		t.Fatal(err)
	}

	sim.runUntil(Secure)
	if len(sim.generated) != 4 || hasRole(sim.signing, zonesign.KeyCombined) {
		t.Errorf("keys = %+v of %d generated, want a KSK and a ZSK of 4", sim.signing.Keys, len(sim.generated))
	}
}

func TestCombinedEmergencyRefusals(t *testing.T) {
	for want, prepare := range map[string]func(*simulation){
		"a change of algorithm": func(sim *simulation) { _ = sim.roll(Request{Algorithm: 15}) },
		"signing is ending":     func(sim *simulation) { sim.mustSet(BeginUnsign(sim.signing, false, sim.now), nil) },
		"already running": func(sim *simulation) {
			for range MaxKeys - 1 {
				_ = sim.replaceCombined()
			}
		},
	} {
		sim := secureSimulation(t, zonesign.Policy{})
		prepare(sim)
		if err := sim.replaceCombined(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}
