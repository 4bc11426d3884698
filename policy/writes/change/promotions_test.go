package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// adoptionOfB returns the adoption of a promotion in databaseCluster, by a server without terms.
func adoptionOfB(cl *testCluster, edges ...policy.VerdictChange) AdoptPromotions {
	p := policy.Promotion{Pool: "db", Endpoint: "b", Replaces: cl.s.Primaries.Ref("db").Since}
	p.Standing.Role = monitor.RolePrimary
	return AdoptPromotions{[]policy.Promotion{p}, edges}
}

func TestAdoptedPrimaryKeepsTheWriters(t *testing.T) {
	cl := databaseCluster(t, "").withLevel(feature.Promotions)
	primary := func() *policy.Primary { return cl.s.Primaries.Ref("db") }

	cl.accept(adoptionOfB(cl, lostVerdict("b")))
	mustEqual(t, "the primary before most vantages reach it", primary().Endpoint, "b")

	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("b", monitor.RolePrimary, 0)}})
	mustEqual(t, "the primary beside the old one", primary().Endpoint, "b")
	mustEqual(t, "the alarm for two primaries", primary().Alarmed, true)

	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RoleReplica, 0)}})
	cl.accept(RecordVerdicts{[]policy.VerdictChange{roleVerdict("a", monitor.RolePrimary, 0), lostVerdict("b")}})
	mustEqual(t, "the primary after the old one was rebuilt and promoted", primary().Endpoint, "a")
}

func TestOutdatedPromotionIsNotAdopted(t *testing.T) {
	for name, edit := range map[string]func(*policy.Promotion){
		"the primary has changed": func(p *policy.Promotion) { p.Replaces-- },
		"the server is gone":      func(p *policy.Promotion) { p.Endpoint = "x" },
		"the pool is gone":        func(p *policy.Promotion) { p.Pool = "x" },
	} {
		cl := databaseCluster(t, "").withLevel(feature.Promotions)
		before := cl.s.Primaries.Sum()

		b := adoptionOfB(cl, lostVerdict("b"))
		edit(&b.Promotions[0])
		cl.accept(b)
		mustEqual(t, name+": the hash of the primaries", cl.s.Primaries.Sum(), before)
	}
}

func TestAdoptionWaitsForItsLevel(t *testing.T) {
	cl := databaseCluster(t, "").withLevel(feature.Promotions - 1)
	if err := CheckProposal(cl.s, adoptionOfB(cl)); err == nil {
		t.Error("an adoption can be proposed although older nodes cannot apply it")
	}
}
