package drill

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const notMeasured = "not measured"

// Outage is the time from a failover's first failed probe until its TTL window closed. A nil part was not measured.
type Outage struct {
	Total       *time.Duration
	Detection   *time.Duration // until the decision
	Publication *time.Duration // until the last node had published the decision
	Caches      *time.Duration // until cached answers had expired

	AtLeast   bool // Total is a lower bound: it lacks the detection time or a node's data
	Recovered bool // Total ends with the recovery of the targets, which came before the window closed
}

// OutageOf computes the outage from a failover report. If some clients had nowhere to go before the window closed, it
// has no total, and if that was so from the start, only the detection.
func OutageOf(v *policy.EvacuationReport) (o Outage) {
	at, end := v.At, v.At.Closed
	for _, n := range v.Nodes {
		end = max(end, n.Closes)
	}

	if at.Restored != 0 && at.Restored < end {
		end, o.Recovered = at.Restored, true
	}

	between := func(from, to int64) *time.Duration {
		if from == 0 || to == 0 {
			return nil
		}
		return new(time.Duration(max(0, to-from)))
	}

	published := min(at.Published, end)
	o.Total = between(cmp.Or(at.First, at.Decided), end)
	o.AtLeast = at.First == 0 || (len(v.Missing) > 0 && !o.Recovered)
	o.Detection = between(at.First, at.Decided)
	o.Publication = between(at.Decided, published)
	o.Caches = between(published, end)

	switch {
	case beforeOutage(v, end):
		return o
	case beforeOutage(v, published):
		return Outage{Detection: o.Detection, Publication: o.Publication, Caches: o.Caches}
	}
	return Outage{Detection: o.Detection}
}

// summaryRows returns the first rows of a failover report's summary, as label and value.
func (o Outage) summaryRows() [][2]string {
	text := func(d *time.Duration) string {
		if d == nil {
			return notMeasured
		}
		return d.Round(time.Millisecond).String()
	}

	total := text(o.Total)
	if o.Total != nil && o.AtLeast {
		total = "at least " + total
	}
	if o.Recovered {
		total = fmt.Sprintf("%s (until the targets recovered, which was before the window closed)", total)
	}

	return [][2]string{
		{"First failure to closed window", total}, {"Detection", text(o.Detection)}, {"Publication", text(o.Publication)}, {"Caches", text(o.Caches)},
	}
}

// gatherUnmeasured replaces the rows that have no data with one that names them.
func gatherUnmeasured(rows [][2]string) (list [][2]string) {
	var missing []string
	for _, row := range rows {
		if strings.HasPrefix(row[1], notMeasured) {
			missing = append(missing, strings.ToLower(row[0][:1])+row[0][1:])
		} else {
			list = append(list, row)
		}
	}

	if len(missing) > 0 {
		list = append(list, [2]string{"Not measured", strings.Join(missing, "; ")})
	}
	return list
}

// ResidualOf returns the traffic after a report's TTL window, or nil if that was not measured.
// Earlier releases stored a count of zero when no logs had been sent.
func ResidualOf(v *policy.EvacuationReport) *policy.EvacuationResidual {
	if r := v.Residual; r != nil && (r.Measured || r.Clients > 0) {
		return r
	}
	return nil
}
