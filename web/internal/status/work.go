package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// runningWork lists the drills that have not ended, and then the controls, oldest first. more counts those beyond
// maxListed, and those whose machines are long gone. snap may be nil.
func runningWork(s *policy.State, snap *snapshot.Snapshot, now, wall time.Time) (list []api.StatusWork, more int) {
	list = []api.StatusWork{}
	for _, d := range s.Drills.Refs {
		if !d.Ended() && d.Real {
			list = append(list, failoverWork(s, d))
		} else if !d.Ended() {
			list = append(list, api.StatusWork{
				Kind: "drill", Id: d.ID, Summary: fmt.Sprintf("Drill %s (%s) %s", d.ID, d.Plan.Name, wording.DrillPhase(d.Phase)),
				Detail: "started by " + actorName(s, d.Actor), Since: clockTime(d.CreatedAt), Command: "meridian drill abort " + d.ID,
				Stall: strings.Join(drill.Stalls(d), ". "),
			})
		}
	}

	all := len(list) + s.Controls.Len()
	list = list[:min(len(list), maxListed)]

	var controls []*policy.Control
	for _, c := range s.Controls.Refs {
		if !s.MachineIsLongGone(c, now.UnixNano()) {
			controls = append(controls, c)
		}
	}
	slices.SortStableFunc(controls, func(a, b *policy.Control) int { return cmp.Compare(a.Since(), b.Since()) })

	labels, overlaps := NewLabeler(s, snap), shareOverlaps(s)
	for _, c := range controls[:min(len(controls), maxListed-len(list))] {
		list = append(list, api.StatusWork{
			Kind: string(c.Action), Id: c.ID, Target: c.Target, Summary: workSummary(labels, c, overlaps[c.ID]), Detail: controlDetail(s, c, now, wall),
			Since: clockTime(c.Since()), ExpiresAt: clockTime(c.ExpiresAt), Command: liftCommand(c),
		})
	}
	return list, all - len(list)
}

// shareOverlaps returns the overlaps of the controls if there are several shares. Finding them visits every endpoint.
func shareOverlaps(s *policy.State) map[string]policy.ControlOverlap {
	shares := 0
	for _, c := range s.Controls.Refs {
		if c.Action == policy.Share {
			shares++
		}
	}

	if shares < 2 {
		return nil
	}
	return s.ControlOverlaps()
}

// workSummary is like controlSummary, but says so if a share or a step does not have its effect.
func workSummary(l *Labeler, c *policy.Control, overlap policy.ControlOverlap) string {
	s := l.view.State
	if why, _ := Ineffective(l.view.Served, c); why != "" {
		return fmt.Sprintf("%s is meant to keep %d%% of its clients, but %s", targetName(wording.ServersOf(s), c.Target), c.KeptPercent(), why)
	}
	if c.Action != policy.Share || len(overlap.OverriddenBy) == 0 {
		return controlSummary(l, c)
	}

	for _, id := range overlap.OverriddenBy {
		if s.Controls.Ref(id).Target == c.Target {
			return fmt.Sprintf("%s has a share of %d%% without effect, because %s overrides it", targetName(wording.ServersOf(s), c.Target), c.KeptPercent(), id)
		}
	}
	return controlSummary(l, c) + ", except where overridden by " + strings.Join(overlap.OverriddenBy, ", ")
}

// controlSummary says what a control does to its target, and whether that is down, such as "us-east is drained".
func controlSummary(l *Labeler, c *policy.Control) string {
	s := l.view.State
	subject := targetName(wording.ServersOf(s), c.Target)
	if len(c.Also) > 0 {
		subject += " (with " + count(len(c.Also), "other target") + ")"
	}

	label := l.Control(c, s.CoveredEndpoints(c.Selection()))
	drained := drainedWord
	if label != nil {
		drained = label.Text
	}

	switch {
	case c.Phase == policy.Refused:
		return fmt.Sprintf("%s had a %s planned, which was refused", subject, c.Action)
	case !c.Active():
		return fmt.Sprintf("%s has a %s planned", subject, c.Action)
	case c.IsSimulated():
		return subject + " has a simulated outage"
	case label != nil && (c.Action == policy.ForceUp || c.Action == policy.ForceDown || c.KeptPercent() > 0):
		return subject + " is " + label.Text
	case c.Action == policy.ForceUp:
		return subject + " is forced up"
	case c.Action == policy.ForceDown:
		return subject + " is forced down"
	case c.Action == policy.Share && c.KeptPercent() == 100:
		return subject + " has a share of 100%, so it keeps all its clients"
	case c.KeptPercent() > 0:
		return fmt.Sprintf("%s is limited to %d%% of its clients", subject, c.KeptPercent())
	case c.AwaitsDestination:
		return subject + " is " + drained + ", but keeps the clients that have nowhere else to go"
	case c.Binding != nil && c.Binding.GoneAt != 0:
		return subject + " has left its pool, and stays drained if it returns"
	case c.Local():
		return subject + " is " + strings.Replace(drained, drainedWord, drainedWord+" on this node only", 1)
	}
	return subject + " is " + drained
}

// controlDetail says who made a control, when and why, and when it ends. now is by the cluster's clock, and wall by
// the node's, which dates its break-glass drains.
func controlDetail(s *policy.State, c *policy.Control, now, wall time.Time) string {
	if c.Local() {
		now = wall
	}

	age := roughly(now.Sub(clockTime(c.CreatedAt)))
	if c.Drill != "" { // the reason names the drill
		return fmt.Sprintf("%s; began %s ago", c.Reason, age)
	}

	text := fmt.Sprintf("set by %s %s ago", actorName(s, c.Actor), age)
	if c.Reason != "" {
		text = shownReason(c.Reason) + "; " + text
	}
	if starts := clockTime(c.StartsAt); starts.After(now) {
		text += ", starts in " + roughly(starts.Sub(now))
	}
	if c.ExpiresAt != 0 {
		return text + ", ends in " + roughly(clockTime(c.ExpiresAt).Sub(now))
	}
	return text + ", with no end"
}

// liftCommand returns the command that ends a control.
func liftCommand(c *policy.Control) string {
	switch {
	case c.Drill != "":
		return "meridian drill abort " + c.Drill
	case c.Local(), c.Action == policy.Drain && policy.IsEndpointID(c.Target):
		return "meridian undrain " + c.ID
	case c.Action == policy.Drain:
		return "meridian undrain " + wording.ShellQuote(strings.TrimPrefix(c.Target, "address/"))
	}
	return "meridian lift " + c.ID
}

// describeControl completes the line of a control that moves clients, or sends them to endpoints that fail.
func (v *survey) describeControl(f *finding, p *problem) {
	c := v.snap.State.Controls.Ref(f.Control)
	p.Control, p.Target = c.ID, c.Target
	p.Summary = controlSummary(v.labels, c) + "; " + f.outcome(false)
	p.Cause = controlDetail(v.snap.State, c, v.now, v.wall)
	p.Since = clockTime(c.Since())
	p.Command, p.Manual = liftCommand(c), manualDrain
	if region, ok := strings.CutPrefix(c.Target, "region/"); ok {
		p.Region = region
	}

	var byStatus [policy.Down + 1][]string
	for id, m := range f.Members {
		byStatus[m.Measured] = append(byStatus[m.Measured], id)
	}
	all := len(v.servers.Names(f.endpoints()...))
	down := len(v.servers.Names(byStatus[policy.Down]...))
	deadAddresses := snapshot.DeadAddresses(v.addressesOf(byStatus[policy.Up]))
	covered := v.snap.State.CoveredEndpoints(c.Selection())

	if down > 0 && !c.IsSimulated() {
		p.sample = slices.Min(byStatus[policy.Down])
	}

	switch {
	case c.Action == policy.ForceUp:
		p.Next = "Its probes fail. To follow them again"
	case c.Drill != "":
		p.Next = "The drill ends this by itself. To end it now"
		p.Manual = "/docs/traffic/drills#run-a-drill"
	case c.Reboot:
		p.Next = "This ends by itself once the server is back. To end it now"
		p.Manual = "/docs/traffic/sidecar#reboot-a-server"
	case down == all:
		p.Next = "It is down. After the repair"
	case down > 0:
		p.Next = fmt.Sprintf("%s %s down. After the repair", countOf(down, all, "server"), verb(down, "is", "are"))
	case deadAddresses != "":
		p.Next = "It is up, but " + deadAddresses + ". After the repair"
	case byStatus[policy.Unknown] != nil, v.labels.count(covered).unmeasured():
		p.Next = "If the work is done"
	default:
		p.Next = "It is healthy. If the work is done"
	}

	p.warnOfReturn(v.snap.State, c)
	if f.Effect != assess.ServesErrors {
		p.Tone = toneDrained
	}
	if label := v.labels.Control(c, covered); label != nil && label.Tone != toneDrained {
		p.Tone = label.Tone
	}
}

// controlProblems returns a line for each control that cannot end, or whose ramp is held or going back.
func controlProblems(s *policy.State) (list []problem) {
	for _, c := range s.Controls.Refs {
		if c.Problem != "" && c.Phase != policy.Refused && !c.AwaitsDestination { // those are findings
			list = append(list, problem{rank: rankWarning,
				Kind: string(assess.Controlled), Tone: toneDegraded, Control: c.ID, Target: c.Target,
				Summary: fmt.Sprintf("The %s is %s", wording.ControlName(s, c), cmp.Or(c.Phase, "held")), Cause: wording.WithTokenNames(s, c.Problem),
				Next: "Remove the cause, or end it", Command: liftCommand(c), Manual: manualDrain})
		}
	}
	return list
}

// oldDrainProblems returns a line for each drain that keeps out a healthy server which may not be the machine that the
// operator meant.
func oldDrainProblems(from Sources) (list []problem) {
	s := from.State
	for _, c := range s.Controls.Refs {
		if c.Binding == nil || !c.Binding.Assumed || !c.Active() || !c.Removes() {
			continue
		}

		for pool, e := range s.CoveredEndpoints(c.Selection()) {
			if s.HealthOfChecks(pool, e, nil).Status == policy.Down {
				continue
			}

			server := wording.ServersOf(s).Of(policy.EndpointID(pool.Name, e.Name)).Name
			list = append(list, problem{rank: rankWarning,
				Kind: string(assess.Controlled), Tone: toneDegraded, Control: c.ID, Target: c.Target, Since: clockTime(c.Since()),
				Summary: fmt.Sprintf("An old %s keeps %s out, although it may be a new machine", c.Action, server),
				Cause:   controlDetail(s, c, from.Clock, from.Now),
				Next:    "If it is new, or repaired", Command: liftCommand(c), Manual: "/docs/traffic/sidecar#drain-a-registered-server"})
			break
		}
	}
	return list
}
