package drill

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A course is the picture that leads a report: one bar for each stage, on a common scale.
type course struct {
	Stages []stage
	Target float64 // where the recovery target is, in percent; 0 if there is none
}

// A stage is a row of a course. Its bar runs from the previous event to its own.
type stage struct {
	Name, Time  string
	Kind        string  // "start", "failing", "cached", "out" or "target"
	Left, Width float64 // in percent
	Known, Cut  bool    // Cut is set if it ends beyond the scale

	at int64 // since the start
}

// courseOf lays out the course of a report, or returns nil if no clients were moved.
func courseOf(v *policy.EvacuationReport) *course {
	if !movedClients(v) || leftBefore(v) {
		return nil
	}

	list := stagesOf(v)
	scale := float64(v.RTO)
	for _, s := range list {
		if s.Kind != "out" {
			scale = max(scale, float64(s.at))
		}
	}

	// A long hold must not shrink the recovery to nothing.
	if last := float64(list[len(list)-1].at); scale == 0 || last <= 3*scale {
		scale = max(scale, last, 1)
	} else {
		scale *= 1.5
	}

	previous := 0.0
	for i := range list {
		if s := &list[i]; s.Known {
			end := 100 * float64(s.at) / scale
			s.Left, s.Cut = min(previous, end), end > 100
			s.Width = min(end, 100) - s.Left
			previous = max(previous, end)
		}
	}

	c := &course{Stages: list, Target: 100 * float64(v.RTO) / scale}
	if v.RTO > 0 {
		i := slices.IndexFunc(list, func(s stage) bool { return s.at > int64(v.RTO) })
		if i < 0 {
			i = len(list)
		}
		c.Stages = slices.Insert(list, i, stage{Name: "Recovery target", Time: v.RTO.String(), Kind: "target", Width: c.Target, Known: true})
	}
	return c
}

// stagesOf returns the events of a report in which clients were moved, without their places in the picture.
func stagesOf(v *policy.EvacuationReport) []stage {
	origin := cmp.Or(v.At.First, v.At.Decided)
	list := []stage{{Name: originName(v), Time: "0s", Kind: "start", Known: true}}
	add := func(name, kind string, at int64) {
		s := stage{Name: name, Kind: kind, Time: notMeasured}
		if at != 0 {
			s.at, s.Known = max(at-origin, 0), true
			s.Time = RecoveryText(units.Duration(s.at), v.RTO)
		}
		list = append(list, s)
	}

	if v.At.First != 0 {
		add("Noticed", "failing", v.At.Decided)
	}
	if !hadOutage(v) || beforeOutage(v, v.At.Published) {
		add("Answers changed", "failing", v.At.Published)
	}

	switch {
	case v.Drill != "" && v.Reached > 0:
		add("Cached answers expired (recovery)", "cached", v.At.Closed)
	case !hadOutage(v) || beforeOutage(v, v.At.Closed):
		add("Cached answers expired", "cached", v.At.Closed)
	}

	switch {
	case v.At.Restored == 0:
	case v.Kind == "failover":
		add("Servers recovered", "out", v.At.Restored)
	default:
		add("Restored", "out", v.At.Restored)
	}
	return list
}

// originName names the event from which a report's times count.
func originName(v *policy.EvacuationReport) string {
	switch {
	case v.Kind == "failover" && v.At.First != 0:
		return "First failed probe"
	case v.Kind == "failover":
		return "Noticed"
	case v.At.First != 0 || isSimulated(v.Steps):
		return "Simulated outage began"
	}
	return "Drain began"
}

// String draws the course with characters.
func (c *course) String() string {
	const width = 30
	column := func(percent float64) int { return min(int(math.Round(percent*width/100)), width) }
	fill := map[string]rune{"failing": '█', "cached": '▒', "out": '·', "target": '-'}

	var b strings.Builder
	for _, s := range c.Stages {
		line := []rune(strings.Repeat(" ", width+1))
		if r, ok := fill[s.Kind]; ok && s.Known {
			for i := column(s.Left); i < max(column(s.Left+s.Width), column(s.Left)+1); i++ {
				line[i] = r
			}
		}

		if c.Target > 0 {
			line[column(c.Target)] = '|'
		}
		if s.Cut {
			line[width] = '>'
		}
		b.WriteString(strings.TrimRight(fmt.Sprintf("%-33s %12s  %s", s.Name, s.Time, string(line)), " ") + "\n")
	}
	return b.String()
}
