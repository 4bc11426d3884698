package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// A drain reports when its TTL window closes, and no node gives an answer that outlasts it. An unreachable member is
// named until it returns. An automatic failover has a window too, and clients observed after the window are reported.
func TestE2EWindow(t *testing.T) {
	t.Parallel()
	const seconds = 2
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, seconds)
	events := c.Events(1)
	stop := c.StartLoad(0, 1, 2)
	r := c.Regions[0]
	out, err := c.RunCLI(1, "drain", "region/"+r.Name, "--reason", "rehearsal", "--wait")
	done := time.Now()
	if err != nil || !strings.Contains(out, "\ndraining: the TTL window closes at ") || !strings.HasSuffix(out, "\ndrained: cached answers have expired at every resolver that honours TTLs\nDNS caches have expired; traffic not measured\n") {
		t.Fatalf("meridian drain --wait: error %v, want it to report draining and end with drained:\n%s", err, out)
	}
	loads := stop()
	list := getJSON[api.ControlList](t, c, 2, "/controls")
	v := getJSON[api.Control](t, c, 2, "/controls/"+list.Items[0].Id)
	w := v.Window
	if w.State != api.WindowStateDrained || w.MaxTTL != seconds || len(w.Nodes) != 3 || w.CommittedAt.IsZero() || w.DecidedAt.IsZero() || w.ClosesAt.After(done.Add(time.Second)) {
		t.Fatalf("the window is %+v", w)
	}
	for i, a := range loads {
		at := slices.IndexFunc(w.Nodes, func(n api.NodeWindow) bool { return n.Node == c.Nodes[i].Name })
		n := w.Nodes[at]
		if last := a.LastSeen(r.Host()); last.Add(seconds * time.Second).After(n.ClosesAt) {
			t.Errorf("node %s answered with it at %v, and its window of %d s closed at %v", n.Node, last, seconds, n.ClosesAt)
		}
		if n.LastAnswerAt.IsZero() || n.LastAnswerAt.After(n.PublishedAt.Add(10*time.Millisecond)) {
			t.Errorf("node %s gave its last answer at %v and published at %v", n.Node, n.LastAnswerAt, n.PublishedAt)
		}
	}
	announced := map[string]bool{}
	for len(announced) < 2 {
		select {
		case e := <-events:
			if e.Type == "window" && e.Object == "control/"+v.Id {
				announced[strings.SplitN(e.Text, "; ", 2)[0]] = true
			}
		case <-time.After(20 * time.Second):
			t.Fatalf("two events about the window: not within 20s: they report %v", announced)
		}
	}

	body := fmt.Sprintf(`{"client":"91.10.3.77","endpoint":%q,"source":"nginx","at":%q}`, r.Host(), w.ClosesAt.Add(time.Second).Format(time.RFC3339Nano))
	c.Must(c.CallAPI(0, http.MethodPut, "/observations", "application/x-ndjson", []byte(body), nil))
	if out, err := c.RunCLI(2, "residual", v.Id); err != nil || !strings.Contains(out, "91.10.3.0/24") || !strings.Contains(out, "DE") {
		t.Errorf("meridian residual: error %v, want the client 91.10.3.0/24 in DE:\n%s", err, out)
	}

	// While a node is down, the window is incomplete and names it. It closes once the node is back.
	if out, err := c.RunCLI(0, "undrain", "region/"+r.Name); err != nil {
		t.Fatalf("meridian undrain: %v\n%s", err, out)
	}
	gone := (c.Leader() + 1) % 3
	asked := (gone + 1) % 3
	c.Nodes[gone].Kill()
	out, err = c.RunCLI(asked, "drain", "region/"+r.Name, "--reason", "rehearsal", "--no-wait", "-o", "json")
	c.Must(err)
	if !strings.Contains(out, `"incomplete"`) {
		t.Errorf("the drain without a node is %s", out)
	}
	list = getJSON[api.ControlList](t, c, asked, "/controls")
	id := list.Items[0].Id
	if v := getJSON[api.Control](t, c, asked, "/controls/"+id); v.Window.State != api.WindowStateIncomplete || !v.Window.ClosesAt.IsZero() {
		t.Errorf("the window is %+v", v.Window)
	}
	if out, err := c.RunCLI(asked, "get", "control", id); err != nil || !strings.Contains(out, "\nincomplete: "+c.Nodes[gone].Name+" cannot be reached\n") {
		t.Errorf("meridian get control: error %v, want the window incomplete because %s cannot be reached:\n%s",
			err, c.Nodes[gone].Name, out)
	}
	c.Start(gone)
	harness.Eventually(t, 60*time.Second, "the window closes when the node is back", func() error {
		var v api.Control
		if err := c.CallAPI(asked, http.MethodGet, "/controls/"+id, "", nil, &v); err != nil || v.Window.State != api.WindowStateDrained {
			return fmt.Errorf("%v: %+v", err, v.Window)
		}
		return nil
	})

	b := c.Regions[1]
	b.Fail(t)
	harness.Eventually(t, 60*time.Second, "a failover has a window on every node", func() error {
		var list api.DepartureList
		if err := c.CallAPI(asked, http.MethodGet, "/windows", "", nil, &list); err != nil {
			return err
		}

		for _, d := range list.Items {
			if d.Cause == "verdict" && d.Endpoint == "endpoint/web-"+b.Name+"/a" && len(d.Nodes) == 3 && d.MaxTTL == seconds && !d.DecidedAt.IsZero() {
				return nil
			}
		}
		return fmt.Errorf("there are %+v", list)
	})
}

// getJSON returns the decoded response to a GET request to node i.
func getJSON[T any](t *testing.T, c *harness.Cluster, i int, path string) (v T) {
	t.Helper()
	c.Must(c.CallAPI(i, http.MethodGet, path, "", nil, &v))
	return v
}
