package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// rawRequest calls node i's API with extra headers, and returns the response and its body, whatever the status.
func rawRequest(c *harness.Cluster, i int, method, path, body string, headers map[string]string) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.Nodes[i].APIAddr+"/api/v1"+path, strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}

	req.Header.Set("Authorization", "Bearer "+harness.AdminToken)
	req.Header.Set("Content-Type", "application/json")
	for k, v := range headers {
		req.Header.Set(k, v)
	}

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()

	b, err := io.ReadAll(res.Body)
	return res, b, err
}

// idempotentWrite is a write that is retried with the same idempotency key until it is acknowledged.
type idempotentWrite struct {
	key, kind          string // idempotency key, and kind of change
	method, path, body string
	index              uint64
	replayed           bool
}

// newIdempotentWrites returns n writes of several kinds. Each leaves a unique trace in the state.
func newIdempotentWrites(run, n int) (list []*idempotentWrite) {
	for i := range n {
		w := &idempotentWrite{key: fmt.Sprintf("once-%d-%d", run, i)}
		switch i % 3 {
		case 0:
			w.kind = "zone.edit"
			w.method = http.MethodPut
			w.path = "/zones/example.com/rrsets/" + w.key + ".example.com/TXT"
			w.body = fmt.Sprintf(`{"ttl":60,"records":["\"%s\""]}`, w.key)
		case 1:
			w.kind = "object.put"
			w.method = http.MethodPut
			w.path = "/pools/" + w.key
			w.body = fmt.Sprintf(`{"name":%q,"endpoints":[{"name":"a","address":"10.%d.%d.%d"}]}`, w.key, run, i/250, i%250)
		default: // each application would create another control
			w.kind = "control.put"
			w.method = http.MethodPost
			w.path = "/controls"
			w.body = fmt.Sprintf(`{"target":"region/us-east","action":"drain","reason":%q,"expiresIn":"2h"}`, w.key)
		}
		list = append(list, w)
	}

	return list
}

// errRetry marks a write that must be sent again, because it failed or its outcome is unknown.
var errRetry = errors.New("not acknowledged")

// sendWrite sends w to node i once. If w was acknowledged before, the response must be a replay with the same index.
func sendWrite(c *harness.Cluster, i int, w *idempotentWrite) error {
	res, b, err := rawRequest(c, i, w.method, w.path, w.body, map[string]string{"Idempotency-Key": w.key})
	if err != nil {
		return fmt.Errorf("%w: %w", errRetry, err)
	}
	if res.StatusCode == http.StatusServiceUnavailable {
		return fmt.Errorf("%w: %s", errRetry, b)
	}

	var r struct {
		Index    uint64
		Replayed bool
	}
	if res.StatusCode/100 != 2 || json.Unmarshal(b, &r) != nil {
		return &harness.HTTPError{Status: res.StatusCode, Body: string(b)}
	}
	if w.index != 0 && (w.index != r.Index || !r.Replayed) {
		return fmt.Errorf("%s is of index %d, and again of %d (replayed: %v)", w.key, w.index, r.Index, r.Replayed)
	}

	w.index, w.replayed = r.Index, w.replayed || r.Replayed
	return nil
}

// acceptedChanges returns the entries of node i's audit log that are not refusals.
func acceptedChanges(c *harness.Cluster, i int) (entries []auditlog.Entry) {
	c.T.Helper()
	res, b, err := rawRequest(c, i, http.MethodGet, "/audit?refused=false", "", map[string]string{"Accept": "application/x-ndjson"})
	if err != nil || res.StatusCode != http.StatusOK {
		c.T.Fatalf("GET /audit: error %v, want status 200: %s", err, b)
	}

	for line := range bytes.Lines(b) {
		var record struct{ Entry auditlog.Entry }
		c.Must(json.Unmarshal(line, &record))
		entries = append(entries, record.Entry)
	}
	return entries
}

// auditedKinds returns the kinds of the accepted changes in node i's audit log after an index, by idempotency key.
func auditedKinds(c *harness.Cluster, i int, after uint64) map[string][]string {
	c.T.Helper()
	found := map[string][]string{}
	for _, e := range acceptedChanges(c, i) {
		if e.Index > after {
			key, _, _ := strings.Cut(e.Request, "#")
			found[key] = append(found[key], e.Kind)
		}
	}
	return found
}

// awaitSameState waits until all nodes hold the same state, and returns its index.
func awaitSameState(c *harness.Cluster) (index uint64) {
	c.T.Helper()
	harness.Eventually(c.T, 60*time.Second, "all nodes hold the same state", func() error {
		for i := range c.Nodes {
			var st struct {
				Leader  string
				Members []struct {
					Node, Hash string
					Reachable  bool
					Applied    uint64
				}
			}
			if err := c.CallAPI(i, http.MethodGet, "/cluster", "", nil, &st); err != nil {
				return err
			}
			if len(st.Members) != 3 || st.Leader == "" {
				return fmt.Errorf("node %d: %+v", i, st)
			}

			first := st.Members[0]
			for _, m := range st.Members {
				if m.Hash == "" || m.Hash != first.Hash || m.Applied != first.Applied || (i > 0 && m.Applied != index) {
					return fmt.Errorf("node %d: %+v", i, st)
				}
			}
			index = first.Applied
		}

		return nil
	})
	return index
}

// startWithAudit starts and configures the cluster, and waits until writes are audited.
func startWithAudit(c *harness.Cluster) {
	c.T.Helper()
	c.StartAndConfigure(harness.FastMonitor, 5)
	tries := 0
	harness.Eventually(c.T, 30*time.Second, "writes are audited", func() error {
		tries++
		if text, err := c.RunCLI(1, "token", "create", fmt.Sprintf("try-%d", tries), "--role", "viewer"); err != nil {
			return errors.New(text)
		}
		if len(auditedKinds(c, 1, 0)) == 0 {
			return errors.New("no entry yet")
		}
		return nil
	})
}

// TestE2EExactlyOnce sends many concurrent writes through all nodes while the leader is killed. Each acknowledged write must
// be in the state exactly once, and the state must hold nothing else.
func TestE2EExactlyOnce(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	startWithAudit(c)
	n, times := 100, 1
	if harness.E2ERuns() > 1 {
		n, times = 500, min(harness.E2ERuns(), 10)
	}

	for run := range times {
		before := awaitSameState(c)
		dead := c.Leader()
		writes := newIdempotentWrites(run, n)
		var acknowledged, again, lost atomic.Int64
		kill := make(chan struct{})
		var all sync.WaitGroup
		for i, w := range writes {
			all.Go(func() {
				lose := i%10 == 0 // pretend that the first response was lost
				deadline := time.Now().Add(90 * time.Second)
				for at := i % 3; ; at = (at + 1) % 3 {
					err := sendWrite(c, at, w)
					switch {
					case err == nil && lose:
						lose = false
						lost.Add(1)
					case err == nil:
						if acknowledged.Add(1) == int64(n/4) {
							close(kill)
						}
						return
					case !errors.Is(err, errRetry) || time.Now().After(deadline):
						t.Errorf("write %s: %v, want it acknowledged within 90s", w.key, err)
						return
					default:
						again.Add(1)
						time.Sleep(20 * time.Millisecond) // the client's retry interval
					}
				}
			})
		}

		done := make(chan struct{})
		go func() {
			all.Wait()
			close(done)
		}()

		select {
		case <-kill:
		case <-done: // all writers failed before the kill was due
		}

		c.Nodes[dead].Kill()
		<-done
		if t.Failed() {
			return
		}

		c.Start(dead)
		awaitSameState(c)
		replayed := 0
		for _, w := range writes {
			if w.replayed {
				replayed++
			}
		}

		if again.Load() == 0 || replayed < int(lost.Load()) {
			t.Errorf("the leader's death came too late: %d writes were sent again, %d answers were lost and %d are replays", again.Load(), lost.Load(), replayed)
		}

		t.Logf("run %d: %d writes, %d attempts that failed or whose outcome was unknown, %d answers lost, %d replays", run, n, again.Load(), lost.Load(), replayed)
		for i := range c.Nodes {
			assertAppliedOnce(c, i, before, run, writes)
		}
	}
}

// assertAppliedOnce checks that node i's audit log and objects contain each write once, and no others.
func assertAppliedOnce(c *harness.Cluster, i int, before uint64, run int, writes []*idempotentWrite) {
	t := c.T
	t.Helper()
	found := auditedKinds(c, i, before)
	sent := map[string]string{}
	for _, w := range writes {
		sent[w.key] = w.path
		if got := found[w.key]; !slices.Equal(got, []string{w.kind}) {
			t.Errorf("node %d: the audit has %v of %s, not one %s", i, got, w.key, w.kind)
		}
		delete(found, w.key)
	}

	for key, kinds := range found {
		if key != "" || slices.ContainsFunc(kinds, func(k string) bool { return k == "zone.edit" || k == "object.put" || k == "control.put" }) {
			t.Errorf("node %d: nobody sent %q: %v", i, key, kinds)
		}
	}

	var page struct{ Items []struct{ Index uint64 } }
	for _, w := range writes[:min(30, len(writes))] {
		c.Must(c.CallAPI(i, http.MethodGet, "/audit?refused=false&request="+w.key, "", nil, &page))
		if len(page.Items) != 1 || page.Items[0].Index != w.index {
			t.Errorf("node %d: %+v of %s, which was acknowledged as index %d", i, page.Items, w.key, w.index)
		}
	}

	// The objects hold what was written, and there are no others.
	prefix := fmt.Sprintf("once-%d-", run)
	have := map[string]string{}
	note := func(key, value string) {
		if !strings.HasPrefix(key, prefix) {
			return
		}
		if _, twice := have[key]; twice {
			t.Errorf("node %d: %s is there twice", i, key)
		}
		have[key] = value
	}

	after := ""
	for {
		var p struct {
			Items []struct {
				Name    string
				Records []string
			}
			Next string
		}

		c.Must(c.CallAPI(i, http.MethodGet, "/zones/example.com/rrsets?type=TXT&limit=1000&after="+after, "", nil, &p))
		for _, v := range p.Items {
			note(strings.TrimSuffix(v.Name, ".example.com."), strings.Join(v.Records, " "))
		}

		if after = p.Next; after == "" {
			break
		}
	}

	var pools struct {
		Items []struct {
			Name      string
			Endpoints []struct{ Address string }
		}
	}

	c.Must(c.CallAPI(i, http.MethodGet, "/pools", "", nil, &pools))
	for _, p := range pools.Items {
		note(p.Name, p.Endpoints[0].Address)
	}

	var controls struct {
		Items []struct{ Reason, Target string }
	}
	c.Must(c.CallAPI(i, http.MethodGet, "/controls", "", nil, &controls))
	for _, k := range controls.Items {
		note(k.Reason, k.Target)
	}

	for _, w := range writes {
		if v := have[w.key]; v == "" || !strings.Contains(w.body, strings.Trim(v, `"`)) {
			t.Errorf("node %d holds %q of %s, which wrote %s", i, v, w.key, w.body)
		}
		delete(have, w.key)
	}

	for key := range maps.Keys(have) {
		t.Errorf("node %d holds %s, which nobody wrote", i, key)
	}
}
