package web_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

// withIdentity returns newServer with the identity of a machine.
func withIdentity(machine string) string {
	return strings.Replace(newServer, "{", `{"machine":"`+machine+`",`, 1)
}

func TestStatusNamesAnOldDrain(t *testing.T) {
	for next, want := range map[string]struct{ drained, named bool }{"A": {true, false}, "": {true, true}, "B": {false, false}} {
		r := newLoadedRig(t)
		r.becomeSidecar("web", `"pool/web-us-east"`)
		sidecar := r.bearer
		r.send("POST", "/sidecar/register", withIdentity("A"))

		r.bearer = ""
		r.drain(`{"target":"address/192.0.2.20","action":"drain","reason":"bad disk"}`).wantStatus(201)

		r.bearer = sidecar
		r.send("POST", "/sidecar/drain", newServer)
		r.send("POST", "/sidecar/remove", newServer)
		result := decode[api.FleetResult](r.send("POST", "/sidecar/register", withIdentity(next)))

		r.bearer = ""
		named := slices.ContainsFunc(decode[api.StatusReport](r.call("GET", "/status", "")).Problems, func(p api.StatusProblem) bool {
			return strings.HasPrefix(p.Summary, "An old drain keeps")
		})
		if drained := len(result.Warnings) > 0; drained != want.drained || named != want.named {
			t.Errorf("identity %q: drained = %v, named by the status = %v, want %+v", next, drained, named, want)
		}
	}
}

func TestRegistrationWithAnIdentity(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetFeature(feature.Machines - 1)
	r.becomeSidecar("web", `"pool/web-us-east"`)
	r.post("/sidecar/register", withIdentity("two words")).wantStatus(422)

	for _, step := range []struct {
		level   int
		changed bool
	}{{feature.Machines - 1, true}, {feature.Machines - 1, false}, {feature.Machines, true}, {feature.Machines, false}} {
		r.node.SetFeature(step.level)
		if got := decode[api.FleetResult](r.send("POST", "/sidecar/register", withIdentity("A"))); got.Changed != step.changed {
			t.Errorf("at level %d: changed = %v, want %v", step.level, got.Changed, step.changed)
		}
	}

	if got, _ := r.node.State().Registrations.Get("endpoint/web-us-east/i-1"); got != (policy.Registration{Machine: "A"}) {
		t.Errorf("got %+v, want the identity A", got)
	}
}
