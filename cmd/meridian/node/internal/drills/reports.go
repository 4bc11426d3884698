package drills

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/feature"
)

// Incidents knows what real failures did to clients.
type Incidents interface {
	// Explain adds the effect on clients to the report of a failover. It returns false if the report should wait.
	Explain(ctx context.Context, v *policy.EvacuationReport, now int64) bool
	// Unreported returns the report of an outage that has ended and has none, or nil.
	Unreported(s *policy.State) *policy.EvacuationReport
}

// reportDrill writes the report of a finished drill, unless it has one. A report is written only once, so it waits
// briefly for unreachable nodes, which may be restarting.
func (d *Runner) reportDrill(ctx context.Context, id string) {
	s := d.State()
	r, ok := s.Drills.Get(id)
	if !ok || r.Reported {
		return
	}
	if env, ok := d.env.(*ClusterEnv); ok {
		r.Checks = env.WithObserved(id, r.Checks)
	}

	v := drill.Report(&r)
	if v.At.Decided != 0 {
		departures := d.env.Departures(ctx)
		if len(departures.Missing) > 0 && d.Clock()-r.EndedAt < int64(missingNodeWait) {
			return
		}
		v = d.addResidualTraffic(ctx, drill.AddNodeReports(v, &r, departures), drill.Endpoints(s, &r.Plan))
		v = d.addTail(ctx, v, drill.Endpoints(s, &r.Plan))
	}

	v.WithoutPrimary = drill.WithoutPrimary(s, &r)
	d.TryCommit(ctx, change.PutReport{Report: v})
}

// ReportFailovers writes the reports of failovers that have ended. It queries the nodes only while there may be an
// unreported one, which includes the start of a term: a new leader does not know what the others removed without it.
func (d *Runner) ReportFailovers(ctx context.Context) {
	defer d.reportOutage(ctx)

	newest := d.env.LastFailover()
	s := d.State() // read second, so that it includes the decision behind newest
	if s.Feature < feature.Drill || (d.idle && !newest.After(d.reportedUpTo)) {
		return
	}

	all := d.env.Departures(ctx)
	d.collectFailureFacts(ctx, &all)
	d.noted.NoteUnreliable(s, d.Clock())
	due, pending := drill.Failovers(s, all, d.noted, d.Clock())

	promoted, open := drill.Promotions(s, all, d.Clock())
	for i := range promoted {
		d.noted.AddFirstFailure(&promoted[i])
	}

	due = append(due, promoted...)
	pending = pending || open || (len(all.Missing) > 0 && time.Since(d.began) < missingNodeWait)
	for _, v := range due {
		if len(all.Missing) > 0 && v.Result == "recovered" && d.Clock()-v.At.Ended < int64(missingNodeWait) {
			continue
		}
		if d.Incidents != nil && !d.Incidents.Explain(ctx, &v, d.Clock()) {
			continue
		}
		d.TryCommit(ctx, change.PutReport{Report: d.addTail(ctx, d.addResidualTraffic(ctx, v, v.Targets), v.Targets)})
	}

	d.idle = len(due) == 0 && !pending
	if d.idle {
		d.reportedUpTo, d.noted = newest, drill.FailureNotes{}
	}
}

// reportOutage writes the report of an outage that no failover's report covers. While one of those is still to come, it
// waits for up to outageWait.
func (d *Runner) reportOutage(ctx context.Context) {
	const outageWait = 2 * time.Minute

	s := d.State()
	if d.Incidents == nil || s.Feature < feature.Drill {
		return
	}
	if v := d.Incidents.Unreported(s); v != nil && (d.idle || d.Clock()-v.At.Ended > int64(outageWait)) {
		d.TryCommit(ctx, change.PutReport{Report: *v})
	}
}

// collectFailureFacts records facts that are available only while a failure lasts: when it began, and which safety
// rules took effect.
func (d *Runner) collectFailureFacts(ctx context.Context, all *policy.Departures) {
	if len(all.Items) == 0 {
		return
	}
	if d.noted.Local == nil {
		d.noted.Local = map[string]int64{}
	}

	d.noted.NoteOnsets(all, d.reportedUpTo, func(endpoint string, decided int64) int64 { return d.env.failureOnset(ctx, endpoint, decided) })

	for _, gone := range all.Items {
		if gone.Cause != policy.DepartureIsland {
			continue
		}

		key := drill.LocalKey(&gone)
		if _, known := d.noted.Local[key]; !known && gone.PublishedAt.After(d.reportedUpTo) && len(d.noted.Local) < maxNotedFailures {
			d.noted.Local[key] = d.env.failureOnset(ctx, gone.Endpoint, gone.PublishedAt.UnixNano())
		}
	}

	for _, text := range d.env.activeRules() {
		if len(d.noted.Rules) < maxNotedFailures && !slices.Contains(d.noted.Rules, text) {
			d.noted.Rules = append(d.noted.Rules, text)
		}
	}
}

// addResidualTraffic adds to a report the clients that still came after its TTL window had closed.
func (d *Runner) addResidualTraffic(ctx context.Context, v policy.EvacuationReport, endpoints []string) policy.EvacuationReport {
	if v.At.Closed == 0 || (v.At.Restored != 0 && v.At.Restored <= v.At.Closed) {
		return v
	}

	found := d.env.residual(ctx, endpoints, v.At.Closed, v.At.Restored)
	if len(found.Items) == 0 && (!found.Measured || d.State().Feature < feature.Failover) {
		return v
	}

	v = drill.AddResidualTraffic(v, found.Items)
	v.Residual.Measured = len(found.Items) == 0
	return v
}
