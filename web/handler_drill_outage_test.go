package web_test

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestOutageWithoutPlanNeedsUnscopedEditor(t *testing.T) {
	r := newLoadedRig(t)
	for token, status := range map[string]int{
		`{"name":"a","role":"operator"}`:                           403,
		`{"name":"b","role":"editor","scopes":["region/us-east"]}`: 403,
		`{"name":"c","role":"editor"}`:                             201,
	} {
		made := decode[api.TokenMade](r.send("POST", "/tokens", token).wantStatus(201))
		r.send("POST", "/drills", `{"outage":["region/us-east"]}`, "Authorization", "Bearer "+made.Token).wantStatus(status)
	}
}

// A drill's control expires only in case the drill is lost, so the status must not give that time as its end.
func TestStatusTreatsAnOutageLikeAForceDown(t *testing.T) {
	detected := &policy.SimulatedOutage{Detected: []string{"endpoint/web-us-east/a", "endpoint/web-us-east/b"}}
	for _, outage := range []*policy.SimulatedOutage{nil, detected} {
		r := newStatusRig(t)
		s := r.node.State().Clone()
		s.Controls.Set("c1", policy.Control{
			ID: "c1", Target: "region/us-east", Action: policy.ForceDown, Source: policy.ByDrill, Drill: "d1", Reason: "drill d1 (weekly)", Outage: outage,
			CreatedAt: s.Clock, ExpiresAt: s.Clock + int64(30*time.Minute),
		})
		r.node.SetState(s)

		got := r.status()
		if got.Ok || got.Services.OnFallback != 1 || !strings.HasPrefix(got.Problems[0].Cause, "drill d1 (weekly); began") || strings.Contains(got.Problems[0].Cause, "ends") {
			t.Errorf("with the outage %v: want a fallback until the drill restores it, got %+v", outage, got)
		}
	}
}
