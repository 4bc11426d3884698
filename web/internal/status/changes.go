package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

const manualLostNames = "/docs/change/safety#names-that-stop-resolving"

// lossProblems returns a line for each large loss of names in the last hour that still lasts, newest first.
func lossProblems(from Sources) (list []problem) {
	for _, l := range from.State.NameLosses.All {
		if l.Restored || from.Clock.Sub(clockTime(l.At)) > policy.NameLossRetention {
			continue
		}

		p := api.StatusProblem{Kind: "names-lost", Tone: toneDegraded, Since: clockTime(l.At), Manual: manualLostNames}
		p.Summary, p.Command = wording.NameLoss(from.State, l)
		p.Next = "If that was not intended, restore the records from their source"
		if p.Command != "" {
			p.Next, p.Revision = "If that was not intended, undo it", l.Revision
		}
		list = append(list, problem{rank: rankWarning, StatusProblem: p})
	}

	slices.Reverse(list)
	return list
}

// keepNamesAdvice advises a safety rule with maxRemoved, if the cluster has zones and could have one.
func keepNamesAdvice(s *policy.State) []problem {
	if s.Feature < feature.KeepNames || s.Zones.Len() == 0 {
		return nil
	}
	for _, o := range s.SafetyRules.Refs {
		if o.Spec.MaxRemoved != 0 {
			return nil
		}
	}

	return []problem{{rank: rankAdvice,
		Kind: "set-up", Tone: toneUnknown, Summary: "No safety rule stops a mass deletion of names", Next: "Add one",
		Command: "echo 'safetyRules: [{name: keep-names, maxRemoved: 20%}]' | meridian apply -f -", Manual: "/docs/change/safety#refuse-large-deletions"}}
}

// addUndos advises to wait where a change to what has failed was just undone, and the probes have yet to show it.
func addUndos(problems []problem, s *policy.State, now time.Time) {
	suspects := assess.SuspectsIn(s)
	for i := range problems {
		p := &problems[i]
		if p.held || p.Since.IsZero() || (p.Kind != string(assess.Down) && !p.probed) {
			continue
		}

		pools := []string{policy.PoolOf(p.sample)}
		if p.sample == "" && len(p.Services) > 0 {
			pools = slices.Collect(s.PoolsOf(&s.Services.Ref(p.Services[0]).Spec))
		}
		if undo := suspects.FreshUndo(pools, p.Since, now); undo != 0 {
			p.Next = fmt.Sprintf("Wait; revision %d has just undone a change, and the servers are being probed again. To follow it", undo)
		}
	}
}

// addSuspects adds an undo after the ordinary remedy of each failure that began soon after a change to its objects.
func addSuspects(problems []problem, s *policy.State) {
	suspects := assess.SuspectsIn(s)
	for i := range problems {
		p := &problems[i]
		began := cmp.Or(p.began, p.Since)
		if began.IsZero() || p.Control != "" || p.held || p.rank == rankAdvice || p.Kind == "recovering" || p.Kind == "primary" {
			continue
		}

		target := p.Target
		if target == "" || policy.TargetKind(target) == policy.TargetAddress {
			target = p.sample
		}

		if found := suspects.Find(began, target, p.Services); found.Revision != 0 {
			if p.Command != "" {
				p.Next += ": " + p.Command
			}
			p.Revision = found.Revision
			p.Next += ". " + found.String() + ". If that is the cause, undo it"
			p.Command = fmt.Sprint("meridian undo ", found.Revision)
		}
	}
}
