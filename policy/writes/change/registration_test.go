package change

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

var (
	deregistration = DeleteEndpoint{Pool: "us", Name: "i-1"}
	expiry         = ExpireEndpoint{Pool: "us", Name: "i-1", Down: units.Duration(time.Minute)}
)

// expiring returns the registration of i-1 with removeAfter.
func expiring() PutEndpoint {
	b := registration(1, "scaler")
	b.Endpoint.RemoveAfter = expiry.Down
	return b
}

// byScaler returns a change by a token that may edit only the pool us.
func byScaler(b Body) Change {
	return Change{Actor: "scaler", Scopes: policy.Scopes{"pool/us"}, Reason: "scaling", Body: b}
}

// withVanishedServer returns a cluster in which i-1 is registered and down, beside a, which is up.
func withVanishedServer(t *testing.T) *testCluster {
	cl := startCluster(t).withLevel(feature.Endpoints)
	cl.acceptChange(byScaler(expiring()))
	cl.setStatus("a", policy.Up)
	cl.setStatus("i-1", policy.Down)
	return cl
}

func (cl *testCluster) setStatus(endpoint string, status policy.Status) {
	p := cl.usPool()
	id := policy.CheckID(&p, findEndpoint(&p, endpoint), "web")
	cl.s.Verdicts.Set(id, policy.Verdict{Check: id, Status: status, Ramp: 100})
}

// endDrain does what the leader does once the window of a drain has closed, and reports whether the drain has ended.
func (cl *testCluster) endDrain(id string) bool {
	d, _ := cl.s.EmptiedDrains.Get(id)
	cl.accept(EndDrains{Drains: map[string]uint64{id: d.Index}})
	return !cl.s.Controls.Has(id)
}

func TestExpiryHeedsControls(t *testing.T) {
	for _, c := range []struct {
		actor, target string
		action        policy.Action
		removed       bool
	}{
		{"scaler", "endpoint/us/i-1", policy.Drain, true},
		{"scaler", "address/10.0.0.1", policy.Drain, true},
		{"scaler", "pool/us", policy.Drain, false},
		{"anna", "address/10.0.0.1", policy.Drain, false},
		{"anna", "region/us", policy.Drain, false},
		{"anna", "endpoint/us/i-1", policy.ForceUp, false},
		{"anna", "region/eu", policy.Drain, true},
	} {
		cl := withVanishedServer(t)
		id := cl.acceptChange(Change{Actor: c.actor, Reason: "work", Body: PutControl{Target: c.target, Action: c.action}}).Made

		what := c.actor + " on " + c.target
		mustEqual(t, what+": removed", cl.apply(Change{Body: expiry}).Refused == nil, c.removed)
		mustEqual(t, what+": registrant forgotten", cl.s.Registrants.Len() == 0, c.removed)
		mustEqual(t, what+": control ended", cl.endDrain(id), c.removed && c.actor == "scaler")
	}
}

func TestExpirySparesAPoolThatIsDown(t *testing.T) {
	for _, status := range []policy.Status{policy.Down, policy.Unknown} {
		cl := withVanishedServer(t)
		cl.setStatus("a", status)
		cl.reject(apierr.Stale, "no longer due", expiry)
	}
}

func TestExpiryObeysSafetyRules(t *testing.T) {
	for _, who := range []string{policy.ForOperator, policy.ForAutomation} {
		cl := withVanishedServer(t)
		last := expiring()
		last.Endpoint.Region = "eu"
		cl.accept(last)
		cl.acceptChange(Change{Reason: "work", Body: PutControl{Target: "pool/eu", Action: policy.Drain}})

		rule := policy.SafetyRule{Name: "three", Service: name("www.example.com"), AtLeast: &policy.AtLeast{Regions: 3}, AppliesTo: []string{who}}
		cl.accept(PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{rule}}})
		cl.reject(apierr.Unsafe, "three", expiry)
	}
}

func TestRemoveAfterIsRefused(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints - 1)
	cl.reject(apierr.Conflict, "needs feature level", expiring())

	cl.withLevel(feature.Endpoints)
	cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{{Name: "db", Redis: &monitor.RedisCheck{}}}}})
	b := expiring()
	b.Endpoint.Monitor = "db"
	cl.reject(apierr.Invalid, "checks a database", b)
}

func TestRepeatedRegistration(t *testing.T) {
	cl := withVanishedServer(t)
	repeats := func(c Change) bool {
		e, err := NewEntry(c)
		mustEqual(t, "error", err, nil)
		_, ok := e.Repeats(cl.s)
		return ok
	}

	mustEqual(t, "identical", repeats(byScaler(expiring())), true)
	mustEqual(t, "without removeAfter", repeats(byScaler(registration(1, "scaler"))), false)
	mustEqual(t, "if it must not exist", repeats(Change{IfMatch: new(uint64), Body: expiring()}), false)
	mustEqual(t, "out of scope", repeats(Change{Scopes: policy.Scopes{"pool/eu"}, Body: expiring()}), false)

	cl.accept(expiry)
	mustEqual(t, "after its removal", repeats(byScaler(expiring())), false)
}

func TestRenamingADrainedEndpointWarns(t *testing.T) {
	for _, byAddress := range []bool{false, true} {
		cl := startCluster(t).withLevel(feature.RenamedDrains)
		pool := cl.usPool()
		pool.Endpoints = slices.Clone(pool.Endpoints)
		e := findEndpoint(&pool, "a")

		target := "endpoint/us/a"
		if byAddress {
			target = "address/" + e.Addrs()[0].String()
		}
		cl.accept(PutControl{Target: target, Action: policy.Drain})

		e.Name = "renamed"
		out := cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})
		warned := strings.Contains(strings.Join(out.Warnings, "\n"), "endpoint/us/renamed has the address of endpoint/us/a, but its drain does not cover")
		mustEqual(t, "a warning after a drain of "+target, warned, !byAddress)
	}
}

func TestDrainEndsWithItsLastEndpoint(t *testing.T) {
	cl := withVanishedServer(t)
	drain := PutControl{Target: "address/10.0.0.1", Action: policy.Drain}
	own := cl.acceptChange(byScaler(drain)).Made
	annas := cl.acceptChange(Change{Actor: "anna", Reason: "bad disk", Body: drain}).Made
	twin := registration(1, "")
	twin.Pool = "eu"
	cl.accept(twin)

	cl.acceptChange(byScaler(deregistration))
	mustEqual(t, "ended while another pool has the address", cl.endDrain(own), false)

	mustWarnOf(t, cl.acceptChange(Change{Actor: "scaler", Body: DeleteEndpoint{Pool: "eu", Name: "i-1"}}), "by anna now covers nothing")
	mustEqual(t, "its creator's drain ended", cl.endDrain(own), true)
	mustEqual(t, "anna's drain ended", cl.endDrain(annas), false)

	mustWarnOf(t, cl.acceptChange(byScaler(DeleteControl{ID: own})), "had already ended")
	cl.rejectChange(apierr.Forbidden, "may change only", byScaler(DeleteControl{ID: annas}))
	for range 2 {
		mustWarnOf(t, cl.acceptChange(byScaler(expiring())), "endpoint/us/i-1 gets no clients")
	}
}

func TestDrainStaysIfItsEndpointReturns(t *testing.T) {
	cl := withVanishedServer(t)
	id := cl.acceptChange(byScaler(PutControl{Target: "address/10.0.0.1", Action: policy.Drain})).Made
	deleted := cl.acceptChange(byScaler(deregistration)).Index
	cl.acceptChange(byScaler(expiring()))
	cl.accept(EndDrains{Drains: map[string]uint64{id: deleted}})
	mustList(t, "controls", keys(cl.s.Controls), id)

	cl.acceptChange(Change{Actor: "anna", Body: deregistration})
	mustEqual(t, "ended after somebody else's deletion", cl.endDrain(id), false)
	cl.acceptChange(byScaler(DeleteControl{ID: id}))
	mustList(t, "controls", keys(cl.s.Controls))
}

func TestEndedDrainsAreBounded(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	var id string
	for range maxEndedDrains + 10 {
		cl.acceptChange(byScaler(expiring()))
		id = cl.acceptChange(byScaler(PutControl{Target: "endpoint/us/i-1", Action: policy.Drain})).Made
		cl.acceptChange(byScaler(deregistration))
		cl.endDrain(id)
	}

	mustEqual(t, "records", cl.s.EmptiedDrains.Len(), maxEndedDrains+1)
	mustEqual(t, "the newest is kept", cl.s.EmptiedDrains.Has(id), true)
}
