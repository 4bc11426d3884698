package steer

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A resortLimit holds the members that a lastResort mode leaves out. The zero value leaves out none.
type resortLimit struct {
	cutoff int64        // for lastGood: those that went down before this time
	reach  policy.Reach // for responsive: those that probes get less far with
}

// excludes reports whether the limit leaves a member out.
func (l resortLimit) excludes(m *Member) bool { return m.downBefore(l.cutoff) || m.reach() < l.reach }

// reachOf returns how far probes get with an endpoint: the least among its checks that are down.
func reachOf(s *policy.State, h *policy.Health) policy.Reach {
	reach := policy.Responsive
	for _, check := range h.Down {
		v, _ := s.Verdicts.Get(check)
		reach = min(reach, v.Reach)
	}
	return reach
}

// reach returns how far clients would get with the member. One that is forced down counts as unreachable.
func (m *Member) reach() policy.Reach {
	switch {
	case m.Status != policy.Down:
		return policy.Responsive
	case m.Forced != "":
		return policy.Unreachable
	}
	return m.measuredReach
}

// mostResponsive returns the usual distribution of a branch among the members that probes get furthest with.
//
// The last resort of an inner branch counts as responsive if the user has asked for both. It does not for the default,
// under which servers that all fail alike keep their clients.
func (e *evaluation) mostResponsive(n *Node, k policy.AnswerKind) (shares []Share, need units.Duration) {
	trial := *e
	trial.trace = nil
	trial.skipsResorts = n.Resort == defaultResort
	for trial.limit.reach = policy.Responsive; trial.limit.reach > policy.Unreachable; trial.limit.reach-- {
		if shares, _ := trial.branchWithoutResort(n, k); len(shares) > 0 {
			break
		}
	}

	e.limit = trial.limit
	return e.branchWithoutResort(n, k)
}
