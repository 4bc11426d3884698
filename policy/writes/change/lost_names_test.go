package change

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

var keepNames = PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{{Name: "keep-names", MaxRemoved: 20}}}}

// lossesState returns a state that has recorded a large loss.
func lossesState() *policy.State {
	s := policy.NewState()
	s.NameLosses.Set("1", policy.NameLoss{
		Index: 9, Revision: 4, Actor: "t", At: 8, Count: 11, First: []dnszone.Name{name("a.example")}, Last: name("k.example"),
		Zone: name("example"), Nameservers: []dnszone.Name{name("ns.example")}, Restored: true,
	})
	return s
}

// series returns the format filled in with the numbers below n.
func series(n int, format string) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprintf(format, i))
	}
	return list
}

// servicesOn returns a change that steers each name to a pool.
func servicesOn(pool string, names []string) PutConfig {
	b := PutConfig{Merge: true}
	for _, n := range names {
		b.Config.Services = append(b.Config.Services, policy.Service{Name: name(n), Steer: policy.Steering{Pool: pool}})
	}
	return b
}

// guardedCluster returns a cluster with the rule keep-names and more records in example.com.
func guardedCluster(t *testing.T, records ...string) *testCluster {
	cl := startCluster(t).withLevel(feature.KeepNames)
	cl.accept(keepNames)
	cl.accept(PutZone{zone(t, "example.com", records...)})
	return cl
}

func TestLargeDeletionByEveryWay(t *testing.T) {
	names := series(30, "h%02d.a.example.com")
	empty := PutZone{zone(t, "example.com")}
	records := []Body{PutZone{zone(t, "example.com", series(30, "h%02d.a.example.com A")...)}}
	services := []Body{servicesOn("us", names)}
	owned := pool("owned", "us", ownedEndpoint("a", "k8s", 1))
	owned.Owner = new("k8s")
	emptied := owned
	emptied.Endpoints = nil

	edit, deletes, aliases := EditZone{Zone: name("example.com")}, Batch{}, config("us", "eu", "ap")
	for _, n := range names {
		edit.Updates = append(edit.Updates, Update{Op: DeleteName, Name: name(n)})
		deletes.Parts = append(deletes.Parts, Part{Body: DeleteObject{Object: "service/" + n}})
		aliases.Services[0].Names = append(aliases.Services[0].Names, name(n))
	}
	aliases.Services[0].Name = ""
	aliases.Services[0].Names = slices.Insert(aliases.Services[0].Names, 0, name("www.example.com"))

	just := func(b Body) func(*testCluster) Change { return func(*testCluster) Change { return Change{Body: b} } }
	for way, test := range map[string]struct {
		create []Body
		remove func(*testCluster) Change
	}{
		"import":       {records, just(empty)},
		"edit":         {records, just(edit)},
		"child zone":   {records, just(PutZone{zone(t, "a.example.com")})},
		"prune":        {services, just(PutConfig{Config: config("us", "eu", "ap"), Force: true})}, // deletes the rule too
		"batch":        {services, just(deletes)},
		"fewer names":  {[]Body{PutConfig{Config: aliases}}, just(PutObject{Config: policy.Config{Services: config("us").Services}})},
		"emptied pool": {[]Body{putPool(owned), servicesOn("owned", names)}, just(PutObject{Config: putPool(emptied).Config, Force: true})},
		"dynamic update": {records, func(cl *testCluster) Change {
			return Change{Body: cl.dynamicUpdate(strings.Join(series(30, "delete h%02d.a ANY"), ";"))}
		}},
		"draft":    {records, func(cl *testCluster) Change { return Change{Body: PublishDraft{cl.createDraft("t", empty)}} }},
		"rollback": {records, func(cl *testCluster) Change { return Change{Body: Rollback{Revision: cl.s.Revision - 1}} }},
		"older undo": {records, func(cl *testCluster) Change {
			batch, _ := noCache.Inverse(cl.s, cl.s.Revision, true)
			return Change{Body: batch, Undoes: cl.s.Revision}
		}},
		"staged write": {records, func(cl *testCluster) Change {
			data := mustEncodeBody(t, empty)
			sum := sha256.Sum256(data)
			cl.accept(StageChunk{ID: "s", Data: data})
			return Change{Body: CommitStaged{ID: "s", SHA256: sum[:], Chunks: 1}}
		}},
	} {
		for _, mode := range []string{"no rule", "rule", "override"} {
			t.Run(way+"/"+mode, func(t *testing.T) {
				cl := clusterWithGrant(t, "subtree:example.com").withLevel(feature.KeepNames)
				cl.accept(empty)
				for _, b := range test.create {
					cl.accept(b)
				}

				c := test.remove(cl)
				if mode != "no rule" {
					cl.accept(keepNames)
				}
				if mode == "override" {
					c.Actor, c.Override = "t", []string{"keep-names"}
				}

				if mode == "rule" {
					revision := cl.s.Revision
					o := cl.apply(c)
					if o.Refused == nil || !strings.Contains(o.Refused.Error(), `"keep-names" refuses a change that removes 30 names`) {
						t.Fatalf("got %v, want a refusal by the rule", o.Refused)
					}
					mustEqual(t, "the revision", cl.s.Revision, revision)
					return
				}

				mustWarnWithCode(t, cl.acceptChange(c), message.NamesLost, "30 names stop resolving: h00.a.example.com, h01")
				mustEqual(t, "the recorded losses", roundTrip(t, cl.s).NameLosses.Len(), 1)
			})
		}
	}
}

func TestMaxRemovedCountsNamesThatStopResolving(t *testing.T) {
	hosts := func(n int) []string { return series(n, "h%d.example.com A") } // the zone also has www and its apex
	for what, test := range map[string]struct {
		before, after []string
		refused       bool
	}{
		"ten names":              {before: hosts(10)},
		"eleven names":           {before: hosts(11), refused: true},
		"exactly the share":      {before: hosts(98), after: hosts(78)},
		"over the share":         {before: hosts(97), after: hosts(77), refused: true},
		"renamed":                {before: hosts(30), after: series(30, "x%d.example.com A"), refused: true},
		"only TXT is left":       {before: hosts(30), after: series(30, "h%d.example.com TXT"), refused: true},
		"now aliases":            {before: hosts(30), after: series(30, "h%d.example.com CNAME")},
		"a wildcard answers":     {before: hosts(30), after: []string{"*.example.com A"}},
		"a wildcard without TXT": {before: series(30, "h%d.example.com TXT"), after: []string{"*.example.com A"}, refused: true},
		"a wildcard without NS":  {before: series(30, "h%d.example.com NS"), after: []string{"*.example.com A"}, refused: true},
		"delegated elsewhere":    {before: series(30, "h%d.a.example.com A"), after: []string{"a.example.com NS"}},
		"ACME challenges":        {before: series(30, "_acme-challenge.h%d.example.com TXT")},
	} {
		cl := guardedCluster(t, test.before...)
		cl.accept(PutZone{zone(t, "child.example.com")})
		cl.accept(servicesOn("us", series(50, "s%d.child.example.com"))) // these are not in the zone

		if o := cl.apply(Change{Body: PutZone{zone(t, "example.com", test.after...)}}); (o.Refused != nil) != test.refused {
			t.Errorf("%s: got refusal %v, want one: %v", what, o.Refused, test.refused)
		}
	}
}

func TestMaxRemovedCountsServicesByThemselves(t *testing.T) {
	cl := guardedCluster(t, series(500, "h%d.example.com A")...)
	cl.accept(servicesOn("us", series(30, "s%d.example.com")))
	cl.reject(apierr.Unsafe, "removes 30 steered names", PutConfig{Config: config("us"), Force: true})
}

func TestMaxRemovedExemptions(t *testing.T) {
	cl := guardedCluster(t)
	big := PutZone{zone(t, "example.org", series(30, "h%d.example.org A")...)}
	cl.accept(big)
	cl.accept(DeleteZone{name("example.org")})

	cl.accept(big)
	cl.accept(Rollback{Revision: cl.s.Revision - 1})

	cl.accept(servicesOn("us", series(30, "s%d.example.com")))
	undo, _ := noCache.Inverse(cl.s, cl.s.Revision, true)
	cl.reject(apierr.Unsafe, "keep-names", undo)
	cl.acceptChange(Change{Body: undo, Undoes: cl.s.Revision})

	cl.accept(servicesOn("us", series(30, "s%d.example.com")))
	undo, _ = noCache.Inverse(cl.s, cl.s.Revision, true)
	drafted, _ := Encode(Change{Body: undo, Undoes: cl.s.Revision})
	cl.accept(PublishDraft{cl.accept(PutDraft{Title: "undo", Body: drafted}).Made})

	needless := Change{Actor: "t", Override: []string{"keep-names"}, Body: Batch{[]Part{{Body: big}}}}
	cl.rejectChange(apierr.Invalid, "does not break", needless)

	cl.reject(apierr.Unsafe, "deletes every service", PutConfig{})
	cl.accept(Batch{[]Part{{Body: DeleteObject{Object: "service/www.example.com"}}, {Body: DeleteObject{Object: "pool/us"}}}})
}

func TestReplacingAllNameservers(t *testing.T) {
	cl := guardedCluster(t)
	edit := func(op Op, server string) EditZone {
		apex := name("example.com")
		return EditZone{Zone: apex, Updates: []Update{{Op: op, Name: apex, Type: dnszone.TypeNS, Data: [][]byte{[]byte(name(server))}}}}
	}

	cl.reject(apierr.Unsafe, "replaces all nameservers", edit(Replace, "new.example"))
	cl.accept(edit(Add, "new.example"))
	cl.accept(edit(Replace, "new.example"))

	o := cl.acceptChange(Change{Actor: "t", Override: []string{"keep-names"}, Body: edit(Replace, "typo.example")})
	mustWarnWithCode(t, o, message.NameserversReplaced, "example.com")

	cl.accept(putRegion("later", 1))
	undo, _ := noCache.Inverse(cl.s, o.Revision, false)
	cl.acceptChange(Change{Body: undo, Undoes: o.Revision})
	mustEqual(t, "the recorded losses", cl.s.NameLosses.Len(), 1)
	for _, l := range cl.s.NameLosses.All {
		mustEqual(t, "whether the loss is restored", l.Restored, true)
	}

	cl.accept(DeleteObject{Object: "safetyRule/keep-names"})
	cl.accept(edit(Replace, "typo.example"))
	cl.accept(edit(Replace, "new.example"))
	mustEqual(t, "the recorded losses after a repair by hand", cl.s.NameLosses.Len(), 2)

	cl.acceptChange(Change{Clock: int64(2 * time.Hour), Body: edit(Add, "other.example")})
	mustEqual(t, "the recorded losses after two hours", cl.s.NameLosses.Len(), 0)
}

func TestLossesWaitForTheirLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.KeepNames - 1)
	if CheckProposal(cl.s, keepNames) == nil || CheckProposal(cl.s, NoteTrial{}) == nil {
		t.Error("the rule or a trial can be proposed below its level")
	}

	mustWarnWithCode(t, cl.accept(PutConfig{}), message.NamesLost, "www.example.com")
	mustEqual(t, "the recorded losses", cl.s.NameLosses.Len(), 0)
}

// Visiting a name allocates, so allocations stand in for time.
func TestMaxRemovedCostFollowsTheChange(t *testing.T) {
	cost := func(size int) float64 {
		cl := guardedCluster(t, series(size, "h%04d.example.com A")...)
		cl.accept(servicesOn("us", series(size, "s%d.example.com")))
		edit := EditZone{Zone: name("example.com")}
		for _, n := range series(15, "h%04d.example.com") {
			edit.Updates = append(edit.Updates, Update{Op: DeleteName, Name: name(n)})
		}

		before := cl.s
		cl.accept(edit)
		return testing.AllocsPerRun(3, func() { lossBreaches(lostNames(before, cl.s, nil), 20) })
	}

	if small, large := cost(100), cost(2000); large > 1.5*small {
		t.Errorf("judging 15 deletions takes %v allocations among 4,000 names, and %v among 200", large, small)
	}
}
