package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// Drains returns the drains of a real run that nobody has lifted.
func Drains(s *policy.State, r *policy.Drill) (list []policy.Control) {
	for i := range r.Steps {
		list = append(list, liveDrains(s, &r.Steps[i])...)
	}
	return list
}

// IsFailoverDrain reports whether a real run has created the control with an ID.
func IsFailoverDrain(s *policy.State, id string) bool { return FailoverOf(s, id) != nil }

// FailoverOf returns the real run that created the control with an ID, or nil.
func FailoverOf(s *policy.State, id string) *policy.Drill {
	for _, r := range s.Drills.Refs {
		if r.Real && slices.Contains(Controls(r), "control/"+id) {
			return r
		}
	}
	return nil
}

// NextActions says what an operator can do about a real run that has stalled, is paused or has ended.
func NextActions(s *policy.State, r *policy.Drill) (list []string) {
	list = slices.Concat(Stalls(r), databaseNotes(s, r))
	for i := range r.Steps {
		st := &r.Steps[i]
		if r.Phase == policy.DrillDone && st.State != policy.StepDone {
			list = append(list, undrainedText(s, st)...)
		}
		if st.Paused {
			list = append(list, choicesText(r, st)...)
		}
	}

	switch {
	case r.Phase == policy.DrillPaused:
		list = append(list, abortText(s, r))
	case r.Ended():
		list = append(list, returnText(s, r))
	}
	return list
}

// abortText says how to end a real run, and whether that leaves drains.
func abortText(s *policy.State, r *policy.Drill) string {
	if len(Drains(s, r)) == 0 {
		return "To end the run, which has no drain in force: meridian failover abort " + r.ID
	}
	return "To end the run and keep its drains: meridian failover abort " + r.ID
}

// databaseNotes says which switchovers of a run have failed and, once it has ended, which of its pools have no primary.
func databaseNotes(s *policy.State, r *policy.Drill) (list []string) {
	if len(Drains(s, r)) == 0 {
		return nil
	}

	for pool := range EvacuatedPrimaryPools(s, &r.Plan) {
		if h, _ := s.Handovers.Get(pool.Name); h.Problem != "" {
			list = append(list, fmt.Sprintf("The switchover of pool %s has failed: %s. It is not requested again, so promote a replica yourself.", pool.Name, h.Problem))
		} else if r.Ended() && s.Primaries.Ref(pool.Name).Lost != 0 {
			list = append(list, fmt.Sprintf("No new primary of pool %s has been seen yet; check with meridian get primaries.", pool.Name))
		}
	}
	return list
}

// choicesText lists the ways to go on from a paused step.
func choicesText(r *policy.Drill, st *policy.DrillStepRun) []string {
	args := r.ID + " --step " + st.Name
	list := append(mayHaveActedText(st), "To try again: meridian failover retry "+args)
	if st.Kind == policy.StepDrain {
		list = append(list, "To drain at once, even if no other server works: meridian failover retry "+args+" --force")
	}
	if st.Kind != policy.StepApproval && st.Kind != policy.StepPreflight {
		list = append(list, "To go on without it: meridian failover skip "+args)
	}
	return list
}

// mayHaveActedText returns the warning for the retry of a step, if it needs one.
func mayHaveActedText(st *policy.DrillStepRun) []string {
	if !st.MayHaveActed {
		return nil
	}
	return []string{fmt.Sprintf("An earlier call of step %s may have acted. A retry has a new Idempotency-Key, so the receiver may act twice.", st.Name)}
}

// undrainedText returns the warning for a step that has left targets without a drain, if it has.
func undrainedText(s *policy.State, st *policy.DrillStepRun) []string {
	targets := st.Drain
	for _, c := range s.Controls.Refs {
		if c.Action == policy.Drain && c.ExpiresAt == 0 && c.Phase == policy.InForce && !c.GivesWay() {
			targets = without(targets, c.Target)
		}
	}

	if len(targets) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Step %s has not fully drained %s, so clients can stay or return there until you run `%s`.", st.Name, Abridge(targets), drainCommands(targets, noWait))}
}

// returnText says how to return the clients of a real run.
func returnText(s *policy.State, r *policy.Drill) string {
	var commands []string
	for _, c := range Drains(s, r) {
		for _, arg := range undrainArguments(s, c.Target) {
			if command := "meridian undrain " + arg; !slices.Contains(commands, command) {
				commands = append(commands, command)
			}
		}
	}

	if len(commands) == 0 {
		return "No drain of this run is in force."
	}
	return "Its drains stay until you undrain. To return the clients, once the old site has current data: " + strings.Join(commands, "; ")
}

// undrainArguments returns what to undrain so that a target's clients return. That is the target itself, unless this would
// cancel a scheduled drain too.
func undrainArguments(s *policy.State, target string) (ids []string) {
	scheduled := false
	for id, c := range s.Controls.Refs {
		switch {
		case c.Target != target || c.Action != policy.Drain:
		case c.Active():
			ids = append(ids, id)
		default:
			scheduled = true
		}
	}

	if scheduled {
		return ids
	}
	return []string{wording.ShellQuote(target)}
}

// noWait keeps one of several drains from holding up the next. A break-glass drain never waits.
const noWait = " --no-wait"

// drainCommands returns the commands that drain some targets, each followed by flags.
func drainCommands(targets []string, flags string) string {
	if len(targets) == 0 {
		targets = []string{"TARGET"}
	}

	var list []string
	for _, target := range targets {
		list = append(list, "meridian drain "+wording.ShellQuote(target)+" --reason outage"+flags)
	}
	return strings.Join(list, "; ")
}

// LeaderlessAdvice says what to do instead of a real run while the cluster has no leader.
func LeaderlessAdvice(r *policy.Drill) string {
	if r.ID != "" {
		return fmt.Sprintf("Failover %s keeps its drains, but cannot go on without a leader. If none returns within a minute, "+
			"do its remaining steps by hand (meridian failover show %[1]s); see /docs/operate/failover#without-a-leader", r.ID)
	}

	// The previous release has a shorter default for --for.
	drains := drainCommands(r.Plan.Targets(), " --for 24h --break-glass --token-file /var/lib/meridian/breakglass.token")
	return "No plan can run without a leader. If none returns within a minute, run `" + drains +
		"` as root on every node that still answers, and then do the other steps by hand; see /docs/operate/failover#without-a-leader"
}
