package drills

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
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
func (d *Runner) awaitTraffic(ctx context.Context, r *policy.Drill, step int) (out change.SettleDrill, ok bool) {
	st := &r.Steps[step]
	for {
		t := d.judgeTraffic(ctx, r, step)
		out = change.SettleDrill{ID: r.ID, Step: step, Retries: st.Retries}
		switch {
		case ctx.Err() != nil:
			return out, false
		case t.Left():
			out.Checks, out.Nodes = drill.Unmeasured(t.unmeasured, t.lostNodes), t.lostNodes
			return out, true
		case st.Until-d.Clock() < int64(2*trafficInterval):
			out.Problem = fmt.Sprintf("timed out after %v: %s", time.Duration(st.Until-st.StartedAt), t.Text)
			return out, true
		}

		d.observeWait(r, step, t.awaited, t.flowingRate())
		timing.Sleep(ctx, trafficInterval)
	}
}

// A trafficVerdict says whether an untilBelow step is done.
type trafficVerdict struct {
	tail.Verdict
	awaited string // as in observeWait

	// The verdict leaves these out, because the run has given them up.
	unmeasured, lostNodes []string
}

// flowingRate returns the sum of the rates that are above the limit.
func (t *trafficVerdict) flowingRate() (sum float64) {
	for i := range t.Rows {
		if t.Rows[i].State(t.Limit) == tail.Flowing {
			sum += *t.Rows[i].Rate
		}
	}
	return sum
}

// judgeTraffic measures the traffic that an untilBelow step waits for.
func (d *Runner) judgeTraffic(ctx context.Context, r *policy.Drill, step int) (t trafficVerdict) {
	s, st := d.State(), &r.Steps[step]
	endpoints, since := drill.OutNow(s, r)
	loss := drill.LossOf(s, r)

	closes, unreachable, err := d.env.windowEnd(ctx, s, r, drill.LastChange(r, step), false)
	closed := err == nil && d.Clock() >= closes.UnixNano()
	var facts tail.Facts
	switch {
	case err != nil:
		facts.Obstacles = []string{"the TTL window is waiting for " + err.Error()}
		t.awaited = err.Error()
	case !closed:
		facts.Obstacles = []string{"the TTL window has not closed on every node"}
	default:
		facts = d.destinationFacts(endpoints)
	}

	t.lostNodes, unreachable = loss.Split(unreachable)
	if len(unreachable) > 0 {
		facts.Doubts = []string{"cannot reach " + strings.Join(unreachable, ", ") + " (" + tail.ConfirmAdvice(unreachable) + ")"}
	}

	q := s.TailQuery(endpoints, since, 0)
	q.LostNodes = loss.Nodes
	twins := twinsOf(s, r.Plan.Targets(), endpoints)
	curve := d.measure(ctx, s, q, twins)

	limit := tail.NewLimit(st.UntilBelow, st.Floor)
	q, curve, t.unmeasured = withoutSilent(q, curve, limit, downFor(s, loss, twins, d.Clock()))
	if len(t.unmeasured) > 0 { // it does not matter who else uses the address of a dead server
		twins = twinsOf(s, r.Plan.Targets(), slices.DeleteFunc(endpoints, func(id string) bool { return slices.Contains(t.unmeasured, id) }))
	}
	if len(twins.InUse) > 0 {
		facts.Obstacles = append(facts.Obstacles, twins.String())
	}

	t.Verdict = tail.Judge(q, curve, limit, facts)
	if closed {
		t.awaited = drill.AwaitedTraffic(st) + " (" + t.Text + ")"
	}
	return t
}

// downFor returns how long each endpoint that a run has given up has been down. A drained twin that is down counts too.
func downFor(s *policy.State, loss drill.Loss, twins policy.Twins, now int64) map[string]time.Duration {
	down := map[string]time.Duration{}
	for id, since := range loss.Endpoints {
		down[id] = time.Duration(now - since)
	}

	for id := range twins.Drained {
		for pool, e := range s.EndpointsNamed(id) {
			if h := s.Health(pool, e, nil); h.Status == policy.Down && len(loss.Endpoints) > 0 {
				down[id] = time.Duration(now - h.Since)
			}
		}
	}
	return down
}

// withoutSilent returns a query and its curve without the endpoints that are down and silent, and the sorted IDs of those.
// Such an endpoint has not been shown to be below the limit, and has reported no traffic above it since it went down.
func withoutSilent(q tail.Query, c *tail.Curve, limit tail.Limit, down map[string]time.Duration) (tail.Query, *tail.Curve, []string) {
	var rows []tail.Row
	silent, reports := map[string]bool{}, map[string]bool{}
	for _, row := range tail.Judge(q, c, limit, tail.Facts{}).Rows {
		length, isDown := down[row.Endpoint]
		state := row.State(limit)
		flows := state == tail.Flowing && row.Age != nil && time.Duration(*row.Age)*time.Second < length

		if isDown && state != tail.Gone && !flows {
			silent[row.Endpoint] = true
		} else {
			reports[row.Endpoint] = true
			rows = append(rows, row)
		}
	}
	if len(silent) == 0 {
		return q, c, nil
	}

	all := len(q.Endpoints)
	q.Endpoints = slices.DeleteFunc(slices.Clone(q.Endpoints), func(e tail.Endpoint) bool { return !reports[e.ID] })
	q.Skipped = all - len(q.Endpoints)
	return q, &tail.Curve{Rows: rows}, slices.Sorted(maps.Keys(silent))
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
	if slices.ContainsFunc(targets, func(id string) bool { return policy.TargetKind(id) == policy.TargetService }) {
		return policy.Twins{}
	}
	return s.TwinsOf(endpoints, s.EndpointsByHost())
}

// addTail adds to a report how the traffic at its endpoints left.
func (d *Runner) addTail(ctx context.Context, v policy.EvacuationReport, endpoints []string) policy.EvacuationReport {
	s := d.State()
	if v.At.Decided == 0 || len(endpoints) == 0 {
		return v
	}

	twins := twinsOf(s, v.Targets, endpoints)
	c := d.measure(ctx, s, drill.ReportTailQuery(s, &v, endpoints), twins)
	if c != nil {
		v.ServedThrough = twins.InUse[:min(len(twins.InUse), maxReportTwins)]
	}
	return drill.AddTail(v, c)
}
