package rollover

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// secureSimulation returns a simulation whose zone is secure under the policy.
func secureSimulation(t *testing.T, p zonesign.Policy) *simulation {
	sim := newSimulation(t, 1)
	sim.sign(p)
	sim.runUntil(Secure)
	return sim
}

// checkRollRejected fails the test unless the rollover is rejected with an error that contains want.
func (sim *simulation) checkRollRejected(r Request, want string) {
	sim.Helper()
	if err := sim.roll(r); err == nil || !strings.Contains(err.Error(), want) {
		sim.Errorf("%+v: got %v, want %q", r, err, want)
	}
}

func TestUnsafeRolloversAreRefused(t *testing.T) {
	sim := newSimulation(t, 1)
	sim.sign(zonesign.Policy{})
	sim.checkRollRejected(Request{}, "is signing")
	sim.runUntil(Secure)
	sim.checkRollRejected(Request{Emergency: true}, "only option is to remove the DS")
	sim.checkRollRejected(Request{Role: zonesign.KeyZSK}, "no ZSK")
	_ = sim.roll(Request{})
	sim.checkRollRejected(Request{}, "is rolling")
	secureSimulation(t, zonesign.Policy{Keys: zonesign.KeysSplit}).checkRollRejected(Request{Role: zonesign.KeyZSK, Algorithm: 15}, "replaces all keys")
}

func TestLostKSKSignsNoNewKeySet(t *testing.T) {
	sim := secureSimulation(t, zonesign.Policy{Keys: zonesign.KeysSplit})
	const lost, zsk keySet = 1, 2
	if err := sim.roll(Request{Emergency: true}); err != nil || len(Describe(sim.signing).DS) != 2 {
		t.Fatalf("emergency rollover: error %v, status %+v; want success and 2 DS records", err, Describe(sim.signing))
	}

	for range 1000 {
		sim.tick()
		for keys := range sim.keys {
			if keys.signers&lost != 0 && keys.published != lost|zsk {
				t.Fatalf("the lost key signs the set %b", keys.published)
			}
		}
	}

	if keyIndex(sim.signing.Keys, sim.generated[0]) >= 0 {
		t.Error("the lost key was not removed")
	}
}

func TestKeysRollAtTheEndOfTheirLifetime(t *testing.T) {
	const lifetime = 10 * time.Minute
	sim := secureSimulation(t, zonesign.Policy{Keys: zonesign.KeysSplit, ZSKLifetime: units.Duration(lifetime)})
	sim.runUntil(Rolling)
	keys := sim.signing.Keys
	if age := time.Duration(sim.now.Clock - keys[1].Created); age != lifetime || keys[0].Retiring || !keys[1].Retiring {
		t.Errorf("after %v: %+v", age, keys)
	}
}

func TestCDSIsCompleteOrAbsent(t *testing.T) {
	sim := secureSimulation(t, zonesign.Policy{})
	_, zsk, _ := sim.GenerateKey(13, dnskey.FlagsZSK)
	_, ksk, _ := sim.GenerateKey(13, dnskey.FlagsKSK)
	for _, c := range []struct {
		add          zonesign.ForeignRecord
		cds, cdnskey int
	}{
		{zonesign.ForeignRecord{Type: dnszone.TypeDNSKEY, Data: zsk}, 0, 0},
		{zonesign.ForeignRecord{Type: dnszone.TypeCDS, Data: dnskey.DS(sim.zone.Name, ksk)}, 2, 0},
		{zonesign.ForeignRecord{Type: dnszone.TypeCDNSKEY, Data: ksk}, 2, 2},
	} {
		sim.mustSet(AddForeign(sim.signing, []zonesign.ForeignRecord{c.add}, sim.now))
		if s := sim.signing; len(s.CDS) != c.cds || len(s.CDNSKEY) != c.cdnskey {
			t.Errorf("after type %d: %d CDS and %d CDNSKEY, want %d and %d", c.add.Type, len(s.CDS), len(s.CDNSKEY), c.cds, c.cdnskey)
		}
	}

	sim.checkRollRejected(Request{Algorithm: 15}, "foreign keys")
	if s := BeginUnsign(sim.signing, false, sim.now); len(s.CDS) != 0 {
		t.Error("leaving asks the parent to remove the other signer's DS record")
	}
	if err := sim.roll(Request{}); err != nil || len(KeysToShare(sim.signing)) != 1 {
		t.Errorf("the rollover does not wait for the other signer: %v", err)
	}
}
