package web_test

import (
	"context"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// newHealthyRig returns a loaded rig whose servers are all up.
func newHealthyRig(t *testing.T) *rig {
	r := newLoadedRig(t)
	for _, check := range r.node.State().Checks() {
		r.node.SetVerdict(check.ID, policy.Up)
	}
	return r
}

// drainBody returns the request for a drain of a target, with more keys.
func drainBody(target, more string) string {
	return `{"target":"` + target + `","action":"drain","reason":"x"` + more + `}`
}

// wantNeedsForce checks that a drain is refused for lack of force by every route that takes one.
func (r *rig) wantNeedsForce(body string) {
	r.t.Helper()
	batch := `{"changes":[{"putControl":` + body + `}]}`
	for path, body := range map[string]string{"/controls": body, "/controls?dryRun=true": body, "/changes": batch, "/changes/plan": batch} {
		if got := r.send("POST", path, body).wantProblem(409, "unsafe").Code; got != message.NeedsForce {
			r.t.Errorf("POST %s %s: code = %q, want %q", path, body, got, message.NeedsForce)
		}
	}
}

func TestDrainOntoDeadStandbyNeedsForce(t *testing.T) {
	for _, level := range []int{feature.ForcedDrains - 1, feature.ForcedDrains} {
		r := newHealthyRig(t)
		r.node.SetFeature(level)
		r.node.SetVerdict("web-eu/a@web", policy.Down)

		r.wantNeedsForce(drainBody("region/us-east", ""))
		if n := r.node.State().Controls.Len(); n != 0 {
			t.Fatalf("level %d: %d controls after the refusals, want 0", level, n)
		}

		forced := drainBody("region/us-east", `,"force":true`)
		r.send("POST", "/controls?dryRun=true", forced).wantStatus(200)
		r.send("POST", "/changes/plan", `{"changes":[{"putControl":`+forced+`}]}`).wantStatus(200)

		r.node.AddToken("anna", "annas-token", policy.RoleOperator)
		r.bearer = "annas-token"
		r.drain(forced).wantStatus(201)
		r.drain(drainBody("region/us-east", "")).wantStatus(201)

		r.bearer = ""
		entries := decode[api.AuditPage](r.call("GET", "/audit", "").wantStatus(200)).Items
		if got, want := slices.ContainsFunc(entries, func(e api.AuditEntry) bool { return e.Forced }), level == feature.ForcedDrains; got != want {
			t.Errorf("level %d: the audit log has a forced entry: %v, want %v", level, got, want)
		}
	}
}

func TestSafetyReportSaysThatForceWouldDo(t *testing.T) {
	r := newHealthyRig(t)
	r.node.SetVerdict("web-eu/a@web", policy.Down)

	for _, v := range decode[api.SafetyReport](r.call("GET", "/safety", "").wantStatus(200)).Targets {
		if want := v.Target == "region/us-east" || v.Target == "provider/aws"; v.NeedsForce != want || v.Allowed == want {
			t.Errorf("%s: allowed = %v and needsForce = %v, want %v and %v", v.Target, v.Allowed, v.NeedsForce, !want, want)
		}
	}
}

func TestDrainInSplitNeedsForce(t *testing.T) {
	r := newHealthyRig(t)
	var splits []policy.Alarm
	r.splits = func(context.Context) []policy.Alarm { return splits }
	r.serve()

	early := decode[api.ControlCreated](r.drain(drainBody("region/us-east", ""), "Idempotency-Key", "early").wantStatus(201))
	splits = []policy.Alarm{{Regions: []string{"eu-central", "us-east"}}}
	r.drain(drainBody("region/us-east", ""), "Idempotency-Key", "early").wantStatus(201)
	r.send("POST", "/controls?dryRun=true", drainBody("region/us-east", "")).wantStatus(200) // it moves nobody
	r.call("DELETE", "/controls/"+early.Id, "").wantStatus(200)

	for _, target := range []string{"region/us-east", "region/eu-central", "provider/aws", "pool/web-us-east", "address/198.51.100.1"} {
		r.wantNeedsForce(drainBody(target, ""))
	}
	r.wantNeedsForce(drainBody("region/us-east", `,"ramp":{"over":"10m"}`))

	for _, body := range []string{drainBody("address/192.0.2.11", ""), drainBody("region/us-east", `,"startsIn":"1h"`), drainBody("region/us-east", `,"force":true`)} {
		r.send("POST", "/controls?dryRun=true", body).wantStatus(200)
	}

	r.node.SetVerdict("web-eu/a@web", policy.Down)
	r.drain(drainBody("region/eu-central", "")).wantStatus(201)
}
