package tail

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// maxLead is how many seconds a source's clock may run ahead of the node's. Its data is older than it seems by as much.
const maxLead = 10

// Row is what one source shows of the traffic at one drained endpoint. An endpoint without any source has one row
// without a Kind.
type Row struct {
	Endpoint string   `json:"endpoint"`
	Kind     string   `json:"kind,omitempty"`   // Requests or Load
	Target   string   `json:"target,omitempty"` // what the source reports on: a name of the endpoint, or its pool or region
	Log      string   `json:"log,omitempty"`    // the name of the log, if Kind is Requests
	Before   *float64 `json:"before,omitempty"` // the rate before the drain
	Rate     *float64 `json:"rate,omitempty"`   // nil unless the data is fresh
	Age      *int64   `json:"age,omitempty"`    // seconds since the end of the data; nil if there is none
	Complete bool     `json:"complete,omitempty"`
	Silent   bool     `json:"silent,omitempty"`  // the source has stopped reporting
	Problem  string   `json:"problem,omitempty"` // why the row is not complete

	Unverified string `json:"-"` // as in Proof; reports do not store it
}

// Source names the row's source for people.
func (r *Row) Source() string {
	switch {
	case r.Kind == Load:
		return "the load of " + r.Target
	case r.Kind == "":
		return "no source"
	case r.Log == "":
		return "the unnamed log"
	}
	return "the log " + r.Log
}

// curve returns a curve with the row's rates and no history.
func (r *Row) curve() *Curve { return &Curve{Source: r.Kind, Before: r.Before, Rate: r.Rate} }

// State returns Flowing if the row shows traffic at or above the limit, Gone if it proves that there is less, and
// Unknown otherwise.
func (r *Row) State(l Limit) string {
	switch {
	case r.Rate == nil:
		return Unknown
	case *r.Rate > l.Floor && r.curve().remaining() >= l.Share:
		return Flowing
	case r.Complete:
		return Gone
	}
	return Unknown
}

// Silent reports whether the source has stopped reporting at the time now.
func (s *Series) Silent(now int64) bool { return len(s.Samples) == 0 || s.Expires < now }

// unmeasured returns the row of an endpoint for which nothing has reported.
func unmeasured(endpoint string) Row {
	return Row{Endpoint: endpoint, Problem: "no fresh data for " + endpoint + ": no log or load has reported for it"}
}

// measureRows returns a row for each of the query's endpoints and each series that reports on it, the worst first. It
// returns nil if there is no such series.
func measureRows(q Query, all []Series, now int64) (rows []Row) {
	type key struct{ kind, target string }
	byTarget := map[key][]*Series{}
	for i := range all {
		k := key{kindOf(&all[i]), all[i].Name}
		byTarget[k] = append(byTarget[k], &all[i])
	}

	sources := make([][]*Series, len(q.Endpoints))
	starts := map[*Series]int64{} // when the last of the endpoints that a series covers was taken out
	for i, e := range q.Endpoints {
		for _, name := range e.Names {
			sources[i] = append(sources[i], byTarget[key{Requests, name}]...)
		}
		for _, name := range e.Loads {
			sources[i] = append(sources[i], byTarget[key{Load, name}]...)
		}
		for _, s := range sources[i] {
			starts[s] = max(starts[s], q.StartOf(e))
		}
	}

	measured := map[*Series]Row{} // a region's load has a row for each endpoint
	for i, e := range q.Endpoints {
		if len(sources[i]) == 0 {
			rows = append(rows, unmeasured(e.ID))
		}

		for _, s := range sources[i] {
			row, ok := measured[s]
			if !ok {
				row = measureRow(Query{Start: starts[s], End: q.End, ForReport: q.ForReport}, *s, now)
				measured[s] = row
			}

			row.Endpoint = e.ID
			if !row.Complete {
				row.Problem = fmt.Sprintf("no fresh data for %s: %s %s", e.ID, row.Source(), row.Problem)
			}
			rows = append(rows, row)
		}
	}

	if len(measured) == 0 {
		return nil
	}
	slices.SortFunc(rows, worstFirst)
	return rows
}

// worstFirst orders incomplete rows before complete ones, and those by the share of the traffic that remains. The start
// of a sorted list therefore decides whether all rows are below a share.
func worstFirst(a, b Row) int {
	rank := func(r *Row) int {
		if r.Complete {
			return 1
		}
		return 0
	}

	return cmp.Or(rank(&a)-rank(&b), cmp.Compare(b.curve().remaining(), a.curve().remaining()),
		cmp.Compare(a.Endpoint, b.Endpoint), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Target, b.Target), cmp.Compare(a.Log, b.Log))
}

// AddRows adds rows that bear on the same servers as the curve's own.
func (c *Curve) AddRows(rows []Row) {
	if len(rows) > 0 {
		c.Rows = slices.Concat(c.Rows, rows)
		slices.SortFunc(c.Rows, worstFirst)
		c.Problem = c.Rows[0].Problem
	}
}

// Hidden describes a row whose traffic the curve's total hides, or returns "". That is a row at SafeShare or above, while
// the total is below it or has less than half of the row's share.
func (c *Curve) Hidden() string {
	total := c.remaining()
	for i := range c.Rows {
		r := &c.Rows[i]
		if r.State(DefaultLimit) == Flowing && (total < SafeShare || 2*total < r.curve().remaining()) {
			return r.describe()
		}
	}
	return ""
}

// kindOf returns Requests or Load.
func kindOf(s *Series) string {
	if s.Load {
		return Load
	}
	return Requests
}

// measureRow measures one series. The row's Problem is a phrase whose subject is the source.
func measureRow(q Query, s Series, now int64) Row {
	row := Row{Kind: kindOf(&s), Target: s.Name, Log: s.Source}
	s = q.clip(s)
	if s.Source == Dropped {
		row.Silent = s.Silent(now)
		row.Problem = "stands for logs that a node had no room for; see meridian cluster check"
		return row
	}

	if len(s.Samples) == 0 {
		row.Silent = true
		row.Problem = "is silent"
		return row
	}

	age := now - s.End()
	row.Age = new(max(age, 0))
	rates := Series{Samples: spread(s.Samples)}
	g := group{&rates}
	row.Before = g.baseline(q.Start)

	switch {
	case s.Silent(now):
		row.Silent = true
		row.Problem = fmt.Sprintf("has been silent for %v", seconds(age))
		return row
	case !s.Load && age < -maxLead:
		row.Problem = fmt.Sprintf("comes from a clock that is %v ahead", seconds(-age))
		return row
	case s.End() <= q.Start+1:
		row.Problem = "has not reported since the drain began"
		return row
	}

	period := int64(1)
	if !s.Load {
		period = max(g.binWidth(q.Start, row.Before), minPeriod)
	}
	if rate, ok := g.mean(s.End()-period, s.End()); ok {
		row.Rate = &rate
	}

	// Counts may be newer than the last heartbeat. They can raise the rate, but only heartbeats prove that it is low.
	vouched := Series{Samples: slices.DeleteFunc(slices.Clone(s.Samples), func(one Sample) bool { return !one.Exact })}
	end := vouched.End()
	rate, known := vouched.mean(end-period, end)
	proof := q.proof(&s)

	switch {
	case now-end > s.Expires-s.End():
		row.Problem = "sends counts but no heartbeats, so requests may be missing"
	case known < period || end <= q.Start+1 || row.Rate == nil:
		row.Problem = fmt.Sprintf("does not cover the last %v yet", seconds(period))
	default:
		row.Rate = new(max(rate, *row.Rate))
		row.Problem = proof.shortfall(q.Start)
	}

	// The quiet period must end where the proof does. Its lines may have arrived at any time since.
	if row.Problem == "" && !proof.Waived {
		length := period + max(end-proof.Until, 0)
		rate, known = vouched.mean(end-length, end)
		row.Rate = new(max(rate, *row.Rate))
		if known < length {
			row.Problem = fmt.Sprintf("does not cover the last %v yet", seconds(length))
		}
	}

	row.Complete, row.Unverified = row.Problem == "", proof.Unverified
	return row
}

// seconds returns n seconds as a duration.
func seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
