package notify

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// fakePagerDuty validates requests by PagerDuty's Events API v2, and tracks the open incidents.
type fakePagerDuty struct {
	*httptest.Server
	mu    sync.Mutex
	open  []string
	begun int
	wrong []string
}

func newFakePagerDuty(t *testing.T) *fakePagerDuty {
	d := &fakePagerDuty{}
	d.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var e struct {
			RoutingKey  string `json:"routing_key"`
			EventAction string `json:"event_action"`
			DedupKey    string `json:"dedup_key"`
			Payload     *struct{ Summary, Source, Severity string }
		}

		err := json.NewDecoder(r.Body).Decode(&e)

		d.mu.Lock()
		defer d.mu.Unlock()

		at := slices.Index(d.open, e.DedupKey)
		switch {
		case err != nil || e.RoutingKey == "" || e.DedupKey == "" || utf8.RuneCountInString(e.DedupKey) > 255,
			e.EventAction == "trigger" && (e.Payload == nil || e.Payload.Summary == "" || utf8.RuneCountInString(e.Payload.Summary) > 1024 || e.Payload.Source == "" ||
				!slices.Contains([]string{"critical", "error", "warning", "info"}, e.Payload.Severity)),
			!slices.Contains([]string{"trigger", "acknowledge", "resolve"}, e.EventAction):
			d.wrong = append(d.wrong, fmt.Sprintf("%+v %v", e, err))
			w.WriteHeader(http.StatusBadRequest)
			return
		case e.EventAction == "trigger" && at < 0:
			d.open = append(d.open, e.DedupKey)
			d.begun++
		case e.EventAction == "resolve" && at >= 0:
			d.open = slices.Delete(d.open, at, at+1)
		}
		w.WriteHeader(http.StatusAccepted)
	}))
	t.Cleanup(d.Close)
	return d
}

func (d *fakePagerDuty) incidents() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.open)
}

// newPagerDutyCluster returns a fake PagerDuty, and a cluster that sends it endpoint events.
func newPagerDutyCluster(t *testing.T, endpoints int) (*fakePagerDuty, *testCluster) {
	d := newFakePagerDuty(t)
	w := newTestCluster(t, endpoints, notification.Receiver{Name: "duty", PagerDuty: &notification.PagerDutyReceiver{RoutingKey: secrets.Ref{Secret: "key"}, URL: d.URL},
		Route: &notification.Route{Events: []string{"endpoint"}}})
	w.secrets["key"] = "k3y"
	t.Cleanup(func() {
		for _, e := range d.wrong {
			t.Errorf("PagerDuty would refuse %s", e)
		}
	})
	return d, w
}

// checkIDs returns the IDs of the test cluster's checks, from index from up to but excluding to.
func checkIDs(from, to int) (list []string) {
	for i := from; i < to; i++ {
		list = append(list, fmt.Sprintf("us%d/e%d@web", i/200, i))
	}
	return list
}

func TestNewLeaderResolvesIncidents(t *testing.T) {
	d, w := newPagerDutyCluster(t, 60)
	stop := w.lead(w.addNotifier())
	w.setVerdicts(policy.Down, checkIDs(0, 50)...)
	eventually(t, "an incident begins", func() bool { return len(d.incidents()) == 1 })

	stop()
	w.setVerdicts(policy.Up, checkIDs(0, 50)...)
	w.leadWithoutWaiting(w.addNotifier()) // a notifier that saw none of the changes
	eventually(t, "it ends", func() bool { return len(d.incidents()) == 0 })
}

// TestLongNamesGetSeparateIncidents uses keys that differ only after the length limit.
func TestLongNamesGetSeparateIncidents(t *testing.T) {
	d, w := newPagerDutyCluster(t, 1)
	long := strings.Repeat(strings.Repeat("x", 62)+".", 3) + strings.Repeat("y", 50)
	n := w.addNotifier()
	r, _ := w.State().Receivers.Get("duty")
	post := func(resolves bool) {
		t.Helper()
		var list []notification.Notice
		for _, end := range []string{"a", "b"} {
			list = append(list, notification.Notice{Event: "service", Key: "service/" + long + end + ".example.com", Firing: !resolves, Resolves: resolves, Severity: notification.Critical,
				Text: strings.Repeat("é", 1024), Services: []string{long}, At: time.Unix(1, 0)})
		}
		if !n.deliver(t.Context(), &r.Spec, list, time.Time{}).accepted() {
			t.Fatal("not notified")
		}
	}

	post(false)
	if len(d.incidents()) != 2 {
		t.Errorf("after the triggers, the incidents %q are open, want 2", d.incidents())
	}

	post(true)
	if len(d.incidents()) != 0 {
		t.Errorf("after the resolutions, the incidents %q are open, want none", d.incidents())
	}
}
