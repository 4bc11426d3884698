package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// policyWith returns the change that stores a signing policy for example.com.
func policyWith(denial zonesign.Denial, keyTTL units.Seconds) PutObject {
	return PutObject{Config: policy.Config{SigningPolicies: []zonesign.Policy{{Name: name("example.com"), Denial: denial, KeyTTL: keyTTL}}}}
}

func TestFirstDenial(t *testing.T) {
	const apex = "new.example"
	long := strings.Repeat("a", 21) + strings.Repeat(".abc", 50)
	imported, explicit := signWith(apex, 1), signWith(apex, 1)
	imported.Imported, explicit.Policy.Denial = true, zonesign.DenialNSEC
	hashed := withRRset(t, signedElsewhere(t, apex, keyRecord(1)), apex, dnszone.TypeNSEC3PARAM, 0, []byte{1, 0, 0, 0, 0})
	declare := PutObject{Config: policy.Config{SigningPolicies: []zonesign.Policy{{Name: name(apex)}}}}
	leaderSigns := StepSignings{[]ZoneFindings{{Zone: name(apex), Keys: zoneKeys(1)}}}

	for what, c := range map[string]struct {
		apex    string
		changes []Body
		want    zonesign.Denial
	}{
		"new keys":                 {apex, []Body{PutZone{zone(t, apex)}, signWith(apex, 1)}, zonesign.DenialNSEC3},
		"a policy before its zone": {apex, []Body{declare, PutZone{zone(t, apex)}, leaderSigns}, zonesign.DenialNSEC3},
		"explicit":                 {apex, []Body{PutZone{zone(t, apex)}, explicit}, zonesign.DenialNSEC},
		"imported":                 {apex, []Body{PutZone{signedElsewhere(t, apex, keyRecord(1))}, imported}, zonesign.DenialNSEC},
		"imported with NSEC3":      {apex, []Body{PutZone{hashed}, imported}, zonesign.DenialNSEC3},
		"no room for a hash":       {long, []Body{PutZone{zone(t, long)}, signWith(long, 1)}, zonesign.DenialNSEC},
	} {
		for level, want := range map[int]zonesign.Denial{feature.HashedNames - 1: zonesign.DenialNSEC, feature.HashedNames: c.want} {
			cl := startCluster(t).withLevel(level)
			for _, b := range c.changes {
				cl.accept(b)
			}
			mustEqual(t, fmt.Sprint(what, " at level ", level), cl.signing(c.apex).Denial, want)
			mustEqual(t, what+": the policy's denial", cl.signing(c.apex).Policy.Denial != "", what == "explicit")
		}
	}
}

func TestSignedZoneKeepsItsDenial(t *testing.T) {
	for level, kind := range map[int]zonesign.Denial{feature.HashedNames - 1: zonesign.DenialNSEC, feature.HashedNames: zonesign.DenialNSEC3} {
		cl := startCluster(t).withLevel(level)
		cl.accept(signWith("example.com", 1))
		backup, revision := restoreOf(t, cl.s, Backup{}), cl.s.Revision
		cl.withLevel(feature.HashedNames)
		check := func(after string, want zonesign.Denial) {
			t.Helper()
			mustEqual(t, fmt.Sprintf("signed at level %d, after %s", level, after), roundTrip(t, cl.s).SigningOf(name("example.com").Key()).Denial, want)
		}

		cl.accept(policyWith("", 30))
		check("another setting", kind)
		cl.acceptChange(cl.undoOf(cl.s.Revision))
		check("its undo", kind)
		cl.accept(signWith("example.com", 1))
		check("signing again", kind)

		for what, revert := range map[string]func(){
			"an undo":    func() { cl.acceptChange(cl.undoOf(cl.s.Revision)) },
			"a rollback": func() { cl.accept(Rollback{Revision: revision}) },
			"a restore":  func() { cl.accept(backup) },
		} {
			cl.accept(policyWith(zonesign.DenialCompact, 0))
			check("naming a kind", zonesign.DenialCompact)
			revert()
			check(what, kind)
		}

		cl.accept(policyWith(zonesign.DenialCompact, 0))
		cl.accept(policyWith("", 0))
		check("leaving the kind out", zonesign.DenialCompact)

		cl = freshCluster(t).withLevel(feature.HashedNames)
		cl.accept(backup)
		check("a restore elsewhere", kind)
	}
}

func TestDenialFollowsThePolicyBelowItsLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.HashedNames - 1)
	cl.accept(signWith("example.com", 1))
	cl.accept(policyWith(zonesign.DenialNSEC3, 0))
	mustEqual(t, "the former kind", cl.signing("example.com").FormerDenial, "")
	cl.accept(policyWith("", 0))
	mustEqual(t, "the kind", cl.signing("example.com").Denial, zonesign.DenialNSEC)
}

func TestUndoOfDenialNamedBelowItsLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.HashedNames - 1)
	cl.accept(signWith("example.com", 1))
	named := cl.accept(policyWith(zonesign.DenialNSEC3, 0)).Revision
	cl.withLevel(feature.HashedNames)
	cl.acceptChange(cl.undoOf(named))
	mustEqual(t, "the kind", cl.signing("example.com").Denial, zonesign.DenialNSEC)
}
