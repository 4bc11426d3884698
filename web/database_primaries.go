package web

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListPrimaries responds with the current primary of each database pool.
func (s *server) ListPrimaries(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.PrimaryList{Items: []api.Primary{}}
	for pool, v := range state.Primaries.All {
		p := api.Primary{
			Pool: pool, Endpoint: v.Endpoint, Since: clockTime(v.Since), Before: v.Before, LostAt: clockTime(v.Lost), Rivals: v.Rivals, ContestedAt: clockTime(v.Contested), Settled: api.PrimarySettled(v.Settled),
		}
		if v.Alarmed {
			p.Advice = v.Advice()
		}
		if v.Gap > 0 {
			p.WithoutPrimary = v.Gap.String()
		}
		if h, ok := state.Handovers.Get(pool); ok {
			handover := s.renderHandover(pool, h)
			p.Handover = &handover
		}
		list.Items = append(list.Items, p)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// controlHandovers returns the primary handovers that a control has caused.
func (s *server) controlHandovers(state *policy.State, control string) (list []api.Handover) {
	for pool, h := range state.Handovers.All {
		if h.Control == control {
			list = append(list, s.renderHandover(pool, h))
		}
	}
	return list
}

// renderHandover converts the handover of a pool's database primary to its API form.
func (s *server) renderHandover(pool string, h policy.Handover) api.Handover {
	v := api.Handover{Pool: pool, From: h.From, To: h.To, Control: h.Control, Phase: api.HandoverPhase(h.Phase), At: time.Unix(0, h.At).UTC(), Problem: s.display(h.Problem), Code: h.Why.GetCode()}
	if h.Until != 0 {
		v.Until = time.Unix(0, h.Until).UTC()
	}
	return v
}
