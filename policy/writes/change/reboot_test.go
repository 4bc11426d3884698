package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// rebootOf returns the change with which a sidecar drains a server of the pool us for a reboot.
func rebootOf(server string) Change {
	return bySidecar(PutControl{Target: "endpoint/us/" + server, Action: policy.Drain, Reboot: true}, "reboot/us")
}

// withDeclaredServers returns a cluster whose pool us also has the servers i-1 to i-n, which no sidecar has registered.
func withDeclaredServers(t *testing.T, n int) *testCluster {
	cl := startCluster(t).withLevel(feature.Reboots)
	for i := range n {
		cl.accept(registration(i+1, ""))
	}
	return cl
}

func TestRebootNeedsItsLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Reboots - 1)
	cl.rejectChange(apierr.Conflict, "feature level 18", rebootOf("a"))

	token := PutToken{Name: "web", Role: policy.RoleSidecar, Scopes: policy.Scopes{"pool/us", "reboot/us"}}
	if CheckProposal(cl.s, token) == nil || policy.CheckScopesAt(cl.s.Feature, token.Role, token.Scopes) == nil {
		t.Error("a token can have the scope below its level")
	}
	if err := policy.CheckScopesAt(feature.Reboots, token.Role, token.Scopes); err != nil {
		t.Errorf("at its level: %v", err)
	}
	if policy.CheckScopesAt(feature.Reboots, policy.RoleEditor, token.Scopes) == nil {
		t.Error("an editor can have the scope")
	}
}

func TestRebootReachesNothingElse(t *testing.T) {
	cl := withDeclaredServers(t, 1).withDatabases()
	drain := func(target string) Body { return PutControl{Target: target, Action: policy.Drain, Reboot: true} }

	cl.rejectChange(apierr.Forbidden, "lacks the scope reboot/us", bySidecar(drain("endpoint/us/a")))
	cl.rejectChange(apierr.Forbidden, "lacks the scope reboot/us", bySidecar(drain("endpoint/us/a"), "reboot/eu"))
	cl.rejectChange(apierr.Forbidden, "single servers", bySidecar(drain("pool/us"), "reboot/*"))
	cl.rejectChange(apierr.Forbidden, "steers by role", bySidecar(drain("endpoint/db/a"), "pool/db", "reboot/*"))
	cl.rejectChange(apierr.Invalid, "only a sidecar", Change{Actor: "anna", Reason: "repair", Body: drain("endpoint/us/a")})

	own := cl.acceptChange(rebootOf("a")).Made
	cl.rejectChange(apierr.Forbidden, "lacks the scope", bySidecar(DeleteControl{ID: own}))
	cl.rejectChange(apierr.Forbidden, "was not added by a sidecar", bySidecar(DeleteEndpoint{Pool: "us", Name: "a"}, "reboot/us"))
}

func TestRebootsHoldAThirdOfAPool(t *testing.T) {
	for _, c := range []struct{ size, want int }{{3, 1}, {5, 1}, {6, 2}, {9, 3}} {
		cl := withDeclaredServers(t, 0)
		for i := len(cl.usServers()); i < c.size; i++ {
			cl.accept(registration(i, ""))
		}

		for _, e := range cl.usPool().Endpoints {
			cl.apply(rebootOf(e.Name))
		}
		if got := cl.s.Controls.Len(); got != c.want {
			t.Errorf("%d of %d servers are drained, want %d", got, c.size, c.want)
		}
	}
}

func TestRebootCannotBeRenewed(t *testing.T) {
	cl := withDeclaredServers(t, 1)
	first := *cl.s.Controls.Ref(cl.acceptChange(rebootOf("i-1")).Made)

	again := rebootOf("i-1")
	again.Clock = first.ExpiresAt - int64(time.Minute)
	if got := cl.s.Controls.Ref(cl.acceptChange(again).Made); got.ID != first.ID || got.ExpiresAt != first.ExpiresAt || !got.GiveWay {
		t.Errorf("after a second request, the drain is %+v, want %+v", got, first)
	}

	cl.setStatus("i-1", policy.Down)
	cl.acceptChange(Change{Clock: first.ExpiresAt, Body: ExpireControls{}})
	cl.rejectChange(apierr.Conflict, "is down", rebootOf("i-1"))
}

func TestRebootLeavesAnOperatorsControls(t *testing.T) {
	for _, action := range []policy.Action{policy.Drain, policy.ForceUp} {
		cl := withDeclaredServers(t, 1)
		operators := cl.acceptChange(Change{Actor: "anna", Reason: "repair", Body: PutControl{Target: "endpoint/us/i-1", Action: action}}).Made
		effect := func() policy.ControlEffect {
			return cl.s.ActiveControls("").EffectOn(new(cl.usPool()), cl.usEndpoint("i-1"))
		}

		want := effect()
		own := cl.acceptChange(rebootOf("i-1")).Made
		mustEqual(t, "the effect beside a "+string(action), effect(), want)

		cl.rejectChange(apierr.Forbidden, "only the drains of its own fleet", bySidecar(DeleteControl{ID: operators}, "reboot/us"))
		cl.acceptChange(bySidecar(DeleteControl{ID: own}, "reboot/us"))
		mustEqual(t, "the effect after the reboot", effect(), want)
	}
}

func TestRebootObeysSafetyRules(t *testing.T) {
	cl := withDeclaredServers(t, 1)
	cl.accept(PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{{Name: "keep-all", AtLeast: &policy.AtLeast{Capacity: 100}}}}})
	cl.rejectChange(apierr.Unsafe, "keep-all", rebootOf("i-1"))
}

func TestRebootEndsWithItsServer(t *testing.T) {
	cl := withDeclaredServers(t, 1)
	id := cl.acceptChange(rebootOf("i-1")).Made
	cl.accept(DeleteEndpoint{Pool: "us", Name: "i-1"})

	if !cl.endDrain(id) {
		t.Error("the drain stays for the next server of that name")
	}
}
