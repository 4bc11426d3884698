package rollover

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// emergency begins an emergency KSK rollover.
func (sim *simulation) emergency(d DamagedKeys) error {
	r := Request{Emergency: true}
	order, err := EmergencyKeys(sim.signing, r, d)
	if err == nil {
		keys, _ := order.Generate(sim)
		sim.mustSet(Emergency(sim.signing, r, d, keys, sim.now))
	}
	return err
}

func TestEmergencyIsSafeOrExplainsAtAnyStep(t *testing.T) {
	interrupted := map[zonesign.Step]bool{}
	for seed := range uint64(120) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sim := newSimulation(t, seed)
			sim.sign(zonesign.Policy{Keys: zonesign.KeysSplit, KeyTTL: units.Seconds(sim.ttl()), Margin: 1})
			sim.runUntil(Secure)
			_ = sim.roll(pick(sim, Request{}, Request{Role: zonesign.KeyKSK}, Request{Role: zonesign.KeyZSK}, Request{Emergency: true}, Request{Algorithm: 15}))
			for left := 1 + sim.random.IntN(len(sim.signing.Steps)); len(sim.signing.Steps) > left || !sim.oneIn(4); {
				sim.tick()
			}

			was := sim.signing
			if err := sim.emergency(nil); err != nil {
				if !strings.Contains(err.Error(), "finish it (see meridian zone status example.com), or run meridian zone unsign") {
					t.Error(err)
				}
				return
			}

			interrupted[Step(was)] = true
			if !slices.EqualFunc(was.Apex()[0].Data, sim.signing.Apex()[0].Data, slices.Equal) {
				t.Error("the lost key signs a new DNSKEY set")
			}

			sim.runUntil(Secure)
			if keys := sim.signing.Keys; len(keys) != 2 || !keys[0].SignsZone || keyIndex(was.Keys, keys[1].DNSKEY) >= 0 {
				t.Errorf("keys at the end: %+v", keys)
			}
		})
	}

	for _, step := range []zonesign.Step{stepPublish, stepSwitchSignatures, stepSwitchDS, stepRemove} {
		if !interrupted[step] {
			t.Errorf("no emergency interrupted step %s", step)
		}
	}
}

func TestEmergencyKeepsATrustedKeyBesideADamagedOne(t *testing.T) {
	sim := secureSimulation(t, zonesign.Policy{Keys: zonesign.KeysSplit})
	_ = sim.roll(Request{Role: zonesign.KeyKSK})
	sim.signing.Keys[2].Sealed = []byte("damaged")
	if err := sim.emergency(DamagedKeys{[]byte("damaged")}); err != nil || sim.signing.Keys[2].SignsKeys {
		t.Fatalf("emergency rollover: error %v, keys %+v; want success, and the damaged key not signing the key set",
			err, sim.signing.Keys)
	}
	sim.runUntil(Secure)
}
