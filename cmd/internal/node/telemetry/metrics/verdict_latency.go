package metrics

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
)

// verdictTimer measures the time from this node's first probe against a verdict until the node serves the new verdict.
type verdictTimer struct {
	latency *prometheus.HistogramVec

	mu      sync.Mutex
	served  *policy.VerdictTable // nil before the first snapshot
	streaks map[string]streak    // by check
}

// streak is an unbroken run of probes that contradict a verdict.
type streak struct {
	status policy.Status
	since  time.Time
}

func newVerdictTimer() *verdictTimer {
	v := &verdictTimer{streaks: map[string]streak{}}
	v.latency = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "meridian_verdict_latency_seconds",
		Help:    "The time from this node's first probe that shows a change of health until its answers reflect the change. For the status `up`, this includes the monitor's `holdDown`.",
		Buckets: []float64{.25, .5, 1, 1.5, 2, 3, 5, 7.5, 10, 15, 20, 30, 45, 60, 120, 300, 900},
	}, []string{"status"})
	v.latency.WithLabelValues(policy.Up.String())
	v.latency.WithLabelValues(policy.Down.String())
	return v
}

// ObserveProbe records one of the node's own probes when it ends, for the verdict latency metric.
func (c *Collector) ObserveProbe(check string, s policy.Sample, now time.Time) {
	v := c.verdicts

	v.mu.Lock()
	defer v.mu.Unlock()

	if v.served == nil {
		return
	}

	found := policy.Down
	if s.OK {
		found = policy.Up
	}

	verdict := v.served.Ref(check)
	switch {
	case s.Refused || (s.Blind && !s.OK), verdict == nil, verdict.Status == policy.Unknown, verdict.Status == found:
		delete(v.streaks, check)
	case v.streaks[check].status != found:
		v.streaks[check] = streak{found, now.Add(-time.Duration(s.Took))}
	}
}

// observeState records the latency of each streak whose verdict has changed in s, which the node served at the given
// time.
func (v *verdictTimer) observeState(s *policy.State, at time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()

	v.served = s.Verdicts
	for check, d := range v.streaks {
		switch verdict := v.served.Ref(check); {
		case verdict == nil:
			delete(v.streaks, check)
		case verdict.Status == d.status:
			v.latency.WithLabelValues(d.status.String()).Observe(max(0, at.Sub(d.since)).Seconds())
			delete(v.streaks, check)
		}
	}
}
