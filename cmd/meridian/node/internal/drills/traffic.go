package drills

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/tail"
)

// trafficInterval is the time between measurements while a step waits for traffic to leave.
const trafficInterval = time.Second

// tail returns the traffic that a query selects, or nil if there is no data.
func (env *ClusterEnv) tail(ctx context.Context, q tail.Query) *tail.Curve {
	return env.Tails(ctx, []tail.Query{q})[0]
}

// awaitTraffic waits until the TTL window has closed and traffic is below the step's limit. Just before the step would
// time out, it gives up and returns what is in the way. ok is false if ctx ended first.
func (d *Runner) awaitTraffic(ctx context.Context, r *policy.Drill, step int) (problem string, ok bool) {
	st := &r.Steps[step]
	limit, _ := tail.ParseShare(st.UntilBelow) // the plan has been validated
	for {
		s := d.State()
		endpoints, since := drill.OutNow(s, r)
		closes, lost, err := d.env.windowEnd(ctx, s, r, lastChangeIndex(r, step), false)
		var facts tail.Facts
		if err != nil || time.Now().Before(closes) {
			facts.Obstacles = []string{"the TTL window has not closed on every node"}
		}
		if len(lost) > 0 {
			facts.Doubts = []string{"cannot reach " + strings.Join(lost, ", ")}
		}
		if twins := twinsOf(s, r, endpoints); len(twins.InUse) > 0 {
			facts.Obstacles = append(facts.Obstacles, twins.String())
		}

		q := s.TailQuery(endpoints, since, 0)
		verdict := tail.Judge(q, d.env.tail(ctx, q), tail.Limit{Share: limit}, facts)
		if ctx.Err() != nil || verdict.Left() {
			return "", ctx.Err() == nil
		}

		if st.Until-d.Clock() < int64(2*trafficInterval) {
			return fmt.Sprintf("timed out after %v: %s", time.Duration(st.Until-st.StartedAt), verdict.Text), true
		}

		select {
		case <-ctx.Done():
		case <-time.After(trafficInterval):
		}
	}
}

// twinsOf returns the twins of the endpoints that a run has taken out. A drill of a service has none, because it leaves
// the servers in use.
func twinsOf(s *policy.State, r *policy.Drill, endpoints []string) policy.Twins {
	if slices.ContainsFunc(r.Plan.Targets(), func(id string) bool { return strings.HasPrefix(id, "service/") }) {
		return policy.Twins{}
	}
	return s.TwinsOf(endpoints, s.EndpointsByName())
}

// addTail adds to a report how the traffic at its endpoints left.
func (d *Runner) addTail(ctx context.Context, v policy.EvacuationReport, endpoints []string) policy.EvacuationReport {
	s := d.State()
	if s.Feature < feature.Tail || v.At.Decided == 0 || len(endpoints) == 0 {
		return v
	}

	c := d.env.tail(ctx, drill.ReportTailQuery(s, &v, endpoints))
	if c != nil && s.Feature < feature.Evidence { // older nodes would drop them, and so store another report
		c.Rows = nil
	}
	return drill.AddTail(v, c)
}
