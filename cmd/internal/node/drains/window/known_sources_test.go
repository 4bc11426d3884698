package window

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

func TestLogsAreKnownUntilForgotten(t *testing.T) {
	const id = "endpoint/web/a"
	s := policy.NewState()
	s.Feature = feature.Evidence
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Endpoints: []policy.Endpoint{{Name: "a"}}}})
	report := []policy.Observation{{At: time.Unix(100, 0), Endpoint: id, Source: "x", Heartbeat: time.Second}, {At: time.Unix(100, 0), Endpoint: "192.0.2.99", Count: 1}}
	q := seriesQuery{Logs: map[string]bool{id: true}, Since: 5000}

	var r rateStore
	r.addObservations(s, report)
	logs := r.follow(s)
	if len(logs) != 1 || len(r.find(q)) != 1 {
		t.Fatalf("it would remember %v, and finds %v", logs, r.find(q))
	}

	s.Sources.Set(logs[0].ID(), logs[0])
	if left := r.follow(s); len(left) != 0 {
		t.Errorf("it would remember %v again", left)
	}
	if restarted := withSilent(nil, s, q); len(restarted) != 1 || !restarted[0].Silent(0) {
		t.Errorf("after a restart, the series are %v", restarted)
	}

	s.Sources.Delete(logs[0].ID())
	if left := r.follow(s); len(left) != 0 || len(withSilent(r.find(q), s, q)) != 0 {
		t.Errorf("the log was forgotten, but it would remember %v, and finds %v", left, r.find(q))
	}

	r.addObservations(s, report)
	if again := r.follow(s); len(again) != 1 {
		t.Errorf("the log reported again, and it would remember %v", again)
	}
}

func TestFullStoreMakesTheVerdictUnknown(t *testing.T) {
	s := twoServers()
	var r rateStore
	idle := func(endpoint, source string) {
		r.addObservations(s, []policy.Observation{{At: time.Unix(160, 0), Endpoint: endpoint, Source: source, Heartbeat: 2 * time.Minute}})
	}

	q := s.TailQuery([]string{"endpoint/web/a"}, int64(100*time.Second), 0)
	idle("192.0.2.1", "first")
	for i := range maxSeries {
		r.addObservations(s, []policy.Observation{{At: time.Unix(100, 0), Endpoint: "192.0.2.99", Source: strconv.Itoa(i), Count: 1}})
	}
	if v := judge(s, q, tail.DefaultLimit, 160, &r); v.Result != tail.Safe || len(r.series) != maxSeries {
		t.Fatalf("with %d series: %s", len(r.series), v.Text)
	}

	idle("192.0.2.1", "second")
	if v := judge(s, q, tail.DefaultLimit, 160, &r); v.Result != tail.Unknown || !strings.Contains(v.Text, "no room") {
		t.Errorf("with a dropped log: %s: %s", v.Result, v.Text)
	}
	if logs := r.follow(s); !slices.Contains(logs, feed.Source{Target: "192.0.2.1", Log: tail.Dropped}) {
		t.Errorf("the cluster would remember only %v", logs)
	}
}
