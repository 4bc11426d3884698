package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A Trial's cached result equals a fresh application of the draft after any verdicts, signals and measurements. Any
// other change recomputes it.
func TestTrialCacheMatchesFreshApply(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review).withEditors()
	cl.accept(PutMember{ID: "m2", Node: "ns2", Feature: feature.Latest})
	cl.accept(PutObject{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "places", Kinds: []string{"place"}}}}})

	without := cl.s.Config()
	for i, p := range without.Pools {
		if p.Name == "us" {
			without.Pools[i].Endpoints = p.Endpoints[:1] // drops the verdicts of us/b
		}
	}

	id := cl.createDraft("anna", PutConfig{Config: *without, Force: true}, putRegion("sa", 1),
		EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("new.example.com"), dnszone.TypeA, 60, [][]byte{{192, 0, 2, 1}}}}})
	cl.accept(StartCanary{ID: id, Nodes: []string{"ns1"}, For: units.Duration(time.Minute)})
	var trial CanaryCache
	verify := func(what string, kept bool) {
		t.Helper()
		before := trial.after
		got, err := trial.ServedState(cl.s, "ns1", cl.s.Clock)
		if err != nil {
			t.Fatal(err)
		}

		v, _ := cl.s.Drafts.Get(id)
		want, err := noCache.ApplyDraft(cl.s, v)
		if err != nil {
			t.Fatal(err)
		}
		if got.Hash() != want.Hash() || !got.Regions.Has("sa") {
			t.Fatalf("after %s the draft gives a different state from the cache than when applied again", what)
		}
		if before != nil && (trial.after == before) != kept {
			t.Fatalf("after %s: the trial is kept: %v", what, !kept)
		}
		if (&CanaryCache{}).NextCanaryChange(cl.s, v, cl.s.Clock) != nil || trial.NextCanaryChange(cl.s, v, cl.s.Clock) != nil {
			t.Fatalf("after %s the canary has ended", what)
		}
	}

	verify("the start", false)
	for _, check := range []string{"us/a@web", "us/b@web", "eu/a@web"} {
		cl.accept(RecordVerdicts{[]policy.VerdictChange{{Check: check, Status: policy.Down}}})
		verify("the verdict on "+check, true)
	}

	cl.accept(PutSignal{Name: "slo", Status: policy.Down, MaxAge: units.Duration(time.Hour)})
	cl.accept(latency(Measurement{"192.0.2.0/24", "us", 12, 0}))
	verify("a signal and a measurement", true)
	cl.accept(PutControl{Target: "region/ap", Action: policy.Drain})
	verify("a drain", false)
	cl.accept(PutZone{zone(t, "example.net")})
	verify("a zone", false)

	if v, ok := trial.after.Verdicts.Get("us/a@web"); !ok || v.Status != policy.Down {
		t.Fatalf("the verdict is not there: %+v", v)
	}

	// A conflicting change is detected although the Trial was cached until then.
	cl.accept(putRegion("sa", 2))
	v, _ := cl.s.Drafts.Get(id)
	if _, ok := trial.NextCanaryChange(cl.s, v, cl.s.Clock).(EndCanary); !ok {
		t.Fatal("a draft that fits no more stays in use")
	}
}
