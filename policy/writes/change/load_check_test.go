package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// loadedCluster returns a cluster with a maxLoad rule and enough pools for a LoadCheck. Its clients fail over from us to
// eu, and each region has room for a load of 900.
func loadedCluster(t *testing.T, level int) *testCluster {
	var pools, services strings.Builder
	for i := range minPoolsForLoadCheck / 3 {
		for _, region := range []string{"us", "eu", "ap"} {
			fmt.Fprintf(&pools, "  - {name: %s%d, region: %[1]s, endpoints: [{name: a, address: 192.0.2.1}]}\n", region, i)
		}
		fmt.Fprintf(&services, "  - {name: s%d.example.com, steer: {failover: [{pool: us%[1]d}, {pool: eu%[1]d}, {pool: ap%[1]d}]}}\n", i)
	}

	cl := startCluster(t).withLevel(level)
	cl.accept(mergeYAML(t, `
regions: [{name: us, capacity: 1000}, {name: eu, capacity: 1000}, {name: ap, capacity: 1000}]
safetyRules: [{name: room, maxLoad: 90%}]
pools:
`+pools.String()+`services:
  - {name: www.example.com, steer: {failover: [{pool: us0}, {pool: eu0}, {pool: ap0}]}}
`+services.String()))
	cl.reportLoad(500)
	return cl
}

// reportLoad reports the load of us. The other regions are idle.
func (cl *testCluster) reportLoad(us float64) {
	cl.accept(PutLoad{[]TargetLoad{{"region/us", &us, units.Duration(time.Hour)}, {"region/eu", new(0.0), units.Duration(time.Hour)}, {"region/ap", new(0.0), units.Duration(time.Hour)}}})
}

// proposal returns a change as its proposer would put it in the log now.
func (cl *testCluster) proposal(b Body) Change {
	c := Change{Actor: "t", Reason: "test", Clock: cl.s.Clock, Body: b}
	c.Loads = cl.validated.CheckLoads(cl.s, c, c.Clock)
	return c
}

var drainOfUS = PutControl{Target: "region/us", Action: policy.Drain}

func TestApplyMakesNoForecastAfterTheProposer(t *testing.T) {
	planned, ramped := drainOfUS, drainOfUS
	planned.StartsIn = units.Duration(time.Minute)
	ramped.Ramp = &policy.RampPlan{Over: units.Duration(time.Hour)}

	for name, body := range map[string]func(*testCluster) Body{
		"a drain":         func(*testCluster) Body { return drainOfUS },
		"a gradual drain": func(*testCluster) Body { return ramped },
		"a batch":         func(*testCluster) Body { return Batch{[]Part{{Body: drainOfUS}}} },
		"the start of a planned drain": func(cl *testCluster) Body {
			cl.acceptChange(cl.proposal(planned))
			cl.s = stamp(cl.s, cl.s.Index, cl.s.Clock+int64(planned.StartsIn))
			return ExpireControls{}
		},
	} {
		cl := loadedCluster(t, feature.Latest)
		c := cl.proposal(body(cl))
		cl.reportLoad(510) // entries come in between
		c.Clock += int64(time.Second)

		allocations := func(c Change) float64 {
			return testing.AllocsPerRun(1, func() {
				if _, o, err := cl.validated.Apply(cl.s, cl.index+1, c); err != nil || o.Refused != nil {
					t.Fatalf("%s: Apply() gave error %v, refusal %v; want neither", name, err, o.Refused)
				}
			})
		}
		with := allocations(c)
		c.Loads = nil
		if without := allocations(c); with > without/4 {
			t.Errorf("%s takes %v allocations, and %v with a forecast", name, with, without)
		}
	}
}

func TestProposerRefusesAsApplyDoes(t *testing.T) {
	cl := loadedCluster(t, feature.Latest)
	cl.reportLoad(950)
	c := cl.proposal(drainOfUS)
	if c.Loads == nil {
		t.Fatal("the proposer made no forecast")
	}

	early := cl.rejectChange(apierr.Unsafe, "region/eu would carry 950 of 1000", c)
	c.Loads = nil
	mustEqual(t, "the refusal", early.Refused.Error(), cl.apply(c).Refused.Error())

	c = cl.proposal(drainOfUS)
	c.Override = []string{"room"}
	cl.acceptChange(c)
}

func TestOutdatedLoadCheckDoesNotCount(t *testing.T) {
	for name, between := range map[string]func(*testCluster, *Change){
		"too old": func(_ *testCluster, c *Change) { c.Clock += int64(maxLoadCheckAge) + 1 },
		"another control": func(cl *testCluster, _ *Change) {
			cl.acceptChange(cl.proposal(PutControl{Target: "pool/ap", Action: policy.Drain}))
		},
		"a changed rule": func(cl *testCluster, _ *Change) { cl.accept(mergeYAML(t, "safetyRules: [{name: room, maxLoad: 80%}]")) },
		"a changed region": func(cl *testCluster, _ *Change) {
			cl.accept(mergeYAML(t, "regions: [{name: ap, capacity: 10}]"))
		},
	} {
		cl := loadedCluster(t, feature.Latest)
		c := cl.proposal(drainOfUS)
		between(cl, &c)
		cl.reportLoad(950)
		if o := cl.apply(c); !strings.Contains(fmt.Sprint(o.Refused), "region/eu would carry 950") {
			t.Errorf("%s: refusal = %v, want it to say that region/eu would carry 950", name, o.Refused)
		}
	}
}

// Nodes of the last release ignore a LoadCheck, so in a mixed cluster all must.
func TestLoadCheckNeedsItsLevel(t *testing.T) {
	newer := loadedCluster(t, feature.EarlyLoadChecks)
	c := newer.proposal(drainOfUS)

	cl := loadedCluster(t, feature.EarlyLoadChecks-1)
	if cl.proposal(drainOfUS).Loads != nil {
		t.Error("the proposer made a forecast")
	}

	cl.reportLoad(950)
	cl.rejectChange(apierr.Unsafe, "region/eu would carry 950", c)
	cl.withLevel(feature.EarlyLoadChecks).acceptChange(c)
}

// The age of a proposer's results is that of its state, whatever the time of the proposal.
func TestLaggingProposerDoesNotHideAnOverload(t *testing.T) {
	cl := loadedCluster(t, feature.Latest)
	c := Change{Actor: "t", Reason: "test", Clock: cl.s.Clock + int64(time.Minute), Body: drainOfUS}
	c.Loads = cl.validated.CheckLoads(cl.s, c, c.Clock)
	cl.reportLoad(1e6)

	if o := cl.apply(c); o.Refused == nil {
		t.Error("the drain was accepted on the loads of a minute ago")
	}
}
