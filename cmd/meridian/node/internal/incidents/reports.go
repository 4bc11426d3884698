package incidents

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	// endWait is how long after a failover its report waits for the incident to end.
	endWait = 15 * time.Second
	// reportWithin is how long after an outage a new leader still looks for its report.
	reportWithin = 10 * time.Minute
)

// Explain adds to the report of a failover what its incidents did to clients. It returns false if the report should wait.
// now is on the state's clock.
func (r *Recorder) Explain(ctx context.Context, v *policy.EvacuationReport, now int64) (ready bool) {
	q := Query{Endpoints: v.Targets}
	q.Since, q.Until, q.Limit = clockTime(v.At.Decided), clockTime(cmp.Or(v.At.Restored, v.At.Ended)), maxNamed

	r.mu.Lock()
	lags := r.tracker.until.Before(q.Until)
	r.mu.Unlock()

	list := r.search(ctx, q).Items
	open := slices.ContainsFunc(list, func(one api.Incident) bool { return one.Ended.IsZero() })
	if (open || lags) && v.Result == "recovered" && now-v.At.Ended < int64(endWait) {
		return false
	}

	if len(list) > 0 {
		r.addIncidents(v, list, q.Since, q.Until)
	} else if v.Result == "recovered" && r.State().Feature >= feature.Incidents {
		unknown := drill.Account{Title: v.Title, Summary: []string{"No node recorded what this failure did to clients."}}
		*v = unknown.AddTo(*v)
	}
	return true
}

// addIncidents adds incidents to a report that covers the time between since and until.
func (r *Recorder) addIncidents(v *policy.EvacuationReport, list []api.Incident, since, until time.Time) {
	rank := func(one api.Incident) int { return slices.Index(severity, assess.State(one.State)) }
	slices.SortStableFunc(list, func(a, b api.Incident) int { return cmp.Compare(rank(b), rank(a)) })

	account := drill.Account{Title: list[0].Title}
	for _, one := range list {
		if r.State().Feature >= feature.Incidents {
			account.Incidents = append(account.Incidents, one.Id)
			account.Summary = append(account.Summary, one.Summary...)
		}

		for _, e := range one.Effects {
			if e.State == string(assess.StateDown) && !e.Began.After(until) && !e.Until.Before(since) {
				text := stateText(e.Services, assess.StateDown)
				if e.ServiceCount > len(e.Services) {
					text = fmt.Sprintf("%d services were down", e.ServiceCount)
				}
				account.Outages = append(account.Outages, policy.DrillNote{At: e.Began.UnixNano(), Phase: drill.CodeOutage, Text: text})
			}
		}
	}
	*v = account.AddTo(*v)
}

// outageEnd returns when a service was last down in the incident, or the zero time if none was, or one still is.
func (r *record) outageEnd() (end time.Time) {
	for i := range r.Effects {
		switch e := &r.Effects[i]; {
		case e.State != assess.StateDown:
		case e.active:
			return time.Time{}
		case e.Until.After(end):
			end = e.Until
		}
	}
	return end
}

// Unreported returns the report of an outage that no failover's report covers, or nil. If nothing else works, a failed
// endpoint stays in the answers, so there is no failover.
func (r *Recorder) Unreported(s *policy.State) *policy.EvacuationReport {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.tracker.until.IsZero() { // an outage from before the restart may still last
		return nil
	}

	oldest := r.now().Add(-reportWithin)
	for _, one := range r.tracker.records {
		end := one.outageEnd()
		if end.Before(oldest) || one.Alone || one.reported.Equal(end) {
			continue
		}
		if one.Open && one.Until.Sub(end) < endWait { // the other pools may be about to recover
			continue
		}

		incident := one.render(r.Node)
		v := &policy.EvacuationReport{Kind: "failover", Result: "recovered", Targets: incident.Targets}
		if len(v.Targets) == 0 {
			v.Targets = []string{"service/" + incident.Services[0]}
		}
		if isReported(s, end, v.Targets) {
			one.reported = end
			continue
		}

		for index := s.Index; v.ID == "" || s.Reports.Has(v.ID); index++ {
			v.ID = fmt.Sprint("f", index)
		}
		v.At.Restored, v.At.Ended = end.UnixNano(), end.UnixNano()
		r.addIncidents(v, []api.Incident{incident}, one.Began, one.Until)
		return v
	}
	return nil
}

// isReported reports whether the state has a report of an outage of the targets that reaches to its end. Another leader
// may have known the incident by another ID.
func isReported(s *policy.State, end time.Time, targets []string) bool {
	failed := map[string]bool{}
	for _, target := range targets {
		failed[poolOf(target)] = true
	}

	for _, v := range s.Reports.Refs {
		covers := v.Kind == "failover" && (v.Code != "" || v.WithoutPrimary > 0) && v.At.Ended >= end.Add(-endWait).UnixNano()
		if covers && slices.ContainsFunc(v.Targets, func(target string) bool { return failed[poolOf(target)] }) {
			return true
		}
	}
	return false
}
