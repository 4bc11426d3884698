package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/api"
)

// drillRun is one run of a drillCase.
type drillRun struct {
	c             *harness.Cluster
	testCase      *drillCase
	approverToken string // of the operator who approves
	hook          *drillHook
	region        *harness.Region // the region that the drill removes
	signal        string
	fill          *strings.Replacer // fills in the case's placeholders

	id         string
	dead, node int   // indexes of the killed leader, and of the node that is silenced or ignored
	survivors  []int // indexes of the surviving nodes
	run        api.Drill
	etag       string // changes after each step
}

// refresh reads the run from node i.
func (d *drillRun) refresh(i int) {
	d.c.T.Helper()
	res, b, err := rawRequest(d.c, i, http.MethodGet, "/drills/"+d.id, "", nil)
	if err != nil || res.StatusCode != http.StatusOK {
		d.c.T.Fatalf("the run %s at node %d: %v, %s", d.id, i, err, b)
	}
	var run api.Drill
	d.c.Must(json.Unmarshal(b, &run))
	d.run, d.etag = run, res.Header.Get("ETag")
}

// isRunning reports whether the named step is running.
func (d *drillRun) isRunning(step string) bool {
	return slices.ContainsFunc(d.run.Steps, func(st api.DrillStepRun) bool { return st.Name == step && st.State == "running" })
}

// hasRemovedRegion reports whether a step has drained the region or forced it down.
func (d *drillRun) hasRemovedRegion() bool {
	return slices.ContainsFunc(d.run.Steps, func(st api.DrillStepRun) bool {
		return (st.Kind == "drain" || st.Kind == "force-down") && len(st.Controls) > 0
	})
}

// stepsEnd returns when the last of the running timed steps ends, or the zero time.
func (d *drillRun) stepsEnd() (until time.Time) {
	for _, st := range d.run.Steps {
		if st.State == "running" && (st.Kind == "wait" || st.Kind == "window" || st.Kind == "lower-ttl") && st.Until.After(until) {
			until = st.Until
		}
	}
	return until
}

// post sends an action on the run to a surviving node, with a token and an idempotency key.
func (d *drillRun) post(action, bearer string) error {
	res, b, err := rawRequest(d.c, d.survivors[0], http.MethodPost, "/drills/"+d.id+"/"+action, "", map[string]string{"Authorization": "Bearer " + bearer, "Idempotency-Key": d.id + "-" + action})
	if err == nil && res.StatusCode/100 != 2 {
		err = &harness.HTTPError{Status: res.StatusCode, Body: string(b)}
		if res.StatusCode != http.StatusServiceUnavailable {
			d.c.T.Fatalf("POST /drills/%s/%s: %v, want success or 503", d.id, action, err)
		}
	}
	return err
}

// assertRegionOut checks that no surviving node answers with the region while the drill has removed it.
func (d *drillRun) assertRegionOut() {
	d.c.T.Helper()
	if !d.hasRemovedRegion() {
		d.c.T.Fatalf("nothing is out: %+v", d.run)
	}

	for _, i := range d.survivors {
		a, err := d.c.QueryWWW(i, d.region.ClientSubnet)
		d.refresh(i)
		if !d.hasRemovedRegion() {
			return // the drill has moved on
		}
		if err != nil || len(a) != 1 || a[0] == d.region.Host() {
			d.c.T.Errorf("node %d answers %v, %v while %s is out", i, a, err, d.region.Name)
		}
	}
}

// assertNodeSilent checks that the silenced node does not answer, and that the other survivor does.
func (d *drillRun) assertNodeSilent() {
	d.c.T.Helper()
	for _, i := range d.survivors {
		a, err := d.c.QueryWWW(i, d.region.ClientSubnet)
		d.refresh(d.survivors[0])
		if string(d.run.Phase) != "holding" {
			return
		}
		if (err != nil) != (i == d.node) {
			d.c.T.Errorf("node %d answers %v, %v while node %d is silenced", i, a, err, d.node)
		}
	}
}

// assertSilentAfterRestart checks that the silenced node stays silent after its restart, if the drill still holds.
func (d *drillRun) assertSilentAfterRestart() {
	d.c.T.Helper()
	harness.Eventually(d.c.T, 60*time.Second, "the killed node is back", func() error {
		_, err := d.c.Status(d.node)
		return err
	})
	a, err := d.c.QueryWWW(d.node, d.region.ClientSubnet)
	d.refresh(d.survivors[0])
	if string(d.run.Phase) != "holding" {
		d.c.T.Logf("the killed node came back too late to be silent")
	} else if err == nil {
		d.c.T.Errorf("the silenced node answers %v when it is back", a)
	}
}

// awaitEnd waits until a surviving node reports that the run is over.
func (d *drillRun) awaitEnd() {
	d.c.T.Helper()
	harness.Eventually(d.c.T, 90*time.Second, "the run is over", func() error {
		d.refresh(d.survivors[0])
		if !d.run.Over {
			return fmt.Errorf("it is %s: %+v", d.run.Phase, d.run.Timeline)
		}
		return nil
	})
}

// assertOutcome checks that all nodes have the same run and report, that each step happened once, and that no effect of
// the drill remains.
func (d *drillRun) assertOutcome() {
	c, t := d.c, d.c.T
	t.Helper()
	var bodies [2][]byte
	harness.Eventually(t, 60*time.Second, "all nodes have the report", func() error {
		for i := range c.Nodes {
			for n, path := range []string{"/drills/" + d.id, "/reports/" + d.id} {
				res, b, err := rawRequest(c, i, http.MethodGet, path, "", nil)
				switch {
				case err != nil:
					return err
				case res.StatusCode != http.StatusOK:
					return &harness.HTTPError{Status: res.StatusCode, Body: string(b)}
				case i > 0 && !bytes.Equal(b, bodies[n]):
					return fmt.Errorf("node %d says %s, node 0 %s", i, b, bodies[n])
				}
				bodies[n] = b
			}
		}

		return nil
	})

	var report api.Report
	c.Must(json.Unmarshal(bodies[0], &d.run))
	c.Must(json.Unmarshal(bodies[1], &report))
	d.assertReport(&report)
	d.assertControlsOnce()

	harness.Eventually(t, 60*time.Second, "every node answers as before", func() error {
		for i := range c.Nodes {
			for _, r := range c.Regions {
				if a, err := c.QueryWWW(i, r.ClientSubnet); err != nil || len(a) != 1 || a[0] != r.Host() {
					return fmt.Errorf("node %d answers %v, %v for %s", i, a, err, r.Name)
				}
			}
		}
		return nil
	})

	awaitSameState(c)
	harness.Eventually(t, 60*time.Second, "all nodes are there and hold all endpoints to be up", func() error {
		st, err := c.Status(d.survivors[0])
		for _, m := range st.Members {
			if !m.Reachable {
				return fmt.Errorf("%s is not reached", m.Node)
			}
		}
		return errors.Join(err, c.CheckHealthy())
	})
}

// assertReport checks the report's result, timeline, steps and times.
func (d *drillRun) assertReport(report *api.Report) {
	c, t := d.c, d.c.T
	t.Helper()
	want := d.testCase.result
	if want == "" {
		want = "done"
	}
	if string(d.run.Phase) != want || report.Result != want || report.Drill != d.id || report.Cut {
		t.Errorf("the run is %s (%s, %s) and its report says %s; want %s", d.run.Phase, d.run.Code, d.run.Problem, report.Result, want)
	}

	var list struct{ Items []api.Report }
	c.Must(c.CallAPI(d.survivors[0], http.MethodGet, "/reports", "", nil, &list))
	if n := len(slices.DeleteFunc(list.Items, func(r api.Report) bool { return r.Drill != d.id })); n != 1 {
		t.Errorf("%d reports of the run", n)
	}
	if !slices.Equal(report.Timeline, d.run.Timeline) || len(report.Timeline) < 4 {
		t.Errorf("the report's timeline is %+v, the run's %+v", report.Timeline, d.run.Timeline)
	}

	seen := map[string]bool{}
	for i, n := range report.Timeline {
		if seen[n.Phase+n.Text] || (i > 0 && n.At.Before(report.Timeline[i-1].At)) {
			t.Errorf("the timeline has %q twice, or out of order: %+v", n.Text, report.Timeline)
		}
		seen[n.Phase+n.Text] = true
	}

	if last := report.Timeline[len(report.Timeline)-1]; last.Phase != want || !strings.HasPrefix(last.Text, want) {
		t.Errorf("the timeline ends with %+v", last)
	}
	if text := d.fill.Replace(d.testCase.simulationNote); text != "" && !slices.ContainsFunc(report.Timeline, func(n api.DrillNote) bool { return n.Text == text }) {
		t.Errorf("the timeline does not have %q: %+v", text, report.Timeline)
	}

	for _, st := range report.Steps {
		if want == "done" && st.State != "done" {
			t.Errorf("the step %s is %s", st.Name, st.State)
		}
	}

	if d.testCase.removingControls > 0 && want != "expired" {
		var unknown []string
		for _, n := range report.Nodes {
			if !n.Reachable || n.PublishedAt.IsZero() {
				unknown = append(unknown, n.Node)
			}
		}

		switch a := report.At; {
		case len(report.Nodes) != 3 || len(unknown) > 1 || (len(unknown) == 1 && unknown[0] != d.c.Nodes[d.dead].Name):
			t.Errorf("only the killed node may lack a time of publication: %+v", report.Nodes)
		case len(unknown) == 1: // it died before it saved that time
			if a.Decided.IsZero() || !a.Published.IsZero() || !a.Closed.IsZero() || report.Achieved != "" {
				t.Errorf("without a record from %s, the report's times are %+v, achieved %q", unknown[0], a, report.Achieved)
			}
		case a.Decided.IsZero() || a.Published.IsZero() || a.Closed.IsZero() || (a.Restored.Before(a.Closed) && want == "done") || report.Achieved == "":
			t.Errorf("the report's times are %+v, achieved %q", a, report.Achieved)
		}
	}
	d.hook.assertRetriedWithSameKey(t, d.id)
}

// assertControlsOnce checks in the audit log that the run created and removed each expected control exactly once.
func (d *drillRun) assertControlsOnce() {
	c, t := d.c, d.c.T
	t.Helper()
	res, b, err := rawRequest(c, d.dead, http.MethodGet, "/audit?refused=false&object=control/", "", map[string]string{"Accept": "application/x-ndjson"})
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("GET /audit: error %v, want status 200: %s", err, b)
	}

	made, gone := map[string]int{}, map[string][]policy.Control{}
	for line := range bytes.Lines(b) {
		var l struct{ Entry auditlog.Entry }
		c.Must(json.Unmarshal(line, &l))
		for _, e := range l.Entry.Edits {
			if len(e.Before) == 0 {
				made[e.Object]++
				continue
			}
			var was policy.Control
			if e.After == "" && json.Unmarshal(e.Before, &was) == nil {
				gone[e.Object] = append(gone[e.Object], was)
			}
		}
	}

	near, force := 0, 0
	for id, n := range made {
		if len(gone[id]) != 1 || n != 1 {
			t.Errorf("%s was made %d times and taken away %d times: %+v", id, n, len(gone[id]), gone[id])
			continue
		}

		switch k := gone[id][0]; {
		case k.Drill != d.id:
		case k.Target != "region/"+d.region.Name:
			t.Errorf("the run controlled %s", k.Target)
		case k.Phase == policy.Imminent:
			near++
		default:
			force++
		}
	}

	if near != d.testCase.ttlControls || force != d.testCase.removingControls {
		t.Errorf("the run made %d controls that lower TTLs and %d that take the region out; want %d and %d", near, force, d.testCase.ttlControls, d.testCase.removingControls)
	}

	var left struct{ Items []struct{ ID, Drill string } }
	c.Must(c.CallAPI(d.dead, http.MethodGet, "/controls", "", nil, &left))
	if len(left.Items) > 0 {
		t.Errorf("controls are left: %+v", left.Items)
	}
}

// drillHook receives a drill's webhooks. The first call with each idempotency key hangs until its caller dies.
type drillHook struct {
	url  string
	mu   sync.Mutex
	keys map[string]int
}

func startDrillHook(t *testing.T) *drillHook {
	h := &drillHook{keys: map[string]int{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = io.Copy(io.Discard, req.Body) // so that the server notices when the caller disconnects

		h.mu.Lock()
		key := req.Header.Get("Idempotency-Key")
		h.keys[key]++
		first := h.keys[key] == 1
		h.mu.Unlock()

		if first {
			select {
			case <-req.Context().Done():
			case <-t.Context().Done():
			}
		}
	}))
	t.Cleanup(server.Close)

	h.url = server.URL
	return h
}

// callCount returns the number of calls with an idempotency key.
func (h *drillHook) callCount(key string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.keys[key]
}

// assertRetriedWithSameKey checks that a run's calls share one key, and that there are at least two: the one that hung,
// and the next leader's.
func (h *drillHook) assertRetriedWithSameKey(t *testing.T, id string) {
	t.Helper()
	h.mu.Lock()
	defer h.mu.Unlock()
	for key, n := range h.keys {
		if run, step, _ := strings.Cut(key, "/"); (run == id && step != "call") || !strings.HasPrefix(run, "d") || n < 2 {
			t.Errorf("%d calls with the key %q", n, key)
		}
	}
}
