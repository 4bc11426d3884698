package status

import (
	"cmp"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// primaryProblems returns a line for each database pool that has no primary, has several, or whose drained
// primary waits to be replaced.
func primaryProblems(s *policy.State) (list []problem) {
	for pool, primary := range s.Primaries.Refs {
		handover, _ := s.Handovers.Get(pool)
		hadPrimary := primary.Endpoint != "" || primary.Before != ""

		switch {
		case len(primary.Rivals) > 0:
			list = append(list, describeConflict(pool, primary))
		case primary.Lost != 0 && hadPrimary && handover.Phase != policy.HandoverSwitching:
			list = append(list, describeVacancy(pool, primary))
		}

		if handover.Problem != "" || handover.Phase == policy.HandoverWaiting {
			list = append(list, describeHandover(s, pool, handover))
		}
	}

	return list
}

// newPrimaryProblem returns the parts that all lines about a pool's primary share. since is a reading of the state's
// clock.
func newPrimaryProblem(pool string, since int64) problem {
	return problem{rank: rankSpare, StatusProblem: api.StatusProblem{
		Kind: "primary", Tone: toneDegraded, Target: "pool/" + pool, Since: clockTime(since), Command: "meridian get primaries", Manual: manualDatabases,
	}}
}

// describeConflict describes competing primaries. They are urgent once the alarm is raised, because a promotion also
// makes two for a moment.
func describeConflict(pool string, primary *policy.Primary) problem {
	p := newPrimaryProblem(pool, primary.Contested)
	p.Cause = primary.DescribeConflict()
	p.Manual = manualConflict

	p.Summary = "Pool " + pool + " has a disputed primary"
	if n := len(primary.Claims()); n > 1 {
		p.Summary = fmt.Sprintf("Pool %s has %d primaries", pool, n)
	}

	p.Next = "A promotion may be under way. To follow it"
	if primary.Alarmed {
		p.rank = rankErrors
		p.Tone = toneDown
		p.Next = primary.Advice() + ". To see the servers"
	}
	return p
}

// describeVacancy describes a pool without a primary. The services that this takes down have a line of their own.
func describeVacancy(pool string, primary *policy.Primary) problem {
	p := newPrimaryProblem(pool, primary.Lost)
	p.Tone = toneDown
	p.Summary = "Pool " + pool + " has no primary"
	p.Next = "Promote a replica, or repair the cluster manager. To follow it"

	p.Cause = "the last one is no longer in the pool"
	if primary.Endpoint != "" {
		p.Cause = "writes still go to " + primary.Endpoint + " until another server is promoted"
	}
	return p
}

// describeHandover describes a drained primary that no other server has replaced.
func describeHandover(s *policy.State, pool string, h policy.Handover) problem {
	p := newPrimaryProblem(pool, h.At)
	p.Summary = fmt.Sprintf("Writes to pool %s still go to its drained primary %s", pool, h.From)
	p.Cause = cmp.Or(wording.WithTokenNames(s, h.Problem), "no other server has been promoted")
	p.Next = "Switch the primary over by hand, or lift the drain. To follow it"
	p.Manual = manualHandover
	return p
}
