package web_test

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func (n *trackingNode) LoggedRequests() assess.Logs { return n.logs }

// failRequests makes the logs show that all requests fail at some endpoints.
func (n *trackingNode) failRequests(endpoints ...string) {
	n.logs = assess.Logs{Failing: endpoints, Endpoints: map[string]assess.Logged{}}
	for _, id := range endpoints {
		n.logs.Endpoints[id] = assess.Logged{FailingSince: 1, Count: 100, Errors: 100, Rate: 5, ErrorRate: 5}
	}
}

func TestStatusOfFailingRequests(t *testing.T) {
	r, node := newFailoverRig(t)
	node.failRequests("endpoint/web-eu/a")
	if got := r.status(); !got.Ok {
		t.Errorf("a standby without clients gives %+v", got)
	}

	node.failRequests("endpoint/web-us-east/a", "endpoint/web-us-east/b")
	got := r.status()
	if got.Ok || got.Services.Degraded != 1 || len(got.Problems) != 1 || !strings.HasPrefix(got.Problems[0].Command, "meridian drain pool/web-us-east ") {
		t.Errorf("want one line with the drain command, got %+v", got)
	}
}

func TestDrainOntoFailingRequests(t *testing.T) {
	const drained, standby = "endpoint/web-us-east/a", "endpoint/web-eu/a"
	r, node := newFailoverRig(t)
	node.failRequests(standby)
	if body := string(r.drain(drainUSEast).wantStatus(201).body); !strings.Contains(body, "fail most of their requests") {
		t.Errorf("the drain has no warning: %s", body)
	}
	if *decode[api.DrainStatus](r.call("GET", "/drained?endpoint="+drained, "").wantStatus(200)).Close {
		t.Error("the working server is told to close")
	}

	snap, err := r.node.Snapshot()
	if err != nil {
		t.Fatal(err)
	}

	for want, failing := range map[int][]string{1: {standby}, 0: {standby, drained}} { // a broken server can be powered off
		node.failRequests(failing...)

		var facts tail.Facts
		assess.WithLogs(snap, 0, node.logs).AddDrainFacts(&facts, []string{drained})
		if len(facts.Obstacles) != want {
			t.Errorf("with errors at %v, got %+v", failing, facts)
		}
	}
}

func TestStatusSaysWhoIsStillThere(t *testing.T) {
	r, node := newFailoverRig(t)
	for _, endpoints := range [][]string{{"endpoint/web-us-east/a"}, {"endpoint/web-eu/a"}, {"endpoint/web-us-east/a", "endpoint/web-us-east/b"}} {
		node.logs.Traffic = append(node.logs.Traffic, assess.Traffic{Endpoints: endpoints, Rate: 12, From: webtest.Start})
	}

	r.fail("web-us-east/a")
	got := r.status()
	if last := got.Problems[len(got.Problems)-1]; !got.Ok || !strings.Contains(last.Summary, " 12 requests/s to a (192.0.2.11) after") {
		t.Errorf("want only the failed server's own traffic, got %+v", got)
	}

	node.closedAt = webtest.Start.Add(time.Second)
	if got := r.status().Problems; len(got) != 1 {
		t.Errorf("requests from within the window give %+v", got)
	}
}

func TestClientsLeftOnAFailingStandby(t *testing.T) {
	const standby = "endpoint/web-eu/a"
	r, node := newFailoverRig(t)
	node.failRequests(standby)
	node.logs.Traffic = []assess.Traffic{{Endpoints: []string{standby}, Rate: 5, From: webtest.Start}}

	if !*decode[api.DrainStatus](r.call("GET", "/drained?endpoint="+standby, "").wantStatus(200)).Close {
		t.Error("the standby is not told to close")
	}
	if got := r.status().Problems; len(got) != 1 || !strings.Contains(got[0].Cause, "100% of recent requests") {
		t.Errorf("want one line with the share of errors, got %+v", got)
	}
}
