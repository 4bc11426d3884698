package drills

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// envWithMissingNode is an environment in which one node is unreachable until a given time.
type envWithMissingNode struct {
	Env
	until time.Time
}

func (w envWithMissingNode) Departures(context.Context) (d policy.Departures) {
	if time.Now().Before(w.until) {
		d.Missing = []string{"ns3"}
	}
	return d
}

func (w envWithMissingNode) LastPromotion() time.Time { return time.Time{} }

// A report is written only once, so it waits for a restarting node, but not forever.
func TestReportWaitsForNodes(t *testing.T) {
	for away, want := range map[time.Duration]time.Duration{0: 0, 5 * time.Second: 5 * time.Second, time.Hour: missingNodeWait} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			s := policy.NewState()
			s.Feature = feature.Drill
			s.Drills.Set("d1", policy.Drill{ID: "d1", Phase: policy.DrillDone, EndedAt: began.UnixNano(), Steps: []policy.DrillStepRun{
				{Drain: []string{"region/us"}, Kind: policy.StepDrain, State: policy.StepDone, StartedAt: began.UnixNano(), Controls: []string{"c1"}},
			}})
			ctx, stop := context.WithCancel(t.Context())
			written := time.Duration(-1)
			d := &leader.Term{
				State: func() *policy.State { return s }, Clock: func() int64 { return time.Now().UnixNano() }, Log: slog.New(slog.DiscardHandler),
				Propose: func(_ context.Context, c change.Change) (policy.Outcome, error) {
					if _, ok := c.Body.(change.PutReport); ok {
						written = time.Since(began)
						stop()
					}
					return policy.Outcome{}, nil
				},
			}

			NewRunner(d, envWithMissingNode{until: began.Add(away)}).Run(ctx)
			if written < want || written > want+time.Second {
				t.Errorf("with a node that is away for %v the report came after %v, not %v", away, written, want)
			}
		})
	}
}
