package web_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// TestStaleIfMatchIsRefused checks that a delayed write based on an old revision fails (I-03).
func TestStaleIfMatchIsRefused(t *testing.T) {
	r := newLoadedRig(t)
	tag := r.call("GET", "/config", "").header.Get("ETag")
	mine := strings.Replace(webtest.Document, "ttl: 30", "ttl: 20", 1)
	theirs := strings.Replace(webtest.Document, "ttl: 30", "ttl: 25", 1)
	r.call("PUT", "/config", theirs, "Content-Type", "application/yaml", "If-Match", tag).wantStatus(200)
	r.call("PUT", "/config", mine, "Content-Type", "application/yaml", "If-Match", tag).wantProblem(412, "stale")

	if got := r.call("GET", "/config", "", "Accept", "application/yaml"); !strings.Contains(string(got.body), "ttl: 25") {
		t.Errorf("the later write was lost:\n%s", got.body)
	}

	zone := strings.Replace(webtest.Zone, " 1 7200", " 2 7200", 1)
	r.call("PUT", "/zones/example.com", zone, "Content-Type", "text/dns", "If-Match", `"0"`).wantProblem(412, "stale")
	r.call("DELETE", "/zones/example.com", "", "If-Match", `"0"`).wantProblem(412, "stale")
	r.drain(drainUSEast, "If-Match", `"1"`).wantProblem(412, "stale")
	r.drain(drainUSEast, "If-Match", "yesterday").wantProblem(400, "bad-request")
	control := decode[api.Control](r.drain(drainUSEast).wantStatus(201))
	r.call("DELETE", "/controls/"+control.Id, "", "If-Match", `"1"`).wantProblem(412, "stale")
	r.call("PUT", "/secrets/s", `{"value":"x"}`, "Content-Type", "application/json", "If-Match", `"1"`).wantProblem(412, "stale")
}

// An older node must stop if it finds an unknown change in its log, so such a change is never proposed.
func TestWritesAboveFeatureLevelStayOutOfTheLog(t *testing.T) {
	r := newRig(t)
	r.node.SetFeature(feature.Drill - 1)
	before := r.node.State().Index
	p := r.call("PUT", "/switches/sale", `{"on":true,"reason":"the sale"}`, "Content-Type", "application/json").wantProblem(409, "conflict")
	if !strings.Contains(p.Detail, "needs feature level") || r.node.State().Index != before {
		t.Errorf("%+v, and the log is at %d, was at %d", p, r.node.State().Index, before)
	}
}

func TestRetryIsAppliedOnce(t *testing.T) {
	r := newLoadedRig(t)
	first := decode[api.ControlCreated](r.drain(drainUSEast, "Idempotency-Key", "one").wantStatus(201))
	before := r.node.Applied()

	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			again := decode[api.ControlCreated](r.drain(drainUSEast, "Idempotency-Key", "one").wantStatus(201))
			if again.Id != first.Id || !again.Replayed {
				t.Errorf("the retry made %+v", again)
			}
		})
	}

	all.Wait()
	if r.node.Applied() != before {
		t.Errorf("%d retries were done", r.node.Applied()-before)
	}

	other := strings.Replace(drainUSEast, "us-east", "eu-central", 1)
	r.drain(other, "Idempotency-Key", "one").wantProblem(422, "invalid")
	r.drain(other, "Idempotency-Key", "a key with spaces").wantProblem(400, "bad-request")
	if r.node.State().Controls.Len() != 1 {
		t.Error("a refused call made a control")
	}
}

func TestEveryKindOfRefusalHasItsStatus(t *testing.T) {
	r := newLoadedRig(t)
	for kind, status := range map[apierr.Kind]int{
		apierr.NotFound: 404, apierr.Invalid: 422, apierr.Conflict: 409, apierr.Stale: 412, apierr.Unsafe: 409,
		apierr.NotLeader: 503, apierr.Unavailable: 503, apierr.Unsupported: 501,
	} {
		r.node.FailWrites(apierr.Errorf(kind, "because"))
		a := r.drain(drainUSEast, "Idempotency-Key", "k-"+string(kind))
		p := a.wantProblem(status, string(kind))
		if p.Detail != "because" {
			t.Errorf("%s: detail %q", kind, p.Detail)
		}
		if status == 503 && (a.header.Get("Retry-After") == "" || p.Request != "k-"+string(kind)) {
			t.Errorf("%s: Retry-After %q, request %q", kind, a.header.Get("Retry-After"), p.Request)
		}
	}

	r.node.FailWrites(fmt.Errorf("disk 0x2f is on fire"))
	if p := r.drain(drainUSEast).wantProblem(500, "internal"); strings.Contains(p.Detail, "fire") {
		t.Errorf("an internal error was disclosed: %+v", p)
	}
	if !strings.Contains(r.logs.String(), "on fire") {
		t.Error("an internal error is not in the log")
	}
}
