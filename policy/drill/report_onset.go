package drill

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// maxOnsets limits the onsets that FailureNotes holds.
const maxOnsets = 50

// An onsetKey identifies the failure of an endpoint. The time of the decision is not enough, because a new leader
// decides about unrelated failures in one change.
type onsetKey struct {
	endpoint string
	decided  int64
}

// NoteOnsets records when the failures began that led to the verdicts and promotions after since. As lookup asks the
// vantages, it is called for only one endpoint of each decision in each report.
func (n *FailureNotes) NoteOnsets(d *policy.Departures, since time.Time, lookup func(endpoint string, decided int64) int64) {
	if n.onsets == nil {
		n.onsets = map[onsetKey]int64{}
	}

	reports, _ := incidents(d)
	for i, dep := range d.Items {
		if dep.Cause == policy.DeparturePromotion {
			reports = append(reports, incident{departures: d.Items[i : i+1], decided: nanos(dep.DecidedAt)})
		}
	}

	// A new leader sees all past failures too, and those must not use up the limit.
	slices.SortStableFunc(reports, func(a, b incident) int { return cmp.Compare(b.decided, a.decided) })

	for _, one := range reports {
		dated := map[int64]bool{}
		for _, dep := range one.departures {
			if _, ok := n.onsets[onsetKey{dep.Endpoint, nanos(dep.DecidedAt)}]; ok {
				dated[nanos(dep.DecidedAt)] = true
			}
		}

		for _, dep := range one.departures {
			if at := nanos(dep.DecidedAt); !dated[at] && dep.DecidedAt.After(since) && len(n.onsets) < maxOnsets {
				dated[at] = true
				n.onsets[onsetKey{dep.Endpoint, at}] = lookup(dep.Endpoint, at)
			}
		}
	}
}

// onset returns the time of the first failed probe that led to a decision about an endpoint, or 0 if it is unknown.
func (n *FailureNotes) onset(endpoint string, decided int64) int64 {
	return cmp.Or(n.onsets[onsetKey{endpoint, decided}], n.First[decided])
}
