package drills

import (
	"context"
	"fmt"
	"maps"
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

// maxReportTwins limits the endpoints that a report names for having an address of its targets.
const maxReportTwins = 20

// tail returns the traffic that a query selects, or nil if there is no data.
func (env *ClusterEnv) tail(ctx context.Context, q tail.Query) *tail.Curve {
	return env.Tails(ctx, []tail.Query{q})[0]
}

// awaitTraffic waits until the TTL window has closed and traffic is below the step's limit. Just before the step would
// time out, it gives up and returns what is in the way. ok is false if ctx ended first.
func (d *Runner) awaitTraffic(ctx context.Context, r *policy.Drill, step int) (problem string, ok bool) {
	st := &r.Steps[step]
	limit := tail.NewLimit(st.UntilBelow, st.Floor)
	for {
		s := d.State()
		endpoints, since := drill.OutNow(s, r)
		closes, lost, err := d.env.windowEnd(ctx, s, r, drill.LastChange(r, step), false)
		var facts tail.Facts
		switch {
		case err != nil:
			facts.Obstacles = []string{"the TTL window is " + err.Error()}
		case d.Clock() < closes.UnixNano():
			facts.Obstacles = []string{"the TTL window has not closed on every node"}
		default:
			facts = d.destinationFacts(endpoints)
		}
		if len(lost) > 0 {
			facts.Doubts = []string{"cannot reach " + strings.Join(lost, ", ") + " (" + tail.ConfirmAdvice(lost) + ")"}
		}

		twins := twinsOf(s, r.Plan.Targets(), endpoints)
		if len(twins.InUse) > 0 {
			facts.Obstacles = append(facts.Obstacles, twins.String())
		}

		q := s.TailQuery(endpoints, since, 0)
		verdict := tail.Judge(q, d.measure(ctx, s, q, twins), limit, facts)
		if ctx.Err() != nil || verdict.Left() {
			return "", ctx.Err() == nil
		}

		if st.Until-d.Clock() < int64(2*trafficInterval) {
			return fmt.Sprintf("timed out after %v: %s", time.Duration(st.Until-st.StartedAt), verdict.Text), true
		}

		pause(ctx, trafficInterval)
	}
}

// measure returns the traffic that q selects, with the rows of the drained twins' sources, or nil if there is no data.
func (d *Runner) measure(ctx context.Context, s *policy.State, q tail.Query, twins policy.Twins) *tail.Curve {
	c := d.env.tail(ctx, q)
	if c == nil || len(twins.Drained) == 0 {
		return c
	}

	others := s.TailQuery(slices.Collect(maps.Keys(twins.Drained)), q.Start*int64(time.Second), q.End*int64(time.Second))
	if more := d.env.tail(ctx, others); more != nil {
		c.AddRows(slices.DeleteFunc(more.Rows, func(r tail.Row) bool { return r.Kind == "" }))
	}
	return c
}

// twinsOf returns the twins of the endpoints that were taken out with some targets. A service has none, because it leaves
// the servers in use.
func twinsOf(s *policy.State, targets, endpoints []string) policy.Twins {
	if slices.ContainsFunc(targets, func(id string) bool { return strings.HasPrefix(id, "service/") }) {
		return policy.Twins{}
	}
	return s.TwinsOf(endpoints, s.EndpointsByHost())
}

// addTail adds to a report how the traffic at its endpoints left.
func (d *Runner) addTail(ctx context.Context, v policy.EvacuationReport, endpoints []string) policy.EvacuationReport {
	s := d.State()
	if s.Feature < feature.Tail || v.At.Decided == 0 || len(endpoints) == 0 {
		return v
	}

	twins := twinsOf(s, v.Targets, endpoints)
	c := d.measure(ctx, s, drill.ReportTailQuery(s, &v, endpoints), twins)
	switch {
	case c == nil:
	case s.Feature < feature.Evidence: // older nodes would drop the rows, and so store another report
		c.Rows = nil
	default:
		v.ServedThrough = twins.InUse[:min(len(twins.InUse), maxReportTwins)]
	}
	return drill.AddTail(v, c)
}
