package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// awaitPromotion is the next step while a database's primary may be changing.
const awaitPromotion = "A promotion may be under way. To follow it"

// addToConflicts names a service in the conflicts of its pools.
func (v *survey) addToConflicts(svc *snapshot.Service) {
	if len(v.conflicts) == 0 {
		return
	}

	var found []string // both sides of a service may use the same pool
	for _, p := range svc.Pools() {
		if services := v.conflicts[p.Name]; services != nil && !slices.Contains(found, p.Name) {
			services.add(svc.ID)
			found = append(found, p.Name)
		}
	}
}

// primaryProblems returns a line for each database pool that has no primary, has several, or whose drained primary waits
// to be replaced.
func (v *survey) primaryProblems() (list []problem) {
	s := v.snap.State
	for pool := range s.Primaries.Refs {
		primary := new(v.snap.Primary(pool))
		handover, _ := s.Handovers.Get(pool)
		lost := primary.Lost != 0 && (primary.Endpoint != "" || primary.Before != "")
		writers := v.stranded[pool]
		isOutage := writers.count > 0 && v.outages[writers.first[0]] != nil

		switch {
		case len(primary.Rivals) > 0:
			list = append(list, v.describeConflict(pool, primary, writers))
		case isOutage: // serviceProblems has a line for it
		case lost && (handover.Phase != policy.HandoverSwitching || v.isDead(pool, handover.From)):
			list = append(list, v.describeVacancy(pool, primary, writers))
		case handover.Problem != "" || handover.Phase == policy.HandoverWaiting:
			if sent := v.assessment.Writers(pool); !sent.Moved(handover) {
				list = append(list, v.describeHandover(pool, handover, sent))
			}
		}
	}

	return list
}

// isDead reports whether a database server is down and tells no role, unlike one that a switchover has demoted.
func (v *survey) isDead(pool, name string) bool {
	s := v.snap.State
	for spec, e := range s.EndpointsNamed(policy.EndpointID(pool, name)) {
		st := s.ReplicationStatusOf(spec, e)
		return s.Health(spec, e, nil).Status == policy.Down && (st == nil || st.Role == "")
	}
	return false
}

// newPrimaryProblem returns the parts that all lines about a pool's primary share. since is a reading of the state's
// clock.
func newPrimaryProblem(pool string, since int64) problem {
	return problem{rank: rankSpare,
		Kind: "primary", Tone: toneDegraded, Target: "pool/" + pool, Since: clockTime(since), Command: "meridian get primaries", Manual: assess.NoPrimary.Kind().Manual}
}

// describeConflict describes competing primaries. writers holds the services that have no primary meanwhile.
func (v *survey) describeConflict(pool string, primary *policy.Primary, writers nameList) problem {
	p := newPrimaryProblem(pool, primary.Contested)
	p.Manual = manualConflict

	var claims []string
	for _, name := range primary.Claims() {
		claims = append(claims, name+v.addressOf(pool, name))
	}

	p.Summary = "Pool " + pool + " has a disputed primary"
	if len(claims) > 1 {
		p.Summary = fmt.Sprintf("Pool %s has %d primaries", pool, len(claims))
	}

	sent := v.assessment.Writers(pool)
	p.Cause = fmt.Sprintf("%s %s to be the primary; %s", strings.Join(claims, " and "), verb(len(claims), "claims", "claim"), sent)

	p.Next = awaitPromotion
	if primary.MultiPrimary {
		p.Next = "A member may be joining or leaving the cluster. To follow it"
	}

	services := v.conflicts[pool]
	if services != nil {
		p.Tone = toneDown
		p.Next = sent.Advice() + ". To follow it"
	}

	switch {
	case services != nil && services.count > 0:
		p.rank = rankOutage
		p.Services, p.ServiceCount = services.first, services.count
	case writers.count > 0:
		p.rank = rankNoPrimary
		p.Services, p.ServiceCount = writers.first, writers.count
	}
	return p
}

// describeVacancy describes a pool without a primary, before that counts as an outage of its services for writers.
func (v *survey) describeVacancy(pool string, primary *policy.Primary, writers nameList) problem {
	p := newPrimaryProblem(pool, primary.Lost)
	p.Tone = toneDown
	p.Summary = "Pool " + pool + " has no primary"

	switch k := assess.NoPrimary.Kind(); {
	case primary.MultiPrimary:
		p.Next = "Bring members back until the Galera cluster has a quorum. To follow it"
	case v.now.UnixNano()-primary.Lost >= int64(k.Delay):
		p.Next = k.Next
	case v.isManaged(pool):
		p.Next = awaitPromotion
	default:
		p.Next = "Unless the database fails over by itself, bring the primary back, or make sure that it is stopped and promote a replica. To follow it"
	}

	switch sent := v.assessment.Writers(pool); {
	case primary.Endpoint == "":
		p.Cause = "the last one is no longer in the pool"
	case slices.Equal(sent.Servers, []string{primary.Endpoint}):
		p.Cause = "writers are still sent to " + primary.Endpoint + v.addressOf(pool, primary.Endpoint)
	default:
		p.Cause = sent.String()
	}

	p.Cause += v.earlierLag(pool)
	if writers.count > 0 {
		p.rank = rankNoPrimary
		p.Services, p.ServiceCount = writers.first, writers.count
	}
	return p
}

// isManaged reports whether anything but a person is known to promote the servers of a pool: a cluster manager that
// named its last primary, or a switchover.
func (v *survey) isManaged(pool string) bool {
	primary, _ := v.snap.State.Primaries.Get(pool)
	handover, _ := v.snap.State.Handovers.Get(pool)
	return primary.Decided || handover.To != ""
}

// earlierLag returns further clauses that say whether the replicas of the first few pools lagged before their primaries
// were lost.
func (v *survey) earlierLag(pools ...string) (text string) {
	for _, pool := range pools[:min(len(pools), maxJoined)] {
		if lag := v.snap.State.DescribeEarlierLag(pool, v.snap.Primary(pool)); lag != "" {
			text += "; " + lag
		}
	}
	return text
}

// describeHandover describes a drained primary that no other server has replaced.
func (v *survey) describeHandover(pool string, h policy.Handover, sent assess.Writers) problem {
	p := newPrimaryProblem(pool, h.At)
	p.Summary = fmt.Sprintf("Writes to pool %s still go to its drained primary %s%s", pool, h.From, v.addressOf(pool, h.From))
	if !slices.Contains(sent.Servers, h.From) {
		p.Summary = fmt.Sprintf("The primary %s%s of pool %s is drained, and %s", h.From, v.addressOf(pool, h.From), pool, sent)
	}

	p.Cause = cmp.Or(wording.WithTokenNames(v.snap.State, h.Problem), "no other server has been promoted")
	p.Next = "Switch the primary over by hand, or undrain it. To follow it"
	p.Manual = manualHandover
	return p
}

// disputedPools returns the pools whose writers have no primary although some servers claim to be it, sorted.
func (v *survey) disputedPools() (list []string) {
	for pool := range v.stranded {
		if primary := v.snap.Primary(pool); len(primary.Rivals) > 0 {
			list = append(list, "pool "+pool)
		}
	}

	slices.Sort(list)
	return list
}

// rejoinAdvice says how to bring back the endpoints of a finding if one of them is a lost primary, or one of their pools has
// its primary elsewhere. Otherwise it returns "".
func (v *survey) rejoinAdvice(f *finding) string {
	for _, pool := range slices.Sorted(maps.Keys(f.Pools)) {
		primary := v.snap.Primary(pool)
		hasPrimary := f.Members[policy.EndpointID(pool, primary.Endpoint)] != nil

		switch {
		case primary.Endpoint == "", primary.MultiPrimary:
		case primary.Lost != 0 && hasPrimary:
			return "Repair it. Writers have no server until the primary of pool " + pool + " is back, or another takes its place. To see the probes"
		case primary.Lost != 0, hasPrimary:
		case primary.Assumed:
			return "Repair it, and check the roles yourself: " + primary.Describe() + ". To see the probes"
		case len(f.Members) == 1:
			return "Bring it back as a replica of " + primary.Endpoint + ", and not as a second primary. To see the probes"
		default:
			return "Repair it. If a database has a primary elsewhere, bring its servers here back as replicas. To see the probes"
		}
	}
	return ""
}
