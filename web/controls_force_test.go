package web_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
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
	for _, level := range []int{feature.ForcedDrains - 1, feature.ForcedDrains} {
		r := newHealthyRig(t)
		r.node.SetFeature(level)
		r.node.SetVerdict("web-eu/a@web", policy.Down)

		for _, v := range decode[api.SafetyReport](r.call("GET", "/safety", "").wantStatus(200)).Targets {
			if want := v.Target == "region/us-east" || v.Target == "provider/aws"; v.NeedsForce != want || v.Allowed == want {
				t.Errorf("level %d, %s: allowed = %v and needsForce = %v, want %v and %v", level, v.Target, v.Allowed, v.NeedsForce, !want, want)
			}
		}
	}
}

// split cuts the link between the rig's regions, and returns the number of times that the server has asked about it.
func (r *rig) split() *atomic.Int32 {
	var asked atomic.Int32
	r.splits = func(context.Context) []policy.Alarm {
		asked.Add(1)
		return []policy.Alarm{{Regions: []string{"eu-central", "us-east"}}}
	}
	r.serve()
	return &asked
}

func TestSafetyReportKnowsOfSplit(t *testing.T) {
	r := newHealthyRig(t)
	asked := r.split()

	targets := decode[api.SafetyReport](r.call("GET", "/safety", "").wantStatus(200)).Targets
	if len(targets) != 4 || asked.Load() != 1 {
		t.Errorf("%d targets after %d questions about splits, want 4 and 1", len(targets), asked.Load())
	}
	for _, v := range targets {
		if v.Allowed || !v.NeedsForce {
			t.Errorf("%s: allowed = %v and needsForce = %v, want false and true", v.Target, v.Allowed, v.NeedsForce)
		}
	}
}

func TestDrainWithinSplitRegion(t *testing.T) {
	const green = "  - {name: green, region: us-east, endpoints: [{name: a, address: 192.0.2.31}]}\n"
	for _, c := range []struct {
		services string
		refused  bool
	}{
		{"[{name: www.example.com, steer: {failover: [{pool: web-us-east}, {pool: green}, {pool: web-eu}]}}]", false},
		{"[{name: www.example.com, steer: {weighted: [{pool: web-us-east, weight: 9}, {pool: green, weight: 1}]}}]", false},
		{"[{name: www.example.com, steer: {nearest: [{pool: web-us-east}, {pool: green}, {pool: web-eu}]}}]", false},
		{"[{name: www.example.com, steer: {failover: [{pool: web-us-east}, {pool: web-eu}, {pool: green}]}}]", true},
		{"[{name: www.example.com, steer: {failover: [{pool: web-us-east}, {pool: green}]}}, " +
			"{name: shop.example.com, steer: {failover: [{pool: web-us-east}, {pool: web-eu}]}}]", true},
	} {
		r := newRig(t)
		pools, _, _ := strings.Cut(webtest.Document, "services:")
		r.call("PUT", "/zones/example.com", webtest.Zone, "Content-Type", "text/dns").wantStatus(201)
		r.call("PUT", "/config", pools+green+"services: "+c.services, "Content-Type", "application/yaml").wantStatus(200)
		for _, check := range r.node.State().Checks() {
			r.node.SetVerdict(check.ID, policy.Up)
		}
		r.split()

		got := r.send("POST", "/controls?dryRun=true", drainBody("pool/web-us-east", ""))
		if refused := strings.Contains(string(got.body), "is cut"); refused != c.refused || (got.status == 200) == c.refused {
			t.Errorf("%s: status %d, want refused = %v: %s", c.services, got.status, c.refused, got.body)
		}
	}
}

func TestServerThatShutsDownIsDrained(t *testing.T) {
	for _, level := range []int{feature.ForcedDrains - 1, feature.ForcedDrains} {
		for _, hazard := range []string{"", "dead servers", "a split"} {
			r := newHealthyRig(t)
			r.node.SetFeature(level)
			r.becomeSidecar("web", `"pool/web-us-east"`)
			r.send("POST", "/sidecar/register", newServer).wantStatus(200)
			r.node.SetVerdict("web-us-east/i-1@web", policy.Up)

			if hazard == "a split" {
				r.split()
			} else if hazard != "" {
				r.node.SetVerdict("web-eu/a@web", policy.Down)
			}
			if hazard != "" {
				r.node.SetVerdict("web-us-east/a@web", policy.Down)
				r.node.SetVerdict("web-us-east/b@web", policy.Down)

				unforced := strings.Replace(newServer, "{", `{"force":false,`, 1)
				if got := r.send("POST", "/sidecar/drain", unforced).wantProblem(409, "unsafe").Code; got != message.NeedsForce {
					t.Errorf("level %d, %q: code = %q, want %q", level, hazard, got, message.NeedsForce)
				}
			}

			r.send("POST", "/sidecar/drain", newServer).wantStatus(200)

			r.bearer = ""
			entries := decode[api.AuditPage](r.call("GET", "/audit", "").wantStatus(200)).Items
			want := hazard != "" && level == feature.ForcedDrains
			if got := slices.ContainsFunc(entries, func(e api.AuditEntry) bool { return e.Forced }); got != want {
				t.Errorf("level %d, %q: the audit log has a forced entry: %v, want %v", level, hazard, got, want)
			}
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
	r.wantNeedsForce(drainBody("region/us-east", `,"giveWay":true`))

	for _, body := range []string{drainBody("address/192.0.2.11", ""), drainBody("region/us-east", `,"startsIn":"1h"`), drainBody("region/us-east", `,"force":true`)} {
		r.send("POST", "/controls?dryRun=true", body).wantStatus(200)
	}

	r.node.SetVerdict("web-eu/a@web", policy.Down)
	r.drain(drainBody("region/eu-central", "")).wantStatus(201)
}
