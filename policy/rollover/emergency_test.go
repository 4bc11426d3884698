package rollover

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// emergency begins an emergency KSK rollover.
func (w *world) emergency(d Damage) error {
	r := Request{Emergency: true}
	order, err := EmergencyKeys(w.signing, r, d)
	if err == nil {
		keys, _ := order.Make(w)
		w.must(Emergency(w.signing, r, d, keys, w.now))
	}
	return err
}

func TestEmergencyAtAnyMomentIsSafeOrNamesTheWayOut(t *testing.T) {
	interrupted := map[policy.SigningStep]bool{}
	for seed := range uint64(120) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWorld(t, seed)
			w.sign(policy.SigningPolicy{Keys: policy.KeysSplit, KeyTTL: policy.Seconds(w.ttl()), Margin: 1})
			w.until(Secure)
			_ = w.roll(pick(w, Request{}, Request{Role: policy.KeyKSK}, Request{Role: policy.KeyZSK}, Request{Emergency: true}, Request{Algorithm: 15}))
			for left := 1 + w.random.IntN(len(w.signing.Steps)); len(w.signing.Steps) > left || !w.oneIn(4); {
				w.tick()
			}
			was := w.signing
			if err := w.emergency(nil); err != nil {
				if !strings.Contains(err.Error(), "finish it (see meridian zone status example.com), or run meridian zone unsign") {
					t.Error(err)
				}
				return
			}
			interrupted[Step(was)] = true
			if !slices.EqualFunc(was.Apex()[0].Data, w.signing.Apex()[0].Data, slices.Equal) {
				t.Error("the lost key signs a new DNSKEY set")
			}
			w.until(Secure)
			if keys := w.signing.Keys; len(keys) != 2 || !keys[0].SignsZone || find(was.Keys, keys[1].DNSKEY) >= 0 {
				t.Errorf("keys at the end: %+v", keys)
			}
		})
	}
	for _, step := range []policy.SigningStep{stepPublish, stepSwitchSignatures, stepSwitchDS, stepRemove} {
		if !interrupted[step] {
			t.Errorf("no emergency interrupted step %s", step)
		}
	}
}

func TestEmergencyKeepsATrustedKeyBesideADamagedOne(t *testing.T) {
	w := secure(t, policy.SigningPolicy{Keys: policy.KeysSplit})
	_ = w.roll(Request{Role: policy.KeyKSK})
	w.signing.Keys[2].Sealed = []byte("damaged")
	if err := w.emergency(Damage{[]byte("damaged")}); err != nil || w.signing.Keys[2].SignsKeys {
		t.Fatalf("%v: %+v", err, w.signing.Keys)
	}
	w.until(Secure)
}
