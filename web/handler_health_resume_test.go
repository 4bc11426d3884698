package web_test

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestResume(t *testing.T) {
	r := newLoadedRig(t)
	conf := r.node.State().Config()
	conf.Monitors[0].Resume = monitor.ResumeManual
	if out, err := r.node.Apply(change.Change{Body: change.PutConfig{Config: *conf, Merge: true}}); err != nil || out.Refused != nil {
		t.Fatalf("setting the monitor to resume manually: error %v, refusal %v", err, out.Refused)
	}

	post := func(path, body string, headers ...string) response {
		return r.call("POST", path, body, append([]string{"Content-Type", "application/json"}, headers...)...)
	}
	const why = `{"reason":"data is checked"}`
	post("/health/web-eu/a/resume", why).wantProblem(409, "conflict") // not down

	for _, path := range []string{"/health/web-eu/a/resume", "/health/web-eu%2Fa/resume", "/health/endpoint/web-eu/a/resume"} {
		r.node.SetVerdict("web-eu/a@web", policy.Up)
		r.node.SetVerdict("web-eu/a@web", policy.Down)
		r.node.HoldVerdict("web-eu/a@web", policy.WaitsForOperator, "endpoint/web-eu/b")

		h := decode[api.EndpointHealth](r.call("GET", "/health/web-eu/a", "").wantStatus(200))
		if v := h.Checks[0].Verdict; v.Waits != "operator" || v.Resumed || len(v.Rivals) != 1 || v.Rivals[0] != "endpoint/web-eu/b" {
			t.Errorf("before %s: %+v", path, v)
		}
		if w := decode[api.WriteResult](post(path, why).wantStatus(200)); len(w.Nodes) != 3 || w.Revision == 0 {
			t.Errorf("POST %s: the result is %+v, want a revision and three nodes", path, w)
		}

		h = decode[api.EndpointHealth](r.call("GET", "/health/web-eu/a", "").wantStatus(200))
		if v := h.Checks[0].Verdict; !v.Resumed {
			t.Errorf("after %s: %+v", path, v)
		}
	}

	applied := r.node.Applied()
	post("/health/web-eu/a/resume", why, "Idempotency-Key", "one").wantStatus(200)
	if w := decode[api.WriteResult](post("/health/web-eu/a/resume", why, "Idempotency-Key", "one").wantStatus(200)); !w.Replayed || r.node.Applied() != applied+1 {
		t.Errorf("a retry: %+v, %d changes more", w, r.node.Applied()-applied)
	}

	post("/health/web-eu/a/resume", why, "If-Match", `"1"`).wantProblem(412, "stale")
	post("/health/web-eu/a/resume", `{}`).wantProblem(422, "invalid")
	post("/health/web-eu/a/resume", `{"reason":" "}`).wantProblem(422, "invalid")
	post("/health/web-eu/a/resume", `{"reason":"x","status":"up"}`).wantProblem(422, "invalid")
	post("/health/web-eu/z/resume", why).wantProblem(404, "not-found")
	post("/health/web-eu/resume", why).wantProblem(422, "invalid") // no endpoint
}
