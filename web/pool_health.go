package web

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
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
	list := []api.PoolHealth{}
	pools, regions := tallies{}, tallies{}
	var sites []assess.Tally // in the order of list
	first := 0               // index in list of the current pool's first item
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
	for i := range list {
		p, minAvailable := &list[i], 1
		if o := state.Pools.Ref(p.Pool); o != nil {
			minAvailable = o.Spec.MinAvailable.Of(len(o.Spec.Endpoints))
		}

		pool := pools[p.Pool].Pool(minAvailable)
		lost := snap != nil && snap.DownDomain("region/"+p.Region) != ""
		p.State = api.EndpointState(sites[i].Site(pool))
		p.PoolState = api.EndpointState(pool)
		p.RegionState = api.EndpointState(regions[p.Region].Region(lost))
	}

	c.Header("X-Index", strconv.FormatUint(s.cfg.Node.State().Index, 10))
	s.writeJSON(c, http.StatusOK, api.PoolHealthList{Items: list})
}
