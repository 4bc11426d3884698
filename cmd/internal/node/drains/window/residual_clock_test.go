package window

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// One server reports a log, which is dated by the wall clock, and the other a load, which is dated by the cluster's.
func TestTailsWithWrongClusterClock(t *testing.T) {
	for _, lag := range []time.Duration{0, 2 * time.Hour, -2 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			s := twoServers()
			s.Members.Set("m1", policy.Member{ID: "m1", Node: "ns1"})
			svc := &Residual{
				State: func() *policy.State { return s },
				Peers: &rpc.Client{Self: func() string { return "m1" }, Silence: func(string) time.Duration { return 0 }},
				Clock: timing.ClusterClock{WallAhead: func() time.Duration { return lag }},
			}

			serve := func(rate float64) {
				for range 90 {
					began := time.Now().Unix()
					time.Sleep(time.Second)

					svc.rates.update(seriesKey{name: "192.0.2.1", source: "log"}, func(log *storedSeries) {
						log.Samples = append(log.Samples, tail.Sample{From: began, To: began + 1, Total: rate, Exact: true})
						log.Expires = began + 10
					})
					s.Loads.Set("endpoint/web/b", feed.Load{Target: "endpoint/web/b", Value: rate, At: svc.Clock.Now(s), MaxAge: units.Duration(time.Minute)})
					svc.rates.addLoads(s)
				}
			}

			serve(100)
			q, _ := s.TailOf(policy.Control{Target: "pool/web", Action: policy.Drain, CreatedAt: svc.Clock.Now(s)})
			serve(0)

			v := tail.Judge(q, svc.Tails(t.Context(), []tail.Query{q})[0], tail.Limit{Share: 0.1}, tail.Facts{})
			if v.Result != tail.Safe {
				t.Errorf("with a lag of %v: got %s, want a safe verdict", lag, v.Text)
			}
		})
	}
}
