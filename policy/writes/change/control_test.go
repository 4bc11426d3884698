package change

import (
	"fmt"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func drain(target string) PutControl { return PutControl{Target: target, Action: policy.Drain} }

func TestDrain(t *testing.T) {
	cl := startCluster(t)
	o := cl.acceptChange(Change{Actor: "alice", Reason: "maintenance", Clock: 5000, Body: PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(time.Second)}})
	c, ok := cl.s.Controls.Get(o.Made)
	if !ok || !reflect.DeepEqual(c, policy.Control{ID: o.Made, Target: "region/us", Action: policy.Drain, Reason: "maintenance", Actor: "alice", CreatedAt: 5000, ExpiresAt: 5000 + int64(time.Second)}) {
		t.Fatalf("control = %+v, want alice's drain of region/us for maintenance, made at 5000 to last a second", c)
	}

	for _, c := range []struct {
		kind     apierr.Kind
		fragment string
		change   Change
	}{
		{apierr.Invalid, `unknown action "stop"; use drain, force-up, force-down or share`, Change{Reason: "x", Body: PutControl{Target: "region/us", Action: "stop"}}},
		{apierr.Invalid, "a drain needs a reason", Change{Reason: "  ", Body: drain("region/us")}},
		{apierr.Invalid, "expiresIn of -1s is in the past", Change{Reason: "x", Body: PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(-time.Second)}}},
		{apierr.Invalid, "87600h0m0s", Change{Reason: "x", Body: PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: 1<<63 - 1}}},
		{apierr.Invalid, "is not a target", Change{Reason: "x", Body: drain("everything")}},
		{apierr.Invalid, "is not a target", Change{Reason: "x", Body: drain("")}}, // I-05: never all
		{apierr.Invalid, "is incomplete; use", Change{Reason: "x", Body: drain("region/")}},
		{apierr.NotFound, "there is no region/mars; there are region/ap, region/eu, region/us", Change{Reason: "x", Body: drain("region/mars")}},
		{apierr.NotFound, "there is no pool/mars; there are pool/ap, pool/eu, pool/us", Change{Reason: "x", Body: drain("pool/mars")}},
		{apierr.NotFound, "there is no endpoint/us/z; there are pool/", Change{Reason: "x", Body: drain("endpoint/us/z")}},
		{apierr.NotFound, "there is no provider/gcp", Change{Reason: "x", Body: drain("provider/gcp")}},
		{apierr.NotFound, "there is no az/us/a", Change{Reason: "x", Body: drain("az/us/a")}},
		{apierr.NotFound, "no drain or other override \"c0\"", Change{Body: DeleteControl{ID: "c0"}}},
		{apierr.NotFound, "no drain or other override \"\"", Change{Body: DeleteControl{}}}, // I-05
	} {
		cl.rejectChange(c.kind, c.fragment, c.change)
	}

	conf := config("us", "eu", "ap")
	conf.Regions = append(conf.Regions, policy.Region{Name: "empty"})
	cl.accept(PutConfig{Config: conf})
	cl.reject(apierr.NotFound, "region/empty has no endpoints", drain("region/empty"))
	cl.accept(DeleteControl{ID: o.Made})
	mustEqual(t, "the number of controls", cl.s.Controls.Len(), 0)
}

// A drain that would leave a service only drained endpoints of an address family is rejected.
func TestDrainRules(t *testing.T) {
	cl := startCluster(t)
	cl.accept(drain("region/us"))
	cl.accept(drain("region/us")) // drained already: nothing gets worse
	cl.accept(drain("pool/us"))
	cl.accept(drain("region/eu"))
	o := cl.reject(apierr.Unsafe, "service www.example.com would have no undrained IPv4 server left", drain("region/ap"))
	mustEqual(t, "the number of reasons", len(o.Refused.Problems), 2) // and IPv6
	cl.reject(apierr.Unsafe, "no undrained IPv6 server left", drain("endpoint/ap/b"))
	cl.accept(drain("endpoint/ap/a")) // IPv4 and IPv6 are left in b
	cl.reject(apierr.Unsafe, "IPv4", drain("provider/aws"))

	// Health plays no part: a dead region may be drained while an undrained member remains.
	cl = startCluster(t)
	var edges []policy.VerdictChange
	for _, c := range cl.s.Checks() {
		edges = append(edges, policy.VerdictChange{Check: c.ID, Status: policy.Down, Ramp: 100})
	}
	cl.accept(RecordVerdicts{edges})
	cl.accept(drain("region/us"))

	// A service with one address family does not need the other.
	cl = startCluster(t)
	c := config("us", "eu", "ap")
	for i := range c.Pools {
		c.Pools[i].Endpoints = []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}
	}
	cl.accept(PutConfig{Config: c})
	cl.accept(drain("region/us"))
	cl.accept(drain("region/eu"))
	cl.reject(apierr.Unsafe, "IPv4", drain("region/ap"))
}

func TestDrainSafetyRule(t *testing.T) {
	cl := startCluster(t)
	c := config("us", "eu", "ap")
	c.SafetyRules = []policy.SafetyRule{{Name: "keep-two", AtLeast: &policy.AtLeast{Regions: 2}}}
	cl.accept(PutConfig{Config: c})
	first := cl.accept(drain("region/us")).Made
	cl.reject(apierr.Unsafe, `safety rule "keep-two" requires 2 undrained regions for service www.example.com; 1 would be left (ap)`, drain("region/eu"))
	cl.accept(DeleteControl{ID: first})
	cl.accept(drain("region/eu"))
}

func TestExpiry(t *testing.T) {
	cl := startCluster(t)
	at := func(seconds int64) int64 { return seconds * int64(time.Second) }
	cl.acceptChange(Change{Clock: at(100), Reason: "x", Body: PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(10 * time.Second)}})
	cl.acceptChange(Change{Clock: at(100), Reason: "x", Body: PutControl{Target: "endpoint/eu/a", Action: policy.Drain, ExpiresIn: units.Duration(20 * time.Second)}})
	forever := cl.acceptChange(Change{Clock: at(100), Reason: "x", Body: PutControl{Target: "endpoint/eu/b", Action: policy.Drain}}).Made
	rev := cl.s.Revision

	// Passing time alone lifts nothing: expiry is a change of its own.
	cl.acceptChange(Change{Clock: at(111), Body: PutMember{Member: policy.Member{ID: "m2", Node: "n2"}}})
	mustEqual(t, "the number of controls", cl.s.Controls.Len(), 3)
	mustEqual(t, "something is overdue", ControlsDue(cl.s, cl.s.Clock), true)
	mustEqual(t, "something was overdue before", ControlsDue(cl.s, at(109)), false)
	cl.acceptChange(Change{Clock: at(112), Body: ExpireControls{}})
	mustEqual(t, "the number of controls after the first expiry", cl.s.Controls.Len(), 2)
	mustEqual(t, "the revision", cl.s.Revision, rev+1)
	cl.acceptChange(Change{Clock: at(112), Body: ExpireControls{}})
	mustEqual(t, "the revision after an expiry of nothing", cl.s.Revision, rev+1)
	cl.acceptChange(Change{Clock: at(120), Body: ExpireControls{}}) // exactly its time
	mustList(t, "the controls", keys(cl.s.Controls), forever)
	cl.acceptChange(Change{Clock: at(1 << 30), Body: ExpireControls{}})
	mustList(t, "the controls", keys(cl.s.Controls), forever)
}

// A planned drain has no effect, then lowers TTLs, then drains, then ends. If it is unsafe at its start time, it is
// rejected with a reason.
func TestPlannedDrain(t *testing.T) {
	cl := startCluster(t)
	cl.s.Feature = feature.Health
	at := func(seconds int64) int64 { return seconds * int64(time.Second) }
	o, _ := cl.s.Services.Get("www.example.com")
	o.Spec.TTL = &policy.TTL{Max: 60, Min: 5}
	cl.accept(PutConfig{Config: policy.Config{Services: []policy.Service{o.Spec}}, Merge: true})
	plan := func(target string, in, lasts int64) string {
		return cl.acceptChange(Change{Clock: at(1000), Reason: "x", Body: PutControl{Target: target, Action: policy.Drain, ExpiresIn: units.Duration(at(lasts)), StartsIn: units.Duration(at(in))}}).Made
	}
	id := plan("endpoint/eu/a", 100, 50)
	soon := plan("endpoint/eu/b", 30, 0)

	phase := func(id string) string {
		c, ok := cl.s.Controls.Get(id)
		if !ok {
			return "gone"
		}
		return string(c.Phase)
	}

	mustEqual(t, "what starts within the longest TTL", phase(soon), "near")
	cl.accept(DeleteControl{ID: soon})
	for _, step := range []struct {
		second int64
		phase  string
		due    bool
	}{{1000, "planned", false}, {1039, "planned", false}, {1040, "near", true}, {1099, "near", false}, {1100, "", true}, {1149, "", false}, {1150, "gone", true}} {
		mustEqual(t, fmt.Sprint("overdue at ", step.second), ControlsDue(cl.s, at(step.second)), step.due)
		cl.acceptChange(Change{Clock: at(step.second), Body: ExpireControls{}})
		mustEqual(t, fmt.Sprint("the phase at ", step.second), phase(id), step.phase)
		eu, _ := cl.s.Pools.Get("eu")
		mustEqual(t, fmt.Sprint("drained at ", step.second), cl.s.ActiveControls("").EffectOn(&eu.Spec, &eu.Spec.Endpoints[0]).Drained != "", step.phase == "")
	}

	cl.s.Clock = at(1000)
	last := plan("region/us", 10, 0)
	for pool := range cl.s.Pools.All {
		if pool != "us" {
			cl.accept(drain("pool/" + pool))
		}
	}

	cl.acceptChange(Change{Clock: at(1010), Body: ExpireControls{}})
	c, _ := cl.s.Controls.Get(last)
	if c.Phase != policy.Refused || !strings.Contains(c.Problem, "no undrained") {
		t.Errorf("a drain of the last region came into force: %+v", c)
	}
	cl.reject(apierr.Invalid, "startsIn must be between 0 and 2160h0m0s, not -1s", PutControl{Target: "region/us", Action: policy.Drain, StartsIn: -1e9})
}
