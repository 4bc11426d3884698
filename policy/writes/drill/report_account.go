package drill

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// CodeOutage marks the report of a failure in which some clients had nowhere to go. It has no recovery time.
const CodeOutage = "outage"

// maxSummarySize limits a report's summary, in bytes. JSON can take six times as many.
const maxSummarySize = 6 << 10

// An Account says what a real failure did to clients.
type Account struct {
	Title     string
	Summary   []string
	Incidents []string
	Outages   []policy.DrillNote // when services went down
}

// AddTo returns the report of a failover with the account.
func (a Account) AddTo(v policy.EvacuationReport) policy.EvacuationReport {
	v.Incidents = a.Incidents
	size := 0
	for _, sentence := range a.Summary {
		size += len(sentence)
		if size > maxSummarySize {
			v.Cut = true
			break
		}
		v.Summary = append(v.Summary, sentence)
	}

	if v.Code == CodeOneView || v.Result == resultPromoted { // their own titles say more
		return shrinkReport(v)
	}

	v.Title = a.Title
	if len(a.Outages) > 0 {
		v.Code, v.Reached = cmp.Or(v.Code, CodeOutage), 0
		v.Problem = cmp.Or(v.Problem, a.Outages[0].Text+", and clients that have nowhere to go have no recovery time")
		v.Timeline = slices.Concat(v.Timeline, a.Outages)
		if !beforeOutage(&v, v.At.Published) { // failed endpoints were still served
			v.Timeline = slices.DeleteFunc(v.Timeline, func(n policy.DrillNote) bool { return n.Phase == "published" })
		}
		slices.SortStableFunc(v.Timeline, func(x, y policy.DrillNote) int { return cmp.Compare(x.At, y.At) })
	}
	return shrinkReport(v)
}

// hadOutage reports whether some clients had nowhere to go during a failover.
func hadOutage(v *policy.EvacuationReport) bool {
	return v.Code == CodeOutage || slices.ContainsFunc(v.Timeline, func(n policy.DrillNote) bool { return n.Phase == CodeOutage })
}

// beforeOutage reports whether a step of a failover was complete before any outage began. Verdicts on servers that fail
// together can be moments apart, which does not count.
func beforeOutage(v *policy.EvacuationReport, at int64) bool {
	const margin = int64(2 * time.Second)

	i := slices.IndexFunc(v.Timeline, func(n policy.DrillNote) bool { return n.Phase == CodeOutage })
	if i < 0 {
		return !hadOutage(v)
	}
	return at != 0 && at+margin < v.Timeline[i].At
}
