package assess

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const (
	// standbyGrace is how long a working primary may be without a replica that keeps up. A restart or a bulk load often
	// takes less.
	standbyGrace = time.Minute

	maxLaggingNames = 3 // in one finding
)

// findLaggingStandbys returns the pools whose working primary has had no replica that could take over for standbyGrace.
func findLaggingStandbys(a *Assessment) (list []Finding) {
	services := sync.OnceValue(a.state.ServicesByPool)
	for name := range a.state.Primaries.Refs {
		lagging, since := a.laggingReplicas(name)
		if len(lagging) == 0 {
			continue
		}

		working, ok := a.workingSince(name)
		if !ok || a.now-max(since, working) < int64(standbyGrace) {
			continue
		}

		cause := fmt.Sprintf("%s lags or has stopped replicating", lagging[0])
		if len(lagging) > 1 {
			cause = fmt.Sprintf("%s lag or have stopped replicating", message.List(lagging, maxLaggingNames))
		}
		list = append(list, Finding{Target: "pool/" + name, Since: since, Cause: cause, Services: slices.Sorted(slices.Values(services()[name]))})
	}
	return list
}

// LacksStandby reports whether a database pool has a replica that lags, and none that keeps up. Unlike the finding
// NoStandby, that does not end when the primary fails.
func (a *Assessment) LacksStandby(pool string) bool {
	lagging, _ := a.laggingReplicas(pool)
	return len(lagging) > 0
}

// laggingReplicas returns the names of a pool's replicas that lag, and since when none has kept up. It returns none if one
// does. Drained replicas, and those whose lag was never known, count for neither side.
func (a *Assessment) laggingReplicas(name string) (lagging []string, since int64) {
	o, primary := a.state.Pools.Ref(name), a.snap.Primary(name)
	if o == nil {
		return nil, 0
	}

	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		v := a.state.RoleVerdict(&o.Spec, e)
		if v == nil || e.Name == primary.Endpoint {
			continue
		}

		switch m := a.poolMember(name, e.Name); {
		case m == nil, m.Drained != "":
		case v.LaggingSince != 0:
			lagging = append(lagging, e.Name)
			since = max(since, v.LaggingSince)
		case v.Standing.Role == monitor.RoleReplica && !v.Standing.Lagging:
			return nil, 0
		case v.Standing.Role == "" && v.LagKnown: // it kept up until it went down, which is reported by itself
			since = max(since, v.Since)
		}
	}
	return lagging, since
}

// workingSince returns since when a pool's primary has worked. ok is false unless it has exactly one, which works.
func (a *Assessment) workingSince(name string) (since int64, ok bool) {
	primary := a.snap.Primary(name)
	m := a.poolMember(name, primary.Endpoint)
	if m == nil || primary.Lost != 0 || primary.MultiPrimary || len(primary.Rivals) > 0 {
		return 0, false
	}
	return max(primary.Since, m.Since), m.Measured != policy.Down
}

// poolMember returns an endpoint as steering sees it, or nil.
func (a *Assessment) poolMember(pool, endpoint string) *steer.Member {
	id, members := policy.EndpointID(pool, endpoint), a.snap.PoolMembers(pool)
	if at := slices.IndexFunc(members, func(m steer.Member) bool { return m.ID == id }); at >= 0 {
		return &members[at]
	}
	return nil
}
