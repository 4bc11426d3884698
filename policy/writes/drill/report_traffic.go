package drill

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// OutNow returns the endpoints that a run's steps have taken out and not restored, and when the first of those steps
// began.
func OutNow(s *policy.State, r *policy.Drill) (endpoints []string, since int64) {
	var out policy.DrillPlan
	for i := range r.Steps {
		if st := &r.Steps[i]; len(st.Targets()) > 0 && len(st.Controls) > 0 && !st.Restored {
			out.Evacuate = slices.Concat(out.Evacuate, st.Targets())
			if since == 0 {
				since = st.StartedAt
			}
		}
	}
	return Endpoints(s, &out), since
}

// ReportTailQuery returns the query for the traffic at a report's endpoints, from the decision until they began to
// come back.
func ReportTailQuery(s *policy.State, v *policy.EvacuationReport, endpoints []string) tail.Query {
	q := s.TailQuery(endpoints, v.At.Decided, returnBegan(v))
	q.ForReport = true
	return q
}

// returnBegan returns when a report's targets began to come back, or 0 if they did not.
func returnBegan(v *policy.EvacuationReport) int64 {
	end := v.At.Restored
	for i := range v.Steps {
		if st := &v.Steps[i]; st.Kind == policy.StepRestore && st.StartedAt > v.At.Decided {
			end = min(end, st.StartedAt)
		}
	}
	return end
}

// AddTail returns v with the curve of the traffic at its targets, which may be nil.
func AddTail(v policy.EvacuationReport, c *tail.Curve) policy.EvacuationReport {
	v.Tail = c
	if c != nil && len(c.Rows) > maxReportRows {
		short := *c
		verdict, _ := TrafficVerdict(&v)
		short.Rows = verdict.Rows[:maxReportRows]
		v.Tail, v.Cut = &short, true
	}
	return shrinkReport(v)
}

// maxReportRows limits the rows of a stored curve. Those that stand in the way are kept, so the verdict is the same.
const maxReportRows = 20

// TrafficVerdict returns the verdict on a report's traffic at the end of the evacuation, by the limit of the last step
// that waited for it. ok is false if the report has no rows.
func TrafficVerdict(v *policy.EvacuationReport) (verdict tail.Verdict, ok bool) {
	if v.Tail == nil || len(v.Tail.Rows) == 0 {
		return verdict, false
	}

	facts := tail.Facts{Caveats: []string{"this was at the end of the evacuation"}}
	if len(v.Missing) > 0 {
		facts.Doubts = []string{strings.Join(v.Missing, ", ") + " did not confirm the removal"}
	}
	if len(v.ServedThrough) > 0 {
		facts.Obstacles = []string{policy.Twins{InUse: v.ServedThrough}.String()}
	}

	for _, c := range v.Checks {
		if c.Name == CheckDestinations || failed(c) {
			facts.Obstacles = append(facts.Obstacles, c.Text)
		}
		if c.Name == checkUnmeasured || c.Name == checkLostNodes {
			facts.Doubts = append(facts.Doubts, c.Text)
		}
	}
	return tail.Judge(tail.Query{}, v.Tail, policy.LimitOfSteps(v.Steps), facts), true
}

// trafficRows returns the summary rows about how the traffic left, and who still came afterwards.
func trafficRows(v *policy.EvacuationReport) (list [][2]string) {
	if v.Tail != nil {
		list = append(list, [2]string{"Traffic leaving", v.Tail.Reached()})
	}

	if r := ResidualOf(v); r != nil && len(r.Top) > 0 {
		var clients []string
		for _, one := range r.Top {
			clients = append(clients, fmt.Sprintf("%s %s to %s", one.Client, counted(one.Count, "time"), serverWords(one.To)))
		}
		list = append(list, [2]string{"Late clients", strings.Join(clients, "; ")})
	}
	return list
}

// tailLength returns the time that a curve's points span. It must have some.
func tailLength(c *tail.Curve) time.Duration {
	return time.Duration(c.Points[len(c.Points)-1].To) * time.Second
}

// tailChart is a curve in the SVG units of the report's template.
type tailChart struct {
	Path, Top string
	Length    time.Duration
}

// drawTail lays out a curve as a line with gaps where there is no data. It returns nil if there is nothing to draw.
func drawTail(c *tail.Curve) *tailChart {
	if c == nil || len(c.Points) < 2 {
		return nil
	}

	const left, width, bottom, height = 50, 740, 140, 130
	top, length := 1.0, tailLength(c)
	for _, p := range c.Points {
		top = max(top, p.Share)
	}

	var path strings.Builder
	for i, p := range c.Points {
		command := "L"
		if i == 0 || p.From > c.Points[i-1].To {
			command = "M"
		}
		fmt.Fprintf(&path, "%s%.1f %.1f", command, left+width*float64(p.To)/length.Seconds(), bottom-height*p.Share/top)
	}
	return &tailChart{Path: path.String(), Top: fmt.Sprintf("%.0f%%", 100*top), Length: length}
}
