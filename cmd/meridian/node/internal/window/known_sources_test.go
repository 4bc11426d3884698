package window

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
)

func TestLogsAreKnownUntilForgotten(t *testing.T) {
	const id = "endpoint/web/a"
	s := policy.NewState()
	s.Feature = feature.Evidence
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Endpoints: []policy.Endpoint{{Name: "a"}}}})
	report := []policy.Observation{{At: time.Unix(100, 0), Endpoint: id, Source: "x", Heartbeat: time.Second}, {At: time.Unix(100, 0), Endpoint: "192.0.2.99", Count: 1}}
	q := seriesQuery{Logs: map[string]bool{id: true}, Since: 5000}

	var r rateStore
	r.addObservations(report)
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

	r.addObservations(report)
	if again := r.follow(s); len(again) != 1 {
		t.Errorf("the log reported again, and it would remember %v", again)
	}
}
