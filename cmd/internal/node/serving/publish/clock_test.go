package publish

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// A node that hears no more of a drill ends it by itself, on time however wrong the cluster's clock is.
func TestDrillEndsByTheClusterClock(t *testing.T) {
	for _, ahead := range []time.Duration{0, 2 * time.Hour, -2 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			clock := timing.ClusterClock{WallAhead: func() time.Duration { return ahead }}
			s := nodetest.State(1).Clone()
			s.Clock = clock.Now(s)

			expires := s.Clock + int64(time.Hour)
			s.Drills.Set("d1", policy.Drill{ID: "d1", ExpiresAt: expires})
			s.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/web/a", Action: policy.Drain, Source: policy.ByDrill, Drill: "d1", ExpiresAt: expires})

			p := newTestPublisher(t)
			p.UseClock(clock)
			p.SetState(s)
			defer p.start(t)()

			for _, step := range []struct {
				wait    time.Duration
				drained bool
			}{{time.Hour, true}, {time.Duration(policy.DrillGrace), false}} {
				time.Sleep(step.wait)
				synctest.Wait()
				if got := p.Snapshot().State.Controls.Has("c1"); got != step.drained {
					t.Errorf("wall clock %v ahead, after another %v: drained is %v, want %v", ahead, step.wait, got, step.drained)
				}
			}
		})
	}
}
