package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// runningWork lists the drills that have not ended, and then the controls, oldest first.
func runningWork(s *policy.State, now time.Time) []api.StatusWork {
	list := []api.StatusWork{}
	for _, d := range s.Drills.Refs {
		if !d.Ended() {
			list = append(list, api.StatusWork{
				Kind: "drill", Id: d.ID, Summary: fmt.Sprintf("Drill %s (%s) %s", d.ID, d.Plan.Name, wording.DrillPhase(d.Phase)),
				Detail: "started by " + wording.Actor(s, d.Actor), Since: clockTime(d.CreatedAt), Command: "meridian drill abort " + d.ID,
			})
		}
	}

	drills := len(list)
	for _, c := range s.Controls.Refs {
		list = append(list, api.StatusWork{
			Kind: string(c.Action), Id: c.ID, Target: c.Target, Summary: controlSummary(c), Detail: controlDetail(s, c, now),
			Since: clockTime(c.Since()), ExpiresAt: clockTime(c.ExpiresAt), Command: liftCommand(c),
		})
	}

	slices.SortStableFunc(list[drills:], func(a, b api.StatusWork) int { return a.Since.Compare(b.Since) })
	return list
}

// controlSummary says what a control does to its target, such as "us-east is drained".
func controlSummary(c *policy.Control) string {
	subject, isRegion := strings.CutPrefix(c.Target, "region/")
	if !isRegion {
		kind, name, _ := strings.Cut(c.Target, "/")
		subject = strings.ToUpper(kind[:1]) + kind[1:] + " " + name
	}

	switch {
	case c.Phase == policy.Refused:
		return fmt.Sprintf("%s had a %s planned, which was refused", subject, c.Action)
	case !c.Active():
		return fmt.Sprintf("%s has a %s planned", subject, c.Action)
	case c.Action == policy.ForceUp:
		return subject + " is forced up"
	case c.Action == policy.ForceDown:
		return subject + " is forced down"
	case c.KeptPercent() > 0:
		return fmt.Sprintf("%s is limited to %d%% of its clients", subject, c.KeptPercent())
	case c.Local():
		return subject + " is drained on this node only"
	}
	return subject + " is drained"
}

// controlDetail says who made a control, when and why, and when it ends.
func controlDetail(s *policy.State, c *policy.Control, now time.Time) string {
	who := wording.Actor(s, c.Actor)
	if c.Drill != "" {
		who = "drill " + c.Drill
	}

	text := fmt.Sprintf("by %s %s ago", who, roughly(now.Sub(clockTime(c.CreatedAt))))
	if starts := clockTime(c.StartsAt); starts.After(now) {
		text += ", starts in " + roughly(starts.Sub(now))
	}
	if c.ExpiresAt != 0 {
		text += ", ends in " + roughly(clockTime(c.ExpiresAt).Sub(now))
	} else {
		text += ", with no end"
	}

	if c.Reason != "" {
		text += ": " + c.Reason
	}
	return text
}

// liftCommand returns the command that ends a control.
func liftCommand(c *policy.Control) string {
	switch {
	case c.Drill != "":
		return "meridian drill abort " + c.Drill
	case c.Local():
		return "meridian undrain " + c.ID
	case c.Action == policy.Drain:
		return "meridian undrain " + wording.ShellQuote(c.Target)
	}
	return "meridian lift " + c.ID
}

// describeControl completes the line of a control that moves clients, or sends them to endpoints that fail.
func (v *survey) describeControl(f *finding, p *problem) {
	c := v.snap.State.Controls.Ref(f.control)
	p.Control, p.Target = c.ID, c.Target
	p.Summary = controlSummary(c) + "; " + f.outcome(false)
	p.Cause = controlDetail(v.snap.State, c, v.now)
	p.Since = clockTime(c.Since())
	p.Command, p.Manual = liftCommand(c), manualDrain
	if region, ok := strings.CutPrefix(c.Target, "region/"); ok {
		p.Region = region
	}

	var byStatus [policy.Down + 1]int
	for _, m := range f.members {
		byStatus[m.Measured]++
	}

	switch {
	case c.Action == policy.ForceUp:
		p.Next = "Its probes fail. To follow them again"
	case c.Drill != "":
		p.Next = "The drill ends this by itself. To end it now"
	case byStatus[policy.Down] > 0:
		p.Next = fmt.Sprintf("%s %s down. After the repair", countOf(byStatus[policy.Down], len(f.members), "endpoint"), verb(byStatus[policy.Down], "is", "are"))
	case byStatus[policy.Unknown] > 0:
		p.Next = "If the work is done"
	default:
		p.Next = "Its endpoints are healthy. If the work is done"
	}

	if f.effect != servesErrors {
		p.Tone = toneDrained
	}
}

// controlProblems returns a line for each control that was refused, or whose ramp is held or going back.
func controlProblems(s *policy.State) (list []problem) {
	for _, c := range s.Controls.Refs {
		if c.Problem != "" {
			list = append(list, problem{rank: rankWarning, StatusProblem: api.StatusProblem{
				Kind: faultControl, Tone: toneDegraded, Control: c.ID, Target: c.Target,
				Summary: fmt.Sprintf("The %s of %s is %s", c.Action, c.Target, cmp.Or(c.Phase, "held")), Cause: wording.WithTokenNames(s, c.Problem),
				Next: "Remove the cause, or end it", Command: liftCommand(c), Manual: manualDrain,
			}})
		}
	}
	return list
}
