package change

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

var serverTargetForms = []string{"endpoint/us/i-1", "address/10.0.0.1"}

// boot registers a machine in the pool us, at the address 10.0.0.N.
func (cl *testCluster) boot(name string, n byte, identity string) {
	e := policy.Endpoint{Name: name, Address: netip.AddrFrom4([4]byte{10, 0, 0, n})}
	cl.acceptChange(bySidecar(PutEndpoint{Pool: "us", Endpoint: e, Machine: identity}))
}

// shutDown does what a sidecar and the leader do when a machine of the pool us shuts down.
func (cl *testCluster) shutDown(name string) {
	own := cl.acceptChange(bySidecar(PutControl{Target: "endpoint/us/" + name, Action: policy.Drain})).Made
	cl.acceptChange(bySidecar(DeleteEndpoint{Pool: "us", Name: name}))
	cl.endDrain(own)
}

// probed records a verdict on an endpoint of the pool us, and then lets some time pass.
func (cl *testCluster) probed(name string, status policy.Status, then time.Duration) {
	v := policy.Verdict{Check: "us/" + name + "@web", Status: status, Since: cl.s.Clock, Ramp: 100}
	cl.accept(RecordVerdicts{Edges: []policy.VerdictChange{{Verdict: v}}})
	cl.acceptChange(Change{Clock: cl.s.Clock + int64(then), Body: ExpireControls{}})
}

// drainOn returns the drain that keeps an endpoint of the pool us out, or nil.
func (cl *testCluster) drainOn(name string) *policy.Control {
	pool := cl.usPool()
	return cl.s.Controls.Ref(cl.s.ActiveControls("").EffectOn(&pool, cl.usEndpoint(name)).Drained)
}

// withDrainedMachine returns a cluster in which an operator has drained the machine i-1, and the ID of that drain.
func withDrainedMachine(t *testing.T, target, identity string) (*testCluster, string) {
	cl := startCluster(t).withLevel(feature.Machines)
	cl.boot("i-1", 1, identity)
	return cl, cl.acceptChange(Change{Actor: "anna", Reason: "bad disk", Body: PutControl{Target: target, Action: policy.Drain}}).Made
}

func TestDrainHoldsForItsMachine(t *testing.T) {
	waysToGo := map[string]func(cl *testCluster, drain string){
		"shuts down": func(cl *testCluster, _ string) { cl.shutDown("i-1") },
		"stays away": func(cl *testCluster, drain string) {
			cl.shutDown("i-1")
			cl.endDrain(drain)
		},
		"dies": func(cl *testCluster, _ string) { cl.probed("i-1", policy.Down, 10*time.Minute) },
		"dies, and its address answers again": func(cl *testCluster, _ string) {
			cl.probed("i-1", policy.Down, 10*time.Minute)
			cl.probed("i-1", policy.Up, time.Minute)
		},
		"is deleted long ago": func(cl *testCluster, _ string) {
			cl.acceptChange(Change{Actor: "ben", Body: deregistration})
			cl.probed("a", policy.Up, 10*time.Minute)
		},
	}

	for _, c := range []struct {
		first, name, next string // identities, and the next name
		drained           bool
	}{
		{"A", "i-1", "A", true},
		{"A", "i-2", "A", true},
		{"A", "i-1", "B", false},
		{"A", "i-2", "B", false},
		{"A", "i-1", "", true},
		{"", "i-1", "B", true},
		{"", "i-1", "", true},
		{"", "i-2", "", false},
		{"A", "i-2", "", false},
	} {
		for way, leave := range waysToGo {
			for _, target := range serverTargetForms {
				what := fmt.Sprintf("%s %s, and %+v", target, way, c)
				cl, id := withDrainedMachine(t, target, c.first)
				leave(cl, id)
				cl.s = roundTrip(t, cl.s)
				cl.boot(c.name, 1, c.next)

				drain := cl.drainOn(c.name)
				mustEqual(t, what+": drained", drain != nil, c.drained)
				mustEqual(t, what+": endpoints", len(cl.usPool().Endpoints), 3)
				if drain != nil {
					mustEqual(t, what+": assumed", drain.Binding.Assumed, c.first != c.next || c.next == "")
				}
			}
		}
	}
}

func TestDrainFindsItsMachineAtAnotherAddress(t *testing.T) {
	for _, target := range serverTargetForms {
		cl, id := withDrainedMachine(t, target, "A")
		cl.shutDown("i-1")
		cl.boot("i-1", 1, "B")
		cl.boot("i-2", 2, "A")
		mustEqual(t, target+": the machine is drained", cl.drainOn("i-2").ID, id)
		mustEqual(t, target+": its successor is served", cl.drainOn("i-1"), nil)

		cl.probed("i-2", policy.Down, time.Minute)
		cl.boot("i-3", 3, "A")
		mustEqual(t, target+": after a crash", cl.drainOn("i-3").ID, id)
	}
}

func TestSharedIdentityTellsNothing(t *testing.T) {
	cl, _ := withDrainedMachine(t, serverTargetForms[0], "image")
	cl.boot("i-2", 2, "image")
	cl.shutDown("i-1")
	cl.boot("i-3", 1, "image")
	mustEqual(t, "a copy beside it", cl.drainOn("i-2"), nil)
	mustEqual(t, "a copy at its address", cl.drainOn("i-3"), nil)
}

func TestDisplacingALiveServerInherits(t *testing.T) {
	for _, target := range serverTargetForms {
		cl, id := withDrainedMachine(t, target, "A")
		cl.probed("i-1", policy.Down, 9*time.Minute)
		cl.boot("i-2", 1, "B")
		mustEqual(t, target+": assumed", cl.drainOn("i-2").Binding.Assumed, true)

		cl.shutDown("i-2")
		cl.boot("i-2", 1, "B")
		mustEqual(t, target+": after a reboot", cl.drainOn("i-2").ID, id)
	}
}

func TestServerThatHasReturnedIsNotGone(t *testing.T) {
	cl, id := withDrainedMachine(t, serverTargetForms[0], "A")
	cl.probed("i-1", policy.Down, time.Hour)
	cl.boot("i-1", 1, "A")
	cl.probed("i-1", policy.Up, time.Minute)
	cl.boot("i-2", 1, "B")
	mustEqual(t, "the drain of the machine that displaces it", cl.drainOn("i-2").ID, id)
}

func TestUnboundDrainsStayWithTheAddress(t *testing.T) {
	drain := Change{Actor: "anna", Reason: "bad disk", Body: PutControl{Target: "address/10.0.0.1", Action: policy.Drain}}

	older := startCluster(t).withLevel(feature.Machines - 1)
	older.boot("i-1", 1, "")
	older.acceptChange(drain)
	older.withLevel(feature.Machines)

	shared := startCluster(t).withLevel(feature.Machines)
	shared.boot("i-1", 1, "A")
	twin := registration(1, "")
	twin.Pool = "eu"
	shared.accept(twin)
	shared.acceptChange(drain)
	shared.accept(DeleteEndpoint{Pool: "eu", Name: "i-1"})

	for what, cl := range map[string]*testCluster{"from an earlier level": older, "on a shared address": shared} {
		cl.shutDown("i-1")
		cl.boot("i-2", 1, "B")
		mustEqual(t, "a drain "+what+" covers the next machine", cl.drainOn("i-2") != nil, true)
	}
}

func TestLiftingTheDrainOfAnAbsentMachine(t *testing.T) {
	cl, id := withDrainedMachine(t, serverTargetForms[0], "A")
	cl.shutDown("i-1")
	cl.endDrain(id)
	cl.rejectChange(apierr.Forbidden, "only the drains of its own fleet", bySidecar(DeleteControl{ID: id}))
	cl.rejectChange(apierr.Forbidden, "may change only", Change{Actor: "ben", Scopes: policy.Scopes{"pool/eu"}, Body: DeleteControl{ID: id}})

	mustWarnOf(t, cl.accept(DeleteControl{ID: id}), "will not apply if it returns")
	cl.boot("i-1", 1, "A")
	mustEqual(t, "drain", cl.drainOn("i-1"), nil)
}

func TestSidecarsDoNotPushOutAnAbsentMachinesDrain(t *testing.T) {
	cl, id := withDrainedMachine(t, serverTargetForms[0], "A")
	cl.shutDown("i-1")
	cl.endDrain(id)
	for i := range maxEndedDrains {
		cl.s.EmptiedDrains.Set(fmt.Sprint("later-", i), policy.EmptiedDrain{Index: cl.index})
	}

	cl.boot("i-2", 2, "B")
	cl.shutDown("i-2")
	cl.boot("i-1", 1, "A")
	mustEqual(t, "drained", cl.drainOn("i-1") != nil, true)
}

func TestNewMachineReplacesAnotherTeamsGoneServer(t *testing.T) {
	cl, id := withDrainedMachine(t, serverTargetForms[1], "A")
	b := registration(1, "")
	b.Pool, b.Machine = "eu", "B"
	shop := Change{Actor: "shop", Scopes: policy.Scopes{"pool/eu", "fleet/shop"}, Body: b}

	cl.probed("a", policy.Up, 0)
	cl.probed("i-1", policy.Down, 9*time.Minute)
	cl.rejectChange(apierr.Forbidden, "outside this token's scopes", shop)

	cl.probed("a", policy.Down, time.Minute) // the monitor may be at fault
	cl.rejectChange(apierr.Forbidden, "outside this token's scopes", shop)

	cl.probed("a", policy.Up, 0)
	recovered := *cl
	recovered.accept(DeleteControl{ID: id})
	recovered.probed("i-1", policy.Up, 0)
	recovered.rejectChange(apierr.Forbidden, "outside this token's scopes", shop)

	cl.acceptChange(shop)
	mustEqual(t, "the gone server", cl.usEndpoint("i-1"), nil)
	mustList(t, "controls", keys(cl.s.Controls))
}

func TestNewMachineGetsNothingOfItsNamesake(t *testing.T) {
	cl, _ := withDrainedMachine(t, serverTargetForms[0], "A")
	edited := *cl.usEndpoint("i-1")
	edited.Weight = new(0)
	cl.accept(PutEndpoint{Pool: "us", Endpoint: edited})

	cl.probed("i-1", policy.Down, time.Hour)
	cl.boot("i-1", 1, "B")
	mustEqual(t, "weight", cl.usEndpoint("i-1").WeightOr1(), 1)
	mustEqual(t, "has a verdict", cl.s.Verdicts.Has("us/i-1@web"), false)
}

func TestDeadServersExpireInADrainedPool(t *testing.T) {
	for target, removed := range map[string]bool{"pool/us": true, "region/us": true, "endpoint/us/i-1": false, "address/10.0.0.1": false} {
		cl := withVanishedServer(t).withLevel(feature.Machines)
		cl.acceptChange(Change{Actor: "anna", Reason: "work", Body: PutControl{Target: target, Action: policy.Drain}})
		mustEqual(t, target+": removed", cl.apply(Change{Body: expiry}).Refused == nil, removed)
	}
}

func TestMachineIsLongGone(t *testing.T) {
	left, id := withDrainedMachine(t, serverTargetForms[0], "A")
	left.shutDown("i-1")
	dead, _ := withDrainedMachine(t, serverTargetForms[0], "A")
	dead.probed("i-1", policy.Down, 10*time.Minute)

	for _, cl := range []*testCluster{left, dead} {
		for after, want := range map[time.Duration]bool{9 * time.Minute: false, 10 * time.Minute: true} {
			mustEqual(t, fmt.Sprint("after ", after), cl.s.MachineIsLongGone(cl.s.Controls.Ref(id), cl.s.Clock+int64(after)), want)
		}
	}
}

func TestOnlyTheSameMachineEscapesADrainedPool(t *testing.T) {
	for _, c := range []struct {
		fleet, name, identity string
		escapes               bool
	}{
		{"web", "i-2", "A", true},
		{"shop", "i-2", "A", true},
		{"web", "i-1", "B", false},
		{"web", "i-1", "", true},
		{"web", "i-2", "", false},
		{"shop", "i-1", "", false},
	} {
		cl, id := withDrainedMachine(t, "pool/us", "A")
		cl.shutDown("i-1")

		b := registration(1, "")
		b.Pool, b.Endpoint.Name, b.Machine = "eu", c.name, c.identity
		cl.acceptChange(Change{Actor: c.fleet, Scopes: policy.Scopes{"pool/eu", "fleet/" + c.fleet}, Body: b})
		mustEqual(t, fmt.Sprintf("%+v", c), len(cl.s.Controls.Ref(id).Escaped) > 0, c.escapes)
	}
}

func TestBindingSeveralEndpointsKeepsTheHash(t *testing.T) {
	cl, id := withDrainedMachine(t, serverTargetForms[1], "A")
	eu, ap := expiring(), expiring()
	eu.Pool, ap.Pool = "eu", "ap"
	cl.accept(Batch{Parts: []Part{{Body: eu}, {Body: ap}}})

	mustList(t, "pools", roundTrip(t, cl.s).Controls.Ref(id).Binding.Pools, "us", "ap", "eu")
}

func TestDoubtOutlastsAReboot(t *testing.T) {
	cl, _ := withDrainedMachine(t, serverTargetForms[0], "")
	for range 2 {
		cl.shutDown("i-1")
		cl.boot("i-1", 1, "B")
		mustEqual(t, "assumed", cl.drainOn("i-1").Binding.Assumed, true)
	}
}

func TestDeletingAGoneServerFreesItsAddress(t *testing.T) {
	successor := expiring()
	successor.Endpoint.Name = "i-2"

	for what, changes := range map[string][]Body{
		"in two changes": {deregistration, successor},
		"in a batch":     {Batch{Parts: []Part{{Body: deregistration}, {Body: successor}}}},
	} {
		for _, target := range serverTargetForms {
			cl, _ := withDrainedMachine(t, target, "A")
			cl.probed("i-1", policy.Down, time.Hour)
			for _, b := range changes {
				cl.acceptChange(Change{Actor: "anna", Body: b})
			}
			mustEqual(t, target+" "+what, cl.drainOn("i-2"), nil)
		}
	}
}

func TestRestoredDrainAwaitsItsMachine(t *testing.T) {
	cl, id := withDrainedMachine(t, serverTargetForms[0], "A")
	cl.shutDown("i-1")
	saved := cl.s
	cl.accept(DeleteControl{ID: id})
	cl.boot("i-1", 1, "B")

	tx := &txn{State: cl.s.Clone(), base: cl.s, change: &Change{}, outcome: &policy.Outcome{}}
	tx.restoreControls(saved, false)
	cl.s = tx.State
	mustEqual(t, "the successor's drain", cl.drainOn("i-1"), nil)

	cl.boot("i-2", 2, "A")
	mustEqual(t, "the machine is drained", cl.drainOn("i-2") != nil, true)
}
