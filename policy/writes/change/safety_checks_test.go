package change

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// clusterWithRules returns a cluster with the safety rules, the admin root, and the editors ann and bob.
func clusterWithRules(t *testing.T, rules ...policy.SafetyRule) *testCluster {
	t.Helper()
	cl := startCluster(t).withLevel(feature.Latest)
	for who, role := range map[string]string{"root": policy.RoleAdmin, "ann": policy.RoleEditor, "bob": policy.RoleEditor} {
		var join []byte
		if role == policy.RoleAdmin {
			join = []byte{1}
		}
		cl.accept(PutToken{policy.Token{ID: who, Name: who, Hash: []byte(strings.Repeat(who, 11))[:32], Role: role}, 0, join})
	}

	c := config("us", "eu", "ap")
	c.Regions[2].Provider = "gcp"
	c.SafetyRules = rules
	cl.accept(PutConfig{Config: c})
	return cl
}

// changeBy returns a change by an actor at a time, with overrides.
func changeBy(actor string, at time.Time, b Body, override ...string) Change {
	return Change{Actor: actor, Reason: "because", Clock: at.UnixNano(), Body: b, Override: override}
}

var noon = time.Date(2026, 11, 27, 12, 0, 0, 0, time.UTC)

func TestOverrideMustNameBrokenRules(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "keep-two", AtLeast: &policy.AtLeast{Regions: 2}}, policy.SafetyRule{Name: "one-out", AtMost: &policy.AtMost{Drained: 1}})
	first := cl.acceptChange(changeBy("ann", noon, drain("region/us"))).Made
	o := cl.rejectChange(apierr.Unsafe, "lift the drain "+first+" of region/us first", changeBy("root", noon, drain("region/eu")))
	if len(o.Refused.Problems) != 2 || o.Refused.Problems[0].Rule != "keep-two" || o.Refused.Problems[1].Rule != "one-out" {
		t.Fatalf("a problem for each broken rule, not %+v", o.Refused.Problems)
	}

	cl.rejectChange(apierr.Unsafe, `safety rule "one-out" allows at most 1 region(s) to be drained at once; 2 would be drained (region/eu, region/us)`, changeBy("root", noon, drain("region/eu"), "keep-two"))
	cl.rejectChange(apierr.Forbidden, "this requires the admin", changeBy("ann", noon, drain("region/eu"), "keep-two", "one-out"))
	cl.rejectChange(apierr.Invalid, `/override/0: this change does not break safety rule "keep-two"`, changeBy("root", noon, drain("endpoint/us/a"), "keep-two"))
	cl.rejectChange(apierr.Invalid, `there is no safety rule "nosuch"`, changeBy("root", noon, drain("region/eu"), "keep-two", "one-out", "nosuch"))
	made := cl.acceptChange(changeBy("root", noon, drain("region/eu"), "keep-two", "one-out")).Made
	c, _ := cl.s.Controls.Get(made)
	mustList(t, "the control's overrides", c.Override, "keep-two", "one-out")

	r, _ := cl.s.Audit.Get(auditlog.Key(cl.s.AuditHead.Seq))
	if e, err := r.Decode(); err != nil || len(e.Override) != 2 {
		t.Fatalf("the audit has %+v (%v)", e, err)
	}

	// No override allows draining the last region.
	cl.rejectChange(apierr.Unsafe, "no undrained IPv4 server left", changeBy("root", noon, drain("region/ap"), "keep-two", "one-out"))

	// A revoked admin cannot override, even if the API accepted the call.
	cl.accept(DeleteToken{"root"})
	cl.rejectChange(apierr.Forbidden, "this requires the admin", changeBy("root", noon, drain("endpoint/ap/a"), "keep-two"))
}

func TestBatchSafetyUsesCombinedResult(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "keep-two", AtLeast: &policy.AtLeast{Regions: 2}})
	first := cl.accept(drain("region/us")).Made
	cl.reject(apierr.Unsafe, "/changes/0: safety rule", Batch{[]Part{{Body: drain("region/eu")}}})
	cl.accept(Batch{[]Part{{Body: drain("region/eu")}, {Body: DeleteControl{ID: first}}}})

	// With a configuration among the parts, the combined result still decides.
	without := config("us", "eu", "ap")
	without.Services[0].Steer.Nearest = without.Services[0].Steer.Nearest[1:]
	without.SafetyRules = []policy.SafetyRule{{Name: "keep-two", AtLeast: &policy.AtLeast{Regions: 2}}}
	cl.reject(apierr.Unsafe, "1 would be left (ap)", Batch{[]Part{{Body: PutConfig{Config: without}}}})
	cl.accept(Batch{[]Part{{Body: PutConfig{Config: without}}, {Body: DeleteControl{ID: keys(cl.s.Controls)[0]}}}})
}

func TestConfigurationLeavesNothingEmpty(t *testing.T) {
	cl := clusterWithRules(t)
	cl.accept(drain("region/us"))
	c := config("us", "eu", "ap")
	c.Services[0].Steer.Nearest = c.Services[0].Steer.Nearest[:1]
	cl.reject(apierr.Unsafe, "no undrained IPv4 server left", PutConfig{Config: c})

	// The service stays the same while its pools move to a drained region. One pool may move, but not the last.
	pools := config("us", "eu", "ap").Pools
	moved := func(i int) PutObject {
		p := pools[i]
		p.Region = "us"
		return PutObject{Config: policy.Config{Pools: []policy.Pool{p}}}
	}

	cl.accept(moved(1))
	cl.reject(apierr.Unsafe, "no undrained IPv4 server left", moved(2))
}

func TestGate(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "gated", Gate: "window", TwoPeople: true, Targets: []string{"region/us"}})
	cl.rejectChange(apierr.Unsafe, `safety rule "gated" requires switch window to be on before drains or other overrides on pool/us are changed; turn it on first`, changeBy("ann", noon, drain("pool/us")))
	cl.acceptChange(changeBy("ann", noon, drain("region/eu"))) // outside the rule's targets
	cl.acceptChange(changeBy("ann", noon, PutSwitch{"window", true}))
	cl.rejectChange(apierr.Unsafe, "requires two people: ann turned on switch window, so someone else must change the drains or other overrides on pool/us", changeBy("ann", noon, drain("pool/us")))
	made := cl.acceptChange(changeBy("bob", noon, drain("pool/us"))).Made
	cl.acceptChange(changeBy("ann", noon, PutSwitch{"window", false}))
	cl.rejectChange(apierr.Unsafe, "it on first", changeBy("bob", noon, DeleteControl{ID: made}))
	cl.rejectChange(apierr.Conflict, "safety-rule/gated", changeBy("bob", noon, DeleteSwitch{"window"}))
	cl.rejectChange(apierr.Invalid, "needs a reason", Change{Actor: "bob", Body: PutSwitch{"window", true}})
	cl.acceptChange(changeBy("root", noon, DeleteControl{ID: made}, "gated"))

	// A control expires whatever the switch's position.
	cl.acceptChange(changeBy("ann", noon, PutSwitch{"window", true}))
	cl.acceptChange(changeBy("bob", noon, PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(time.Minute), StartsIn: 0}))
	cl.acceptChange(changeBy("ann", noon, PutSwitch{"window", false}))
	cl.acceptChange(changeBy("", noon.Add(time.Hour), ExpireControls{}))
	mustEqual(t, "controls in force", cl.s.Controls.Len(), 1)
}

func TestMinBetween(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "slow", MinBetween: units.Duration(5 * time.Minute), Service: name("www.example.com")})
	made := cl.acceptChange(changeBy("ann", noon, drain("region/us"))).Made
	cl.rejectChange(apierr.Unsafe, "the last was at 2026-11-27 12:00:00 UTC; wait until 2026-11-27 12:05:00 UTC", changeBy("ann", noon.Add(4*time.Minute), DeleteControl{ID: made}))
	cl.acceptChange(changeBy("ann", noon.Add(5*time.Minute), DeleteControl{ID: made}))
	cl.rejectChange(apierr.Unsafe, "wait until 2026-11-27 12:10:00 UTC", changeBy("ann", noon.Add(6*time.Minute), drain("region/us")))
	cl.acceptChange(changeBy("root", noon.Add(6*time.Minute), drain("region/us"), "slow"))
	cl.accept(DeleteObject{Object: "safety-rule/slow"})
	mustEqual(t, "times of rules that are gone", cl.s.Paces.Len(), 0)
}

func TestFreeze(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "friday", Freeze: []policy.Freeze{{From: "2026-11-27T00:00:00Z", To: "2026-11-28T00:00:00Z"}, {From: "22:00", To: "06:00", Days: []string{"sat"}}}})
	before := noon.Add(-24 * time.Hour)
	made := cl.acceptChange(changeBy("ann", before, drain("region/us"))).Made
	cl.rejectChange(apierr.Unsafe, "wait until 2026-11-28 00:00:00 UTC", changeBy("ann", before, PutControl{Target: "region/eu", Action: policy.Drain, ExpiresIn: 0, StartsIn: units.Duration(24 * time.Hour)}))
	cl.acceptChange(changeBy("ann", before, PutControl{Target: "region/eu", Action: policy.Drain, ExpiresIn: units.Duration(time.Minute), StartsIn: units.Duration(40 * time.Hour)}))
	cl.rejectChange(apierr.Unsafe, `safety rule "friday" blocks taking anything out of service during the change freeze from 2026-11-27T00:00:00Z to 2026-11-28T00:00:00Z; wait until 2026-11-28 00:00:00 UTC`, changeBy("ann", noon, drain("region/eu")))
	cl.acceptChange(changeBy("ann", noon, DeleteControl{ID: made})) // lifting never waits for a window
	sunday := time.Date(2026, 11, 29, 5, 59, 0, 0, time.UTC)
	cl.rejectChange(apierr.Unsafe, "wait until 2026-11-29 06:00:00 UTC", changeBy("ann", sunday, drain("region/eu")))
	cl.acceptChange(changeBy("ann", sunday.Add(time.Minute), drain("region/eu")))
}

func TestNeverTogetherAndProviders(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "apart", NeverTogether: []string{"region/us", "region/eu"}}, policy.SafetyRule{Name: "clouds", AtLeast: &policy.AtLeast{Providers: 2}},
		policy.SafetyRule{Name: "half", AtLeast: &policy.AtLeast{Capacity: 50}})
	cl.accept(drain("region/us"))
	cl.reject(apierr.Unsafe, `safety rule "apart" does not allow region/us and region/eu to be drained together; region/eu and region/us would be`, drain("region/eu"))
	cl.reject(apierr.Unsafe, "requires 2 undrained providers for service www.example.com; 1 would be left (aws)", drain("region/ap"))
	cl.reject(apierr.Unsafe, "requires 50% of the capacity of service www.example.com to stay undrained; 33.33% would be left, measured by endpoint weights, because some", drain("region/ap"))

	c := cl.s.Config()
	for i := range c.Pools {
		c.Pools[i].Capacity = &policy.Capacity{Limit: []float64{800, 100, 100}[i]} // ap, eu, us
	}

	c.SafetyRules = c.SafetyRules[2:]
	cl.accept(PutConfig{Config: *c})
	cl.accept(drain("region/eu"))
	cl.reject(apierr.Unsafe, "40% would be left, measured by the capacity of its pools and regions", drain("endpoint/ap/a"))
}

// Safety rules and the never-empty check follow a service through a rename.
func TestARenamedServiceIsGuarded(t *testing.T) {
	rule := policy.SafetyRule{Name: "keep-two", AtLeast: &policy.AtLeast{Regions: 2}}
	cl := clusterWithRules(t, rule)
	renamed := config("us", "eu", "ap")
	renamed.SafetyRules = []policy.SafetyRule{rule}
	s := &renamed.Services[0]
	s.Names = append([]dnszone.Name{s.Name}, s.Names...)
	s.Name = dnszone.MustName("alt.example.com")
	cl.reject(apierr.Unsafe, `safety rule "keep-two" requires 2 undrained regions`, Batch{[]Part{{Body: PutConfig{Config: renamed}}, {Body: drain("region/us")}, {Body: drain("region/eu")}}})
	cl.reject(apierr.Unsafe, "no undrained IPv4 server left", Batch{[]Part{{Body: PutConfig{Config: renamed}}, {Body: drain("region/us")}, {Body: drain("region/eu")}, {Body: drain("region/ap")}}})
	cl.accept(Batch{[]Part{{Body: PutConfig{Config: renamed}}, {Body: drain("region/us")}}})
}

// Lifting a control gradually needs the gate's switch, like lifting it at once.
func TestGradualLiftWaitsForGate(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "gated", Gate: "g", Targets: []string{"region/us"}})
	cl.acceptChange(changeBy("root", noon, PutSwitch{"g", true}))
	id := cl.acceptChange(changeBy("ann", noon, drain("region/us"))).Made
	cl.acceptChange(changeBy("root", noon, PutSwitch{"g", false}))
	cl.rejectChange(apierr.Unsafe, "requires switch g to be on", changeBy("ann", noon.Add(time.Minute), DeleteControl{ID: id}))
	cl.rejectChange(apierr.Unsafe, "requires switch g to be on", changeBy("ann", noon.Add(time.Minute), DeleteControl{ID: id, Over: units.Duration(time.Minute)}))
	cl.acceptChange(changeBy("root", noon, PutSwitch{"g", true}))
	cl.acceptChange(changeBy("ann", noon.Add(time.Minute), DeleteControl{ID: id, Over: units.Duration(time.Minute)}))
}

// A ramp pauses during a freeze, and continues afterwards.
func TestAFreezeHoldsRamps(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "frozen", Freeze: []policy.Freeze{{From: "12:00", To: "13:00"}}})
	before := noon.Add(-30 * time.Second)
	id := cl.acceptChange(changeBy("ann", before, PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{60, 0}, Every: units.Duration(time.Minute)}})).Made
	cl.acceptChange(changeBy("node/ns1", noon.Add(30*time.Second), ExpireControls{}))
	if c, _ := cl.s.Controls.Get(id); c.Phase != policy.Paused || c.KeptPercent() != 60 || !strings.Contains(c.Problem, "blocks taking anything out") {
		t.Errorf("within the freeze it is %+v", c)
	}

	cl.acceptChange(changeBy("node/ns1", noon.Add(2*time.Hour), ExpireControls{}))
	if c, _ := cl.s.Controls.Get(id); c.KeptPercent() != 0 {
		t.Errorf("after it, it is %+v", c)
	}
}

// Under a twoPeople rule, a second person can take over a switch that the first turned on.
func TestSecondPersonTakesOverSwitch(t *testing.T) {
	cl := clusterWithRules(t, policy.SafetyRule{Name: "gated", Gate: "g", TwoPeople: true})
	cl.acceptChange(changeBy("ann", noon, PutSwitch{"g", true}))
	cl.rejectChange(apierr.Unsafe, "requires two people", changeBy("ann", noon, drain("region/us")))
	cl.acceptChange(changeBy("bob", noon, PutSwitch{"g", true}))
	cl.acceptChange(changeBy("ann", noon, drain("region/us")))
}

// Limits on the drained targets of one service apply before and during its rename.
func TestDrainedOfOneServiceIsBounded(t *testing.T) {
	rules := []policy.SafetyRule{
		{Name: "one-out", Service: dnszone.MustName("www.example.com"), AtMost: &policy.AtMost{Drained: 1}},
		{Name: "apart", Service: dnszone.MustName("www.example.com"), NeverTogether: []string{"region/us", "region/eu"}},
	}
	cl := clusterWithRules(t, rules...)
	cl.accept(drain("region/us"))

	o := cl.reject(apierr.Unsafe, `safety rule "one-out"`, drain("region/eu"))
	if len(o.Refused.Problems) != 2 {
		t.Errorf("it is refused for %+v", o.Refused.Problems)
	}

	renamed := config("us", "eu", "ap")
	renamed.SafetyRules = rules
	s := &renamed.Services[0]
	s.Names = append([]dnszone.Name{s.Name}, s.Names...)
	s.Name = dnszone.MustName("alt.example.com")
	cl.reject(apierr.Unsafe, `safety rule "apart"`, Batch{[]Part{{Body: PutConfig{Config: renamed}}, {Body: drain("region/eu")}}})
}

// In every pool of the cluster, only 192.0.2.2 has IPv6 too.
func TestAddressDrainCannotEmptyAService(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	drain := Change{Reason: "work", Body: PutControl{Target: "address/192.0.2.2", Action: policy.Drain}}
	cl.rejectChange(apierr.Unsafe, "no undrained IPv6 server", drain)
}

func TestHostnameDrainNeedsItsLevel(t *testing.T) {
	pool := policy.Pool{Name: "cdn", Endpoints: []policy.Endpoint{{Name: "a", Hostname: name("lb.example.net")}}}
	drain := Change{Reason: "work", Body: PutControl{Target: "address/lb.example.net", Action: policy.Drain}}

	old := startCluster(t).withLevel(feature.HostnameDrains - 1)
	old.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
	old.rejectChange(apierr.Invalid, "is not a target", drain)
	if err := CheckProposal(old.s, drain.Body); err == nil {
		t.Error("the proposal passed below its level, want the advice to upgrade")
	}

	cl := startCluster(t).withLevel(feature.HostnameDrains)
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
	id := cl.acceptChange(drain).Made
	mustEqual(t, "the drain of the endpoint", cl.s.ActiveControls("").EffectOn(&pool, &pool.Endpoints[0]).Drained, id)
}
