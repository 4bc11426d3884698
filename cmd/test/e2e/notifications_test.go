package e2e

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// notice is one notification in a webhook's body.
type notice struct {
	ID, Event, What, Key, Text string
	Firing, Resolves           bool
	Index                      uint64
}

// webhookReceiver receives signed webhooks and records their notices.
type webhookReceiver struct {
	url        string
	mu         sync.Mutex
	refusing   bool
	requests   int // accepted or not
	problems   []string
	notices    map[string]notice // by ID
	bodies     map[string]string // of messages, by ID
	duplicates int               // messages that arrived more than once
}

const hookSecret = "hook-secret-0123456789"

func startWebhookReceiver(t *testing.T) *webhookReceiver {
	h := &webhookReceiver{notices: map[string]notice{}, bodies: map[string]string{}}
	server := httptest.NewServer(http.HandlerFunc(h.handle))
	t.Cleanup(server.Close)
	t.Cleanup(func() {
		if t.Failed() {
			h.logNotices(t)
		}
	})

	h.url = server.URL + "/hook"
	return h
}

// logNotices logs the notices received so far, in the order of their changes.
func (h *webhookReceiver) logNotices(t *testing.T) {
	h.mu.Lock()
	defer h.mu.Unlock()

	byIndex := func(a, b notice) int { return cmp.Compare(a.Index, b.Index) }
	for _, v := range slices.SortedFunc(maps.Values(h.notices), byIndex) {
		t.Logf("%+v", v)
	}
}

// handle checks a message's signature and IDs, and records it.
func (h *webhookReceiver) handle(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)

	h.mu.Lock()
	defer h.mu.Unlock()

	h.requests++
	if h.refusing {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}

	var m struct {
		ID, Text string
		Notices  []notice
		More     int
	}

	signature := req.Header.Get("X-Meridian-Signature")
	stamp, _, _ := strings.Cut(strings.TrimPrefix(signature, "t="), ",")
	at, _ := strconv.ParseInt(stamp, 10, 64)
	switch {
	case err != nil || json.Unmarshal(body, &m) != nil || len(m.Notices) == 0:
		h.problems = append(h.problems, fmt.Sprintf("no message: %v, %s", err, body))
	case signature != notify.Sign(hookSecret, time.Unix(at, 0), body) || time.Since(time.Unix(at, 0)).Abs() > 5*time.Minute:
		h.problems = append(h.problems, fmt.Sprintf("signed with %q: %s", signature, body))
	case m.ID == "" || m.ID != req.Header.Get("X-Meridian-Id"):
		h.problems = append(h.problems, fmt.Sprintf("its ids are %q and %q", m.ID, req.Header.Get("X-Meridian-Id")))
	}

	if _, seen := h.bodies[m.ID]; seen {
		h.duplicates++
	}

	h.bodies[m.ID] = string(body)
	for _, v := range m.Notices {
		if was, seen := h.notices[v.ID]; seen && (was.Key != v.Key || was.What != v.What) {
			h.problems = append(h.problems, fmt.Sprintf("one id for two notices: %+v, %+v", was, v))
		}
		h.notices[v.ID] = v
	}
}

// setRefusing makes the receiver answer 503, or stop doing so, and resets its request count.
func (h *webhookReceiver) setRefusing(yes bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refusing, h.requests = yes, 0
}

// count returns the number of distinct notices with the given key and kind of change.
func (h *webhookReceiver) count(key, what string) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, v := range h.notices {
		if v.Key == key && v.What == what {
			n++
		}
	}
	return n
}

// TestE2ENotifications checks that a webhook learns of each failure and recovery of a backend, even if leaders die in
// between: at least once, and always under the same ID.
func TestE2ENotifications(t *testing.T) {
	t.Parallel()
	h := startWebhookReceiver(t)
	c := harness.NewCluster(t)
	// A failed region resets connections, so the timeout can be long. Probes that time out on a busy machine could make
	// an endpoint unreliable, which keeps its incident open for minutes.
	c.StartAndConfigure("interval: 1s, timeout: 1s, fall: 3, rise: 2", 5)
	harness.Eventually(t, 30*time.Second, "the secret is put", func() error {
		return c.CallAPI(0, http.MethodPut, "/secrets/hook", "application/json", fmt.Appendf(nil, `{"value":%q}`, hookSecret), nil)
	})
	harness.Eventually(t, 30*time.Second, "the receiver is put", func() error {
		return c.CallAPI(1, http.MethodPut, "/notifications/hook", "application/json", fmt.Appendf(nil, `{"name":"hook","webhook":{"url":%q,"secret":{"secret":"hook"}}}`, h.url), nil)
	})
	awaitNotices := func(key, what string, want int) {
		t.Helper()
		harness.Eventually(t, 60*time.Second, fmt.Sprintf("notified that %s is %s", key, what), func() error {
			if n := h.count(key, what); n != want {
				return fmt.Errorf("%d times", n)
			}
			return nil
		})
	}
	// Each region fails once, because a second failure would earn it a flap penalty.
	name := func(i int) string { return "endpoint/web-" + c.Regions[i].Name + "/a" }
	c.Regions[0].Fail(t)
	awaitNotices(name(0), "down", 1)
	awaitNotices("pool/web-"+c.Regions[0].Name, "down", 1)
	awaitNotices("region/"+c.Regions[0].Name, "down", 1)
	c.Regions[0].Heal(t)
	awaitNotices(name(0), "up", 1)
	awaitNotices("region/"+c.Regions[0].Name, "up", 1)

	// The leader dies. The webhook learns of the new leader and of later events.
	dead := c.Leader()
	c.Nodes[dead].Kill()
	awaitNotices("leader", "changed", 1)
	c.Regions[1].Fail(t)
	awaitNotices(name(1), "down", 1)
	awaitNotices("member/"+c.Nodes[dead].Name, "lost", 1)
	c.Start(dead)
	awaitNotices("member/"+c.Nodes[dead].Name, "back", 1)
	c.Regions[1].Heal(t)
	awaitNotices(name(1), "up", 1)
	harness.Eventually(t, 60*time.Second, "all is well", c.CheckHealthy)

	// The leader dies with undelivered notices, which the next leader must deliver.
	h.setRefusing(true)
	dead = c.Leader()
	c.Regions[2].Fail(t)
	harness.Eventually(t, 60*time.Second, "a message that is refused", func() error {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.requests == 0 {
			return errors.New("none was sent")
		}
		return nil
	})
	c.Nodes[dead].Kill()
	h.setRefusing(false)
	awaitNotices(name(2), "down", 1)
	c.Start(dead)
	c.Regions[2].Heal(t)
	awaitNotices(name(2), "up", 1)

	h.mu.Lock()
	defer h.mu.Unlock()
	for _, text := range h.problems {
		t.Errorf("the webhook got a faulty request: %s", text)
	}
	twice := map[string]int{}
	for _, v := range h.notices {
		if v.Event == "endpoint" || v.Event == "pool" || v.Event == "region" {
			twice[v.Key+" "+v.What]++
		}
	}
	for what, n := range twice {
		if n != 1 {
			t.Errorf("%s: sent with %d ids", what, n)
		}
	}
	t.Logf("%d messages with %d notices, %d came again", len(h.bodies), len(h.notices), h.duplicates)
	for _, p := range c.Nodes {
		if b, err := os.ReadFile(p.Log.Name()); err != nil || strings.Contains(string(b), hookSecret) {
			t.Errorf("the log of %s has the secret in it, %v", p.Name, err)
		}
	}
}
