package change

import (
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

var drainOfFirst = PutControl{Target: "endpoint/us/i-1", Action: policy.Drain}

// bySidecar returns a change by the token of the fleet web, which has the scope of the pool us and more.
func bySidecar(b Body, more ...string) Change {
	token := policy.Token{Name: "web", Role: policy.RoleSidecar, Scopes: append(policy.Scopes{"pool/us"}, more...)}
	return Change{Actor: "sidecar", Scopes: token.CallerScopes(), Reason: "scaling", Body: b}
}

// withFleet returns a cluster in which the fleet web has registered i-1.
func withFleet(t *testing.T) *testCluster {
	cl := startCluster(t).withLevel(feature.Sidecars)
	cl.acceptChange(bySidecar(registration(1, "")))
	return cl
}

func (cl *testCluster) usEndpoint(name string) *policy.Endpoint {
	pool := cl.usPool()
	return findEndpoint(&pool, name)
}

func TestFleetSetsOnlyNamesAndAddresses(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Sidecars)
	greedy := registration(1, "terraform")
	greedy.Endpoint.Weight, greedy.Endpoint.Region = new(1000), "eu"
	cl.acceptChange(bySidecar(greedy))

	want := registration(1, "sidecar:web").Endpoint
	want.RemoveAfter = fleetRemoveAfter
	if got := cl.usEndpoint("i-1"); !sameEndpoint(got, &want) {
		t.Errorf("got %+v, want %+v", got, want)
	}

	want.Weight = new(5)
	cl.accept(PutEndpoint{Pool: "us", Endpoint: want})

	want.Address = netip.MustParseAddr("10.0.0.9")
	greedy.Endpoint.Address = want.Address
	cl.acceptChange(bySidecar(greedy))
	if got := cl.usEndpoint("i-1"); !sameEndpoint(got, &want) {
		t.Errorf("got %+v, want the new address and the editor's weight", got)
	}
}

func TestFleetReachesNothingElse(t *testing.T) {
	cl := withFleet(t)
	cl.accept(registration(3, ""))
	cl.acceptChange(bySidecar(registration(2, ""), "fleet/other"))
	operators := cl.acceptChange(Change{Actor: "anna", Reason: "repair", Body: drainOfFirst}).Made

	register := func(pool, name string, address netip.Addr) PutEndpoint {
		return PutEndpoint{Pool: pool, Endpoint: policy.Endpoint{Name: name, Address: address}}
	}
	free, static := netip.MustParseAddr("10.0.0.9"), cl.usEndpoint("i-3").Address

	for fragment, bodies := range map[string][]Body{
		"was not added by a sidecar": {
			register("us", "a", free), register("us", "i-9", static),
			DeleteEndpoint{Pool: "us", Name: "a"}, PutControl{Target: "endpoint/us/a", Action: policy.Drain},
		},
		"belongs to the fleet other": {
			register("us", "i-2", free), register("us", "i-9", registration(2, "").Endpoint.Address),
			DeleteEndpoint{Pool: "us", Name: "i-2"}, PutControl{Target: "endpoint/us/i-2", Action: policy.Drain},
		},
		"needs the scope pool/eu":    {register("eu", "i-9", free)},
		"outside this token's scope": {register("us", "i-9", cl.s.Pools.Ref("eu").Spec.Endpoints[0].Addrs()[0])},
		"only drain single servers": {
			PutControl{Target: "pool/us", Action: policy.Drain}, PutControl{Target: "address/10.0.0.1", Action: policy.Drain},
			PutControl{Target: drainOfFirst.Target, Action: policy.ForceUp},
		},
		"only the drains of its own fleet": {DeleteControl{ID: operators}},
		"cannot make the change":           {PutConfig{Config: config("us", "eu", "ap")}, ResumeEndpoint{Endpoint: drainOfFirst.Target}},
	} {
		for _, b := range bodies {
			cl.rejectChange(apierr.Forbidden, fragment, bySidecar(b))
		}
	}
}

func TestFleetCannotShakeOffAnOperatorsDrain(t *testing.T) {
	cl := withFleet(t)
	cl.acceptChange(Change{Actor: "anna", Reason: "repair", Body: drainOfFirst})

	renamed := registration(1, "")
	renamed.Endpoint.Name = "i-9"
	wantDrained := func(step, name string) {
		pool := cl.usPool()
		if cl.s.ActiveControls("").EffectOn(&pool, cl.usEndpoint(name)).Drained == "" {
			t.Errorf("%s is not drained after %s", name, step)
		}
	}

	moved := registration(1, "")
	moved.Endpoint.Address = netip.MustParseAddr("10.0.0.9") // which would free the drained one for another name
	cl.rejectChange(apierr.Conflict, "keeps its addresses", bySidecar(moved))

	cl.acceptChange(bySidecar(renamed))
	wantDrained("a new name", "i-9")
	if cl.usEndpoint("i-1") != nil {
		t.Error("the former name stays beside the server that has its address now")
	}

	own := cl.acceptChange(bySidecar(PutControl{Target: "endpoint/us/i-9", Action: policy.Drain})).Made
	cl.acceptChange(bySidecar(DeleteEndpoint{Pool: "us", Name: "i-9"}))
	cl.endDrain(own)
	cl.acceptChange(bySidecar(registration(1, "")))
	wantDrained("leaving and returning", "i-1")
}

func TestFleetLeavesThroughItsOwnDrain(t *testing.T) {
	cl := withFleet(t)
	cl.rejectChange(apierr.Conflict, "must drain", bySidecar(deregistration))

	id := cl.acceptChange(bySidecar(drainOfFirst)).Made
	if again := cl.acceptChange(bySidecar(drainOfFirst)).Made; again != id || cl.s.Controls.Len() != 1 {
		t.Errorf("a second request gave the drain %s beside %s", again, id)
	}

	cl.s.Registrants.Set(drainOfFirst.Target, "an earlier token")
	cl.setStatus("a", policy.Up)
	cl.setStatus("i-1", policy.Down)
	if pool := cl.usPool(); !health.Vanished(cl.s, &pool)["i-1"] {
		t.Error("the fleet's drain keeps removeAfter from counting")
	}

	successor := Change{Actor: "next", Scopes: policy.Scopes{"pool/us", "fleet/web"}, Body: deregistration}
	cl.acceptChange(successor)
	if !cl.endDrain(id) {
		t.Error("the drain outlasts a server that the fleet's next token removed")
	}
}

func TestFleetNeedsTheSecretsOfItsPool(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Sidecars)
	cl.accept(PutSecret{Name: "key", Sealed: []byte{1}})
	cl.accept(mergeYAML(t, "monitors: [{name: web, https: {port: 443, secretHeaders: {X-Key: {secret: key}}}}]"))

	cl.rejectChange(apierr.Forbidden, "needs the scope secret/key", bySidecar(registration(1, "")))
	cl.acceptChange(bySidecar(registration(1, ""), "secret/key"))

	moved := registration(1, "")
	moved.Endpoint.Address = netip.MustParseAddr("10.0.0.9")
	cl.rejectChange(apierr.Forbidden, "needs the scope secret/key", bySidecar(moved))
}

func TestScopesOfSidecars(t *testing.T) {
	token := func(role string, scopes ...string) PutToken {
		return PutToken{ID: "id", Name: "web", Hash: make([]byte, 32), Role: role, Scopes: scopes}
	}

	older := startCluster(t).withLevel(feature.Sidecars - 1)
	older.reject(apierr.Invalid, "is not a role", token(policy.RoleSidecar, "pool/us"))
	if err := CheckProposal(older.s, token(policy.RoleSidecar, "pool/us")); err == nil {
		t.Error("a node would propose the role to a cluster that may have older nodes")
	}

	cl := startCluster(t).withLevel(feature.Sidecars)
	cl.reject(apierr.Invalid, "needs a scope", token(policy.RoleSidecar))
	cl.reject(apierr.Invalid, "needs a scope", token(policy.RoleSidecar, "fleet/web", "secret/key"))
	cl.reject(apierr.Invalid, "cannot have the scope", token(policy.RoleSidecar, "zone/example.com"))
	cl.reject(apierr.Invalid, "one fleet", token(policy.RoleSidecar, "pool/us", "fleet/a", "fleet/b"))
	cl.reject(apierr.Invalid, "does not name a fleet", token(policy.RoleSidecar, "pool/us", "fleet/*"))
	cl.reject(apierr.Invalid, "is not a scope", token(policy.RoleEditor, "fleet/web"))
	cl.accept(token(policy.RoleSidecar, "region/*", "fleet/web"))
}

func TestSidecarIsForgottenWithItsLogs(t *testing.T) {
	cl := withFleet(t)
	sidecar, other := feed.Source{Target: "10.0.0.1", Sidecar: true}, feed.Source{Target: "10.0.0.1", Log: "sidecars.log"}
	cl.accept(RememberLogs{Logs: []feed.Source{sidecar, other, {Target: "10.0.0.1", Log: "sidecar"}, {Target: "10.0.0.1", Log: "sidecar:www.example.com"}}})

	for source := range cl.s.KnownSources {
		if source.Sidecar {
			t.Error("a drain's verdict would wait for the sidecar, which measures nothing")
		}
	}

	cl.accept(ForgetSource{ID: sidecar.ID()})
	if cl.s.Sources.Len() != 1 || !cl.s.Sources.Has(other.ID()) {
		t.Errorf("%d sources are left, want only %s", cl.s.Sources.Len(), other.ID())
	}
}
