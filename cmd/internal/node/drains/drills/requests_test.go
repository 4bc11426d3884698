package drills

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// A stage is a leader with the real run d1, which has drained region us and is at one further step. Server a of that region
// is down, and b works. The node east is in the region too.
type stage struct {
	Env
	mu    sync.Mutex
	state *policy.State

	refusals    int // how many proposals fail before the others are applied
	calls       atomic.Int32
	unreachable []string
	rows        func() []tail.Row
}

func newStage(step policy.DrillStepRun) *stage {
	s := policy.NewState()
	s.Feature, s.Clock = feature.Latest, time.Now().UnixNano()
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Region: "us", Monitor: "m", Endpoints: []policy.Endpoint{
		{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}, {Name: "b", Address: netip.MustParseAddr("192.0.2.2")},
	}}})
	s.Verdicts.Set("web/a@m", policy.Verdict{Status: policy.Down, Since: s.Clock - int64(time.Minute)})
	s.Verdicts.Set("web/b@m", policy.Verdict{Status: policy.Up})
	s.Members.Set("east", policy.Member{Node: "east", Region: "us", Feature: feature.Latest})
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/web", Action: policy.Drain})

	out := policy.DrillStep{Name: "out", Drain: []string{"pool/web"}}
	step.Name, step.Group, step.State = "next", 1, policy.StepRunning
	step.StartedAt, step.Until = s.Clock, s.Clock+int64(15*time.Minute)
	s.Drills.Set("d1", policy.Drill{
		ID: "d1", Real: true, Plan: policy.DrillPlan{Steps: []policy.DrillStep{out}}, Phase: policy.DrillRunning, ExpiresAt: step.Until,
		Steps: []policy.DrillStepRun{
			{Kind: policy.StepPreflight, State: policy.StepDone},
			{DrillStep: out, Kind: policy.StepDrain, State: policy.StepDone, StartedAt: s.Clock, Controls: []string{"c1"}}, step,
		},
	})
	return &stage{state: s}
}

func (g *stage) current() *policy.State {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.state
}

func (g *stage) propose(_ context.Context, c change.Change) (policy.Outcome, error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.refusals > 0 {
		g.refusals--
		return policy.Outcome{}, errors.New("the disk is slow")
	}

	c.Clock = time.Now().UnixNano()
	next, out, err := change.Apply(g.state, g.state.Index+1, c)
	g.state = next
	return out, err
}

// lead advances the run for some time, and returns it.
func (g *stage) lead(t *testing.T, d time.Duration) *policy.Drill {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()

	term := &leader.Term{State: g.current, Clock: func() int64 { return time.Now().UnixNano() }, Propose: g.propose, Log: slog.New(slog.DiscardHandler)}
	runner := NewRunner(term, g)
	_ = timing.Every(ctx, drillTick, func() { runner.advance(ctx, "d1") })
	runner.tasks.Wait()
	return g.current().Drills.Ref("d1")
}

func (g *stage) served() *snapshot.Snapshot { return nil }

func (g *stage) windowEnd(context.Context, *policy.State, *policy.Drill, uint64, bool) (time.Time, []string, error) {
	return time.Unix(1, 0), g.unreachable, nil
}

func (g *stage) tail(context.Context, tail.Query) *tail.Curve { return &tail.Curve{Rows: g.rows()} }

func (g *stage) callStepWebhook(ctx context.Context, _ *policy.Drill, _ int, _ func(int, error)) (int, error) {
	g.calls.Add(1)
	timing.Sleep(ctx, 5*time.Minute)
	return 200, ctx.Err()
}

func TestLongCallIsMadeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newStage(policy.DrillStepRun{Kind: policy.StepWebhook})
		g.refusals = 2000 // more than the stalls that it tries to record, so its result fails to commit too
		if r := g.lead(t, 14*time.Minute); r.Phase != policy.DrillDone || g.calls.Load() != 1 {
			t.Errorf("the run is %s after %d calls, want done after 1", r.Phase, g.calls.Load())
		}
	})
}

// row returns what a log shows of a server, as of some seconds ago.
func row(server string, rate float64, age int64) tail.Row {
	return tail.Row{Endpoint: "endpoint/web/" + server, Kind: tail.Requests, Before: new(100.0), Rate: &rate, Age: &age, Complete: true}
}

func TestUntilBelowGivesUpOnlyWhatIsLost(t *testing.T) {
	silent := func(server string) tail.Row {
		return tail.Row{Endpoint: "endpoint/web/" + server, Kind: tail.Requests, Silent: true, Problem: server + " is silent"}
	}

	for name, c := range map[string]struct {
		rows        []tail.Row
		unreachable []string
		done        bool
		want        string
	}{
		"the dead server is silent":    {[]tail.Row{silent("a"), row("b", 0, 1)}, nil, true, "not measured at endpoint/web/a"},
		"it has no source":             {[]tail.Row{row("b", 0, 1)}, nil, true, "not measured at endpoint/web/a"},
		"it reported before it died":   {[]tail.Row{row("a", 50, 3600), row("b", 0, 1)}, nil, true, "not measured at endpoint/web/a"},
		"it is measured":               {[]tail.Row{row("a", 0, 1), row("b", 0, 1)}, nil, true, "is below 1%"},
		"the node of its site is lost": {[]tail.Row{row("a", 0, 1), row("b", 0, 1)}, []string{"east"}, true, "not measured for the clients of east"},
		"it still reports traffic":     {[]tail.Row{row("a", 50, 1), row("b", 0, 1)}, nil, false, "at endpoint/web/a"},
		"the working server is silent": {[]tail.Row{silent("a"), silent("b")}, nil, false, "b is silent"},
		"another node is lost":         {[]tail.Row{silent("a"), row("b", 0, 1)}, []string{"east", "west"}, false, "cannot reach west"},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newStage(policy.DrillStepRun{Kind: policy.StepUntilBelow, UntilBelow: "1%"})
			g.unreachable, g.rows = c.unreachable, func() []tail.Row { return c.rows }

			r := g.lead(t, 70*time.Second)
			said := strings.Join(drill.Stalls(r), " ")
			for _, n := range r.Timeline {
				said += " " + n.Text
			}

			if r.Ended() != c.done || !strings.Contains(said, c.want) {
				t.Errorf("%s: the run is %s and says %q, want %q", name, r.Phase, said, c.want)
			}
		})
	}
}

func TestFallingTrafficIsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		g := newStage(policy.DrillStepRun{Kind: policy.StepUntilBelow, UntilBelow: "1%"})
		g.rows = func() []tail.Row { // it falls for three minutes
			return []tail.Row{row("b", max(10, 100-time.Since(began).Seconds()/2), 1)}
		}

		if r := g.lead(t, 3*time.Minute); r.Seq != 0 {
			t.Errorf("a stall was recorded while traffic fell: %v", drill.Stalls(r))
		}
		if r := g.lead(t, 70*time.Second); len(drill.Stalls(r)) != 1 {
			t.Errorf("the stalls are %v once it stays, want one", drill.Stalls(r))
		}
		if r := g.lead(t, 5*time.Second); len(drill.Stalls(r)) != 1 {
			t.Errorf("the stalls are %v under a new leader, want one", drill.Stalls(r))
		}
	})
}
