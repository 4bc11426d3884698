package incidents

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

const (
	// endWait is how long a report that is otherwise due waits for its incident to end, and for nodes that may be
	// restarting.
	endWait = 15 * second
	// reportWithin is how long after an incident's last verdict or recovery a leader still checks whether it needs a
	// report. The longest TTL is added to it, because a report waits for cached answers to expire.
	reportWithin = 120 * minute
)

// Reports returns the failover reports that are due, for the leader to store. pending reports whether an incident
// awaits a report that is not due yet.
//
// It first looks only at what this node knows, and asks the peers only if that finds something. After each look it
// rests as the recorder does, and until then returns only that reports may be pending.
func (r *Recorder) Reports(ctx context.Context) (due []policy.EvacuationReport, pending bool) {
	defer r.survive()

	if at := r.reportAt.Load(); at != nil && time.Now().Before(*at) {
		return nil, true
	}

	r.Yield(ctx)
	began := time.Now()
	due, pending = r.reports(&policy.Departures{})
	r.reportAt.Store(new(time.Now().Add(min(restFactor*time.Since(began), maxRest))))
	if pending || len(due) > 0 {
		r.copySegments(ctx, time.Second)
	}
	if len(due) == 0 {
		return nil, pending
	}
	return r.reports(new(r.Departures(ctx)))
}

// reports does the work of Reports from the archive as it is, and from the nodes' departures in d.
func (r *Recorder) reports(d *policy.Departures) (due []policy.EvacuationReport, pending bool) {
	s := r.State()
	st := r.archive.story()
	now := r.now()
	if !st.current.contains(now) { // this node has yet to observe as an up-to-date node
		return nil, true
	}

	nodes := []string{r.Node}
	for _, m := range r.otherNodes() {
		nodes = append(nodes, m.Node)
	}

	var edges []string
	for _, m := range find.Edges(s, "") {
		edges = append(edges, m.Node)
	}

	within := reportWithin
	for _, p := range st.recorded {
		within = max(within, reportWithin+int64(p.TTL)*second)
	}

	horizon := reportHorizon(s)
	taken := map[string]bool{}
	for i, in := range st.incidents {
		if st.reported[i].Load() {
			continue
		}

		if change := in.lastChange(); change == 0 || now-max(change, st.electedAfter(change)) > within {
			st.reported[i].Store(true)
			continue
		}

		a := &reporter{account: r.account(st, in), nodes: nodes, edges: edges}
		v, index, awaited := a.report(s, d)
		// A report this old may have been written and evicted since, and must not be written again.
		if v != nil && firstDue(v) <= horizon {
			v = nil
			awaited = false
		}
		if v == nil {
			pending = pending || awaited
			st.reported[i].Store(!awaited)
			continue
		}

		for ; v.ID == "" || s.Reports.Has(v.ID) || taken[v.ID]; index++ {
			v.ID = fmt.Sprint("f", index)
		}
		taken[v.ID] = true
		due = append(due, a.explain(*v))
	}

	return due, pending
}

// firstDue returns about when a report could first have been written. That is normally its end. However, the report of
// a failure that still lasts ends whenever it is written, so its time is capped.
func firstDue(v *policy.EvacuationReport) int64 {
	if v.Result == "ended" {
		return min(v.At.Ended, max(v.At.Closed, v.At.Published)+reportWithin)
	}
	return v.At.Ended
}

// reportHorizon returns the time up to which reports may have been evicted from the state, or 0 if the state has room
// for more.
func reportHorizon(s *policy.State) int64 {
	if s.Reports.Len() < policy.MaxReports {
		return 0
	}

	var ends []int64
	for _, v := range s.Reports.Refs {
		ends = append(ends, v.At.Ended)
	}
	slices.Sort(ends)
	return ends[len(ends)-drill.MinRoutineReports]
}

// lastChange returns when a period of the incident last began or ended. It ignores periods from release 0.5.0, because
// that release wrote their reports itself, and returns 0 if there are no others.
func (in *incident) lastChange() (last int64) {
	for _, p := range slices.Concat(in.failures, in.effects) {
		switch {
		case p.Incident != "":
		case p.To == forever:
			last = max(last, p.From)
		default:
			last = max(last, p.To)
		}
	}
	return last
}

// reportsIn returns the incident's reports in a state. The incident's ID is not enough to find them: a report may have
// an ID that the incident had when fewer periods were known, or none if an earlier release wrote it. So reports are also
// matched by their times, and must share a pool or service with the incident.
func (a *account) reportsIn(s *policy.State) (list []*policy.EvacuationReport) {
	ids := map[string]bool{a.id: true}
	places := map[string]bool{}
	verdicts := map[int64]bool{}
	for _, p := range slices.Concat(a.failures, a.effects) {
		ids[p.incidentID()] = true
		verdicts[p.Since] = true
		verdicts[p.From] = true
	}

	for _, f := range a.causes {
		places[poolOf(f.target)] = true
	}

	for _, service := range a.services(assess.StateDown) {
		places["service/"+service] = true
	}

	for _, v := range s.Reports.Refs {
		named := slices.ContainsFunc(v.Incidents, func(id string) bool { return ids[id] }) ||
			(v.At.Decided != 0 && verdicts[v.At.Decided])
		if at := cmp.Or(v.At.Decided, v.At.Ended); len(v.Incidents) == 0 {
			named = named || a.widened(skew).overlaps(span{at, at + 1})
		}

		inPlace := func(target string) bool { return places[poolOf(target)] }
		if v.Kind == "failover" && named && slices.ContainsFunc(v.Targets, inPlace) {
			list = append(list, v)
		}
	}
	return list
}

// Explain adds to the report of a promotion the title and summary of the incident in which the old primary failed. It
// returns the report unchanged if there is no such incident.
func (r *Recorder) Explain(v policy.EvacuationReport) (explained policy.EvacuationReport) {
	explained = v
	defer r.survive()

	failed := func(p *period) bool {
		return p.overlaps(span{v.At.Decided - skew, v.At.Ended}) && overlap(p.Targets, v.Targets)
	}

	st := r.archive.story()
	for _, in := range st.incidents {
		if at := slices.IndexFunc(in.failures, failed); at >= 0 {
			if v.At.First == 0 { // the leader saw no probe fail, as after a promotion that nodes followed without one
				drill.AddFirstFailure(&v, in.failures[at].First)
			}
			return (&reporter{account: r.account(st, in)}).explain(v)
		}
	}
	return explained
}
