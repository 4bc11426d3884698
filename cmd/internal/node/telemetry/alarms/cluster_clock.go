package alarms

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// maxClusterClockError is how far the cluster's clock may be from the nodes' without a note.
const maxClusterClockError = time.Minute

// AddClusterClock adds a note if the cluster's clock is far from the median of the nodes' wall clocks, of which most
// must be known. ownAhead is how far this node's wall clock is ahead of the cluster's, or 0 if that is not known.
func AddClusterClock(members []policy.MemberStatus, ownAhead time.Duration, a *policy.Alarms) {
	nodes := 0
	ahead := []time.Duration{ownAhead}
	for _, m := range members {
		if m.Agent || m.Edge {
			continue
		}

		nodes++
		if m.Clock != nil {
			ahead = append(ahead, ownAhead+time.Duration(m.Clock.Difference))
		}
	}
	if ownAhead == 0 || 2*len(ahead) <= nodes {
		return
	}

	// Of two clocks in the middle, both must disagree with the cluster's.
	slices.Sort(ahead)
	low, high := ahead[(len(ahead)-1)/2], ahead[len(ahead)/2]

	const text = "the cluster's clock is %s %s the median of the nodes' clocks. By that much, the times shown for drains, " +
		"revisions and incidents are %s. Drains still last as long as you ask; see /docs/operate/incidents#the-clusters-clock"
	switch {
	case low > maxClusterClockError:
		alarm.ClusterClock.Raise(a, text, units.Duration(low.Round(time.Second)).Brief(), "behind",
			"too early, and freezes and schedules run late")
	case high < -maxClusterClockError:
		alarm.ClusterClock.Raise(a, text, units.Duration(-high.Round(time.Second)).Brief(), "ahead of",
			"too late, freezes and schedules run early, and a shutdown of all nodes can prolong a drain")
	}
}
