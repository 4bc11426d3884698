package window

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

func TestShutdownReportsOnlyTrafficThatHasLeft(t *testing.T) {
	const start, now = 1_000_000, 1_000_200
	s := twoServers()
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/web/a", Action: policy.Drain, CreatedAt: start * int64(time.Second)})

	// log has requests before the drain, and again from the time busy.
	log := func(name string, busy, end int64) tail.Series {
		series := tail.Series{Name: "192.0.2.1", Source: name, Expires: end + 10}
		for at := int64(start - 100); at < end; at++ {
			one := tail.Sample{From: at, To: at + 1, Exact: true}
			if at < start || at >= busy {
				one.Total = 100
			}
			series.Samples = append(series.Samples, one)
		}
		return series
	}

	for name, tt := range map[string]struct {
		logs   []tail.Series
		closes time.Duration
		want   bool
	}{
		"gone":                  {logs: []tail.Series{log("a", now, now)}, want: true},
		"gone, and then silent": {logs: []tail.Series{log("a", now, now-100)}, want: true},
		"busy":                  {logs: []tail.Series{log("a", start, now)}},
		"busy, and then silent": {logs: []tail.Series{log("a", start, now-100)}},
		"back in another log":   {logs: []tail.Series{log("a", now, now-100), log("b", now-50, now)}},
		"silent all along":      {logs: []tail.Series{log("a", now, start-5)}},
		"an open window":        {logs: []tail.Series{log("a", now, now)}, closes: time.Second},
		"not measured":          {},
	} {
		report := policy.Shutdown{Controls: map[string]policy.ShutdownWindow{"c1": {Closes: tt.closes}}}
		markTrafficLeft(s, report.Controls, now, func(list []tail.Query) []*tail.Curve {
			return []*tail.Curve{tail.Measure(list[0], tt.logs, now)}
		})

		if w, _ := reportedWindow(s, &report, time.Now(), policy.WindowQuery{By: []string{"control/c1"}}); w.TrafficLeft != tt.want {
			t.Errorf("%s: TrafficLeft = %v, want %v", name, w.TrafficLeft, tt.want)
		}
	}
}
