package web_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const rebootingServer = `{"server":"192.0.2.11"}`

// asRebooter is a setup step that takes a token that may drain servers for a reboot.
func asRebooter(r *rig) { r.becomeSidecar("web", `"region/*","reboot/*"`) }

// A probedNode has the same latest probe for every endpoint, whose verdict is up.
type probedNode struct {
	*trackingNode
	probe policy.SampleView
}

func (n *probedNode) Evidence(context.Context, string) (policy.EndpointHealth, error) {
	check := policy.CheckHealth{Samples: []policy.VantageSamples{{Samples: []policy.SampleView{n.probe}}}}
	check.Verdict.Status = policy.Up
	return policy.EndpointHealth{Measured: policy.Up, Checks: []policy.CheckHealth{check}}, nil
}

func (r *rig) checkIn() api.SidecarOrders {
	return decode[api.SidecarOrders](r.send("POST", "/sidecar/check-in", rebootingServer))
}

func TestRebootNeedsItsScope(t *testing.T) {
	r, _ := newFailoverRig(t)
	r.becomeSidecar("old", `"region/*","pool/*"`)
	if got := r.checkIn(); got.MayReboot || !strings.Contains(got.RebootProblem, "reboot/web-us-east") {
		t.Errorf("orders = %+v, want no reboots, and the scope that is missing", got)
	}
	r.post("/sidecar/reboot", rebootingServer).wantProblem(http.StatusForbidden, "forbidden")
}

func TestRebootEndsOnlyAfterLaterProbesPass(t *testing.T) {
	r, tracking := newFailoverRig(t)
	node := &probedNode{trackingNode: tracking}
	r.serveNode(node)
	asRebooter(r)
	r.send("POST", "/sidecar/reboot", rebootingServer)

	now := webtest.Start.Add(time.Minute)
	later := httptest.NewServer(web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return now }}))
	defer later.Close()
	r.url = later.URL

	for _, step := range []struct {
		name, uptime string
		probe        policy.SampleView
		rebooting    bool
	}{
		{"the sidecar has not started again", "90", policy.SampleView{OK: true, At: now}, true},
		{"the probe is from before its start", "5", policy.SampleView{OK: true, At: now.Add(-10 * time.Second)}, true},
		{"the probe has failed", "5", policy.SampleView{At: now}, true},
		{"the probe has passed", "5", policy.SampleView{OK: true, At: now}, false},
	} {
		node.probe = step.probe
		r.send("POST", "/sidecar/return", `{"server":"192.0.2.11","uptime":`+step.uptime+`}`)
		if got := r.checkIn().Rebooting; got != step.rebooting {
			t.Errorf("%s: rebooting = %v, want %v", step.name, got, step.rebooting)
		}
	}
}

func TestRebootUsesAnOperatorsDrain(t *testing.T) {
	r, _ := newFailoverRig(t)
	r.drain(drainUSEast).wantStatus(http.StatusCreated)
	asRebooter(r)

	r.send("POST", "/sidecar/reboot", rebootingServer)
	r.send("POST", "/sidecar/return", rebootingServer)
	if r.checkIn().Rebooting || r.node.State().Controls.Len() != 1 {
		t.Errorf("there are %d controls, want only the operator's", r.node.State().Controls.Len())
	}
}
