package web

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

// ListServers responds with the servers behind the endpoints.
func (s *server) ListServers(c *gin.Context, params api.ListServersParams) {
	health := map[string]suggest.Health{}
	controlled := map[string]policy.EndpointHealth{}
	s.cfg.Node.Health(func(h *policy.EndpointHealth) bool {
		item := suggest.Health{State: h.State, Controls: h.Controls, Unmonitored: len(h.Checks) == 0}
		if h.State != "up" || slices.ContainsFunc(h.AddressHealth, func(a policy.AddressStatus) bool { return a.Withheld }) {
			_, cause := status.Cause(h)
			item.Why = cmp.Or(h.Why, cause)
		}
		if h.Controls != nil {
			controlled[h.Endpoint] = *h
		}

		health[h.Endpoint] = item
		return false
	})

	state := s.cfg.Node.State()
	list, err := suggest.Servers(state, params, health)
	if err != nil {
		s.writeError(c, err)
		return
	}

	labels := status.NewLabeler(state, nil)
	for i := range list {
		var g status.Group
		for _, id := range list[i].Endpoints {
			h := controlled[id]
			h.State = health[id].State
			labels.Add(&g, &h)
		}
		list[i].Label = g.Label(list[i].State)
	}

	addJobs(list, s.loggedRequests())
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.writeJSON(c, http.StatusOK, api.ServerList{Items: list})
}
