package split

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

func TestInquiryDelaysADrainByHalfASecond(t *testing.T) {
	const cut = "ns1>ns2 ns2>ns1 ns1>west ns2>east"
	for _, c := range []struct {
		name, broken string
		dead         string // the voter that does not reply
		alarms       int
		delay        time.Duration
	}{
		{"all is well", "", "", 0, 0},
		{"a voter has just died", "", "ns2", 0, 500 * time.Millisecond},
		{"a split", cut, "", 1, 0},
		{"a split, and a voter has just died", cut, "ns3", 1, 500 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newSites(t, failover)
			cluster.add("ns3", "north")
			cluster.alarms("") // a node misses only servers that it has reached
			cluster.alarms(c.broken)

			ask := func(_ context.Context, m policy.Member) *rpc.SiteView {
				if m.ID == c.dead {
					time.Sleep(rpc.SilentAfter)
					return nil
				}
				return cluster.watchers[m.ID].View()
			}

			var q Inquiry
			start := time.Now()
			for _, step := range []string{"preview", "write"} {
				if got := q.Alarms(t.Context(), cluster.state, "witness", ask); len(got) != c.alarms {
					t.Errorf("%s: the %s got %d alarms, want %d", c.name, step, len(got), c.alarms)
				}
			}
			if got := time.Since(start); got != c.delay {
				t.Errorf("%s: delay = %v, want %v", c.name, got, c.delay)
			}

			time.Sleep(2 * rpc.SilentAfter)
			cluster.alarms("")
			if got := q.Alarms(t.Context(), cluster.state, "witness", ask); len(got) > 0 {
				t.Errorf("%s: got %v after the repair, want no alarms", c.name, got)
			}
			time.Sleep(rpc.SilentAfter)
		})
	}
}
