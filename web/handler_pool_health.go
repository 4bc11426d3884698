package web

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// A tally gathers endpoints for their state and its label.
type tally struct {
	assess.Tally
	group status.Group
}

func (t *tally) add(labels *status.Labeler, h *policy.EndpointHealth) {
	t.Add(h)
	labels.Add(&t.group, h)
}

// tallies holds the tallies of pools or regions, by name.
type tallies map[string]*tally

// of returns the tally with a name, and creates it if necessary.
func (t tallies) of(name string) *tally {
	if t[name] == nil {
		t[name] = new(tally)
	}
	return t[name]
}

// ListPoolHealth responds with the states of pools and regions, and the number of their endpoints in each state.
func (s *server) ListPoolHealth(c *gin.Context) {
	state := s.cfg.Node.State()
	list := make([]api.PoolHealth, 0, state.Pools.Len())
	labels := status.NewLabeler(state, nil)
	pools, regions := tallies{}, tallies{}
	sites := make([]tally, 0, cap(list)) // in the order of list
	first := 0                           // index in list of the current pool's first item
	s.cfg.Node.Health(func(h *policy.EndpointHealth) bool {
		if len(list) > 0 && list[first].Pool != h.Pool {
			first = len(list)
		}

		at := first + slices.IndexFunc(list[first:], func(p api.PoolHealth) bool { return p.Region == h.Region })
		if at < first {
			at = len(list)
			list = append(list, api.PoolHealth{Pool: h.Pool, Region: h.Region})
			sites = append(sites, tally{})
		}

		sites[at].add(labels, h)
		pools.of(h.Pool).add(labels, h)
		regions.of(h.Region).add(labels, h)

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

		p.Label = sites[i].group.Label(p.State)
		p.PoolLabel = pools[p.Pool].group.Label(p.PoolState)
		p.RegionLabel = regions[p.Region].group.Label(p.RegionState)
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
				states[p.Name] = a.PoolState(p, &t.Tally)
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
