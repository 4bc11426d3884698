package web

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web/api"
)

// tallies counts the endpoints of pools or regions, by name.
type tallies map[string]*assess.Tally

func (t tallies) add(name string, h *policy.EndpointHealth) {
	if t[name] == nil {
		t[name] = new(assess.Tally)
	}
	t[name].Add(h)
}

// ListPoolHealth responds with the states of pools and regions, and the number of their endpoints in each state.
func (s *server) ListPoolHealth(c *gin.Context) {
	state := s.cfg.Node.State()
	list := make([]api.PoolHealth, 0, state.Pools.Len())
	pools, regions := tallies{}, tallies{}
	sites := make([]assess.Tally, 0, cap(list)) // in the order of list
	first := 0                                  // index in list of the current pool's first item
	s.cfg.Node.Health(func(h *policy.EndpointHealth) bool {
		if len(list) > 0 && list[first].Pool != h.Pool {
			first = len(list)
		}

		at := first + slices.IndexFunc(list[first:], func(p api.PoolHealth) bool { return p.Region == h.Region })
		if at < first {
			at = len(list)
			list = append(list, api.PoolHealth{Pool: h.Pool, Region: h.Region})
			sites = append(sites, assess.Tally{})
		}

		sites[at].Add(h)
		pools.add(h.Pool, h)
		regions.add(h.Region, h)

		p := &list[at]
		*counterFor(&p.Counts, h.State)++
		if h.State == "unknown" && len(h.Checks) == 0 {
			p.Unchecked++
		}

		if since := stateSince(state, h); h.State != "up" && since.After(p.Since) {
			p.Since = since
		}
		return false
	})

	snap, _ := s.cfg.Node.Snapshot() // nil while the node starts
	states := s.poolStates(state, snap, pools)
	for i := range list {
		p := &list[i]
		pool := cmp.Or(states[p.Pool], assess.StateUnknown) // it may have just been deleted
		lost := snap != nil && snap.DownDomain("region/"+p.Region) != ""
		p.State = api.EndpointState(sites[i].Site(pool))
		p.PoolState = api.EndpointState(pool)
		p.RegionState = api.EndpointState(regions[p.Region].Region(lost))
	}

	c.Header("X-Index", strconv.FormatUint(s.cfg.Node.State().Index, 10))
	s.writeJSON(c, http.StatusOK, api.PoolHealthList{Items: list})
}

// poolStates returns the states of some pools, by name. Without a snapshot, only the numbers of their endpoints count.
func (s *server) poolStates(state *policy.State, snap *snapshot.Snapshot, pools tallies) map[string]assess.State {
	states := make(map[string]assess.State, len(pools))
	if snap != nil {
		a := assess.Of(snap, s.stateClock())
		for _, p := range snap.Pools() {
			if t := pools[p.Name]; t != nil {
				states[p.Name] = a.PoolState(p, t)
			}
		}
	}

	for name, o := range state.Pools.Refs {
		if t := pools[name]; t != nil && states[name] == "" {
			states[name] = t.Pool(o.Spec.MinAvailable.Of(len(o.Spec.Endpoints)))
		}
	}
	return states
}
