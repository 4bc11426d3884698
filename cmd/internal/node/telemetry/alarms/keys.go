package alarms

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// slowRekey is how long a rekey may run before it is a problem.
const slowRekey = 5 * time.Minute

// AddRekey reports a running rekey, or the members that have missed the last one. clock is the state's clock.
func AddRekey(s *policy.State, clock int64, members []policy.MemberStatus, a *policy.Alarms) {
	r := s.Cluster.Rekey

	var pending []string
	for _, m := range s.RekeyPending() {
		if r.Running() || !hasJustJoined(s, m.ID, members) {
			pending = append(pending, m.Node)
		}
	}
	slices.Sort(pending)

	if !r.Running() {
		if len(pending) > 0 {
			alarm.RekeyMissed.Raise(a, "%s missed the last rekey, and will get the new keys on returning; remove any member that may be in other hands, as in meridian cluster remove %s", message.List(pending, maxLabels), pending[0])
		}
		return
	}

	step := fmt.Sprintf("is in the step %q", r.Step)
	if len(pending) > 0 {
		step += ", waiting for " + message.List(pending, maxLabels)
	}

	if time.Duration(clock-r.StartedAt) > slowRekey {
		alarm.RekeyStalled.Raise(a, "a rekey has not finished in time, and %s; see the logs of the leader and of any member named here", step)
		return
	}
	alarm.RekeyRunning.Raise(a, "a rekey is replacing the cluster's keys, and %s", step)
}

// hasJustJoined reports whether a running member has a key from after the last rekey, and has yet to report any progress.
func hasJustJoined(s *policy.State, id string, members []policy.MemberStatus) bool {
	key := s.Cluster.MemberKeys[id]
	runs := slices.ContainsFunc(members, func(m policy.MemberStatus) bool { return m.ID == id && !m.Silent })
	return runs && key.Generation == s.Cluster.Generation() && key.Holds == "" && key.Uses == ""
}

// AddRemovedCallers warns of removed members that have called lately. It allows each some time to learn of its removal.
// clock is the state's clock.
func AddRemovedCallers(s *policy.State, clock int64, callers []peer.RemovedCaller, a *policy.Alarms) {
	for _, c := range callers {
		removedAt, _ := s.Removed.Get(c.ID)
		age := time.Since(c.At)
		if removedAt == policy.RemovedByRecovery || age > time.Minute || time.Duration(clock-removedAt)-age < MemberLostAfter {
			continue
		}

		advice := "if it is a node in other hands, run meridian cluster rekey"
		if r := s.Cluster.Rekey; r != nil && r.StartedAt >= removedAt {
			advice = "the keys that it holds have been replaced"
		}
		alarm.RemovedCalling.Raise(a, "%s still calls in the name of a removed member, and is refused (see meridian audit --object member/%s). "+
			"Shut that member down and wipe its disk, or block the address; %s", c.From, c.ID, advice)
	}
}
