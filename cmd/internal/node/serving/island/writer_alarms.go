package island

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// describeWriters describes where this node sends the writers of a pool.
func describeWriters(s *policy.State, pool string, w steer.Writers) string {
	known, _ := s.Primaries.Get(pool)
	spec := s.Pools.Ref(pool)
	const silent = "pool %s: this node is behind the cluster, and no cluster manager confirms a primary, so "
	switch {
	case !w.Unconfirmed && w.Primary == "":
		return fmt.Sprintf("pool %s: this node follows the cluster's primary again", pool)
	case !w.Unconfirmed:
		return fmt.Sprintf("pool %s: this node treats %s as the primary, because the cluster manager names it, although no verdict says so yet", pool, w.Primary)
	case spec != nil && spec.Spec.Unconfirmed == policy.UnconfirmedRefuse:
		return fmt.Sprintf(silent+"it answers writers with SERVFAIL (unconfirmed: refuse); restore its connection to the other nodes", pool)
	case w.Rivals != "":
		return fmt.Sprintf(silent+"it treats %s as the primary, although writes are accepted by %s; see meridian status on this node",
			pool, cmp.Or(w.Primary, known.Endpoint, "the first endpoint"), strings.ReplaceAll(w.Rivals, " ", " and "))
	case w.Primary != "":
		return fmt.Sprintf("pool %s: this node sends writers to %s, which was promoted while no leader could confirm it; make sure that %s takes no writes",
			pool, w.Primary, cmp.Or(known.Endpoint, "the former primary"))
	}

	advice := "restore its connection to the other nodes"
	if w.Lost != 0 {
		advice += ", or make sure that this server is off and promote one replica"
		if lag := s.DescribeEarlierLag(pool, policy.Primary{Endpoint: cmp.Or(w.Primary, known.Endpoint), Lost: w.Lost}); lag != "" {
			advice += "; " + lag
		}
	}

	return fmt.Sprintf(silent+"it still treats %s as the primary, although that may have been deposed; %s",
		pool, cmp.Or(known.Endpoint, "the first endpoint"), advice)
}

// AddWriterAlarms raises an alarm for each pool whose primary is unconfirmed, and warns of those that follow the
// manager.
func AddWriterAlarms(a *policy.Alarms, s *policy.State, of map[string]steer.Writers) {
	for _, pool := range slices.Sorted(maps.Keys(of)) {
		kind := alarm.PrimaryUnconfirmed.Mild()
		if of[pool].Unconfirmed {
			kind = alarm.PrimaryUnconfirmed
		}
		kind.Raise(a, "%s", describeWriters(s, pool, of[pool]))
	}
}
