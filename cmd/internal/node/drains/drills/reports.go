package drills

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// Incidents knows what real failures did to clients.
type Incidents interface {
	// Reports returns the reports of incidents that are due, and reports whether others will be.
	Reports(ctx context.Context) (due []policy.EvacuationReport, pending bool)
	// Explain adds to the report of a promotion the incident in which the old primary failed, if there is one.
	Explain(v policy.EvacuationReport) policy.EvacuationReport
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

		r, departures = drill.WithoutLostNodes(s, r, departures)
		v = drill.AddNodeReports(drill.Report(&r), &r, departures)
		v = d.addResidualTraffic(ctx, v, drill.EndpointsOutAt(s, &r, v.At.Closed))
		v = d.addTail(ctx, v, drill.Endpoints(s, &r.Plan))
	}

	v.WithoutPrimary = drill.WithoutPrimary(s, &r)
	if r.Real {
		v = drill.RealReport(s, &r, v)
	}

	d.TryCommit(ctx, change.PutReport{Report: v})
}

// ReportFailovers writes the reports of the failovers and promotions that are over.
func (d *Runner) ReportFailovers(ctx context.Context) {
	if d.Incidents != nil && d.State().Feature >= feature.Drill {
		d.reportPromotions(ctx)
		d.reportIncidents(ctx)
	}
}

// reportIncidents writes the reports of incidents, with the safety rules that took effect while they were awaited.
func (d *Runner) reportIncidents(ctx context.Context) {
	due, pending := d.Incidents.Reports(ctx)
	if len(due) == 0 && !pending {
		d.rules = nil
		return
	}

	for _, text := range d.env.activeRules() {
		if len(d.rules) < maxNoted && !slices.ContainsFunc(d.rules, func(c policy.DrillCheck) bool { return c.Text == text }) {
			d.rules = append(d.rules, policy.DrillCheck{Name: drill.CheckSafety, Result: policy.CheckWarn, Text: text})
		}
	}

	checks := d.rules
	if len(checks) == 0 {
		checks = []policy.DrillCheck{{Name: drill.CheckSafety, Result: policy.CheckOK, Text: "no safety rule was seen to intervene"}}
	}
	for _, v := range due {
		v.Checks = slices.Concat(checks, v.Checks)
		d.putFailover(ctx, v)
	}
}

// reportPromotions writes the reports of promotions, which need not stem from a failure. It queries the nodes only while
// there may be an unreported one, which includes the start of a term.
func (d *Runner) reportPromotions(ctx context.Context) {
	newest := d.env.LastPromotion()
	s := d.State() // read second, so that it includes the decision behind newest
	if d.idle && !newest.After(d.reportedUpTo) {
		return
	}

	all := d.env.Departures(ctx)
	for _, gone := range all.Items {
		key := promotion{gone.Endpoint, gone.DecidedAt.UnixNano()}
		_, known := d.onsets[key]
		if !known && gone.Cause == policy.DeparturePromotion && gone.DecidedAt.After(d.reportedUpTo) && len(d.onsets) < maxNoted {
			d.onsets[key], _ = d.env.FailureOnset(ctx, key.endpoint, key.decided)
		}
	}

	due, pending := drill.Promotions(s, all, d.Clock())
	for _, v := range due {
		drill.AddFirstFailure(&v, d.onsets[promotion{v.Targets[0], v.At.Decided}])
		d.putFailover(ctx, d.Incidents.Explain(v))
	}

	d.idle = len(due) == 0 && !pending && (len(all.Missing) == 0 || time.Since(d.began) >= missingNodeWait)
	if d.idle {
		d.reportedUpTo = newest
		clear(d.onsets)
	}
}

// A promotion is identified by the old primary and the time of the decision.
type promotion struct {
	endpoint string
	decided  int64
}

// putFailover stores the report of a failover, with the traffic of the endpoints that left the answers.
func (d *Runner) putFailover(ctx context.Context, v policy.EvacuationReport) {
	if len(v.Nodes) > 0 {
		v = d.addTail(ctx, d.addResidualTraffic(ctx, v, v.Targets), v.Targets)
	}
	d.TryCommit(ctx, change.PutReport{Report: v})
}

// addResidualTraffic adds to a report the clients that still came after its TTL window had closed.
func (d *Runner) addResidualTraffic(ctx context.Context, v policy.EvacuationReport, endpoints []string) policy.EvacuationReport {
	if v.At.Closed == 0 || (v.At.Restored != 0 && v.At.Restored <= v.At.Closed) {
		return v
	}

	found := d.env.residual(ctx, endpoints, v.At.Closed, v.At.Restored)
	if len(found.Items) == 0 && !found.Measured {
		return v
	}

	v = drill.AddResidualTraffic(v, found.Items)
	v.Residual.Measured = len(found.Items) == 0
	return v
}
