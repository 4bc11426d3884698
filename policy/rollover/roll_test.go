package rollover

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnskey"
)

// secureSimulation returns a simulation whose zone is secure under the policy.
func secure(t *testing.T, p policy.SigningPolicy) *world {
	w := newWorld(t, 1)
	w.sign(p)
	w.until(Secure)
	return w
}

// checkRollRejected fails the test unless the rollover is rejected with an error that contains want.
func (w *world) refuses(r Request, want string) {
	w.Helper()
	if err := w.roll(r); err == nil || !strings.Contains(err.Error(), want) {
		w.Errorf("%+v: got %v, want %q", r, err, want)
	}
}

func TestUnsafeRolloversAreRefused(t *testing.T) {
	w := newWorld(t, 1)
	w.sign(policy.SigningPolicy{})
	w.refuses(Request{}, "is signing")
	w.until(Secure)
	w.refuses(Request{Emergency: true}, "only option is to remove the DS")
	w.refuses(Request{Role: policy.KeyZSK}, "no ZSK")
	_ = w.roll(Request{})
	w.refuses(Request{}, "is rolling")
	secure(t, policy.SigningPolicy{Keys: policy.KeysSplit}).refuses(Request{Role: policy.KeyZSK, Algorithm: 15}, "replaces all keys")
}

func TestLostKSKSignsNoNewKeySet(t *testing.T) {
	w := secure(t, policy.SigningPolicy{Keys: policy.KeysSplit})
	const lost, zsk keySet = 1, 2
	if err := w.roll(Request{Emergency: true}); err != nil || len(Describe(w.signing).DS) != 2 {
		t.Fatalf("%v: %+v", err, Describe(w.signing))
	}
	for range 1000 {
		w.tick()
		for keys := range w.keys {
			if keys.signers&lost != 0 && keys.published != lost|zsk {
				t.Fatalf("the lost key signs the set %b", keys.published)
			}
		}
	}
	if find(w.signing.Keys, w.made[0]) >= 0 {
		t.Error("the lost key was not removed")
	}
}

func TestKeysRollAtTheEndOfTheirLifetime(t *testing.T) {
	const lifetime = 10 * time.Minute
	w := secure(t, policy.SigningPolicy{Keys: policy.KeysSplit, ZSKLifetime: policy.Duration(lifetime)})
	w.until(Rolling)
	keys := w.signing.Keys
	if age := time.Duration(w.now.Clock - keys[1].Created); age != lifetime || keys[0].Retiring || !keys[1].Retiring {
		t.Errorf("after %v: %+v", age, keys)
	}
}

func TestCDSIsCompleteOrAbsent(t *testing.T) {
	w := secure(t, policy.SigningPolicy{})
	_, zsk, _ := w.GenerateKey(13, dnskey.FlagsZSK)
	_, ksk, _ := w.GenerateKey(13, dnskey.FlagsKSK)
	for _, c := range []struct {
		add          policy.ForeignRecord
		cds, cdnskey int
	}{
		{policy.ForeignRecord{Type: policy.TypeDNSKEY, Data: zsk}, 0, 0},
		{policy.ForeignRecord{Type: policy.TypeCDS, Data: dnskey.DS(w.zone.Name, ksk)}, 2, 0},
		{policy.ForeignRecord{Type: policy.TypeCDNSKEY, Data: ksk}, 2, 2},
	} {
		w.must(AddForeign(w.signing, []policy.ForeignRecord{c.add}, w.now))
		if s := w.signing; len(s.CDS) != c.cds || len(s.CDNSKEY) != c.cdnskey {
			t.Errorf("after type %d: %d CDS and %d CDNSKEY, want %d and %d", c.add.Type, len(s.CDS), len(s.CDNSKEY), c.cds, c.cdnskey)
		}
	}
	w.refuses(Request{Algorithm: 15}, "foreign keys")
	if s := Leave(w.signing, false, w.now); len(s.CDS) != 0 {
		t.Error("leaving asks the parent to remove the other signer's DS record")
	}
	if err := w.roll(Request{}); err != nil || len(ToShare(w.signing)) != 1 {
		t.Errorf("the rollover does not wait for the other signer: %v", err)
	}
}
