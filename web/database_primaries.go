package web

import (
	"cmp"
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListPrimaries responds with the current primary of each database pool.
func (s *server) ListPrimaries(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.PrimaryList{Items: []api.Primary{}}
	for pool, v := range state.Primaries.All {
		p := api.Primary{
			Pool: pool, Endpoint: v.Endpoint, Since: clockTime(v.Since), Before: v.Before, LostAt: clockTime(v.Lost), Rivals: v.Rivals, ContestedAt: clockTime(v.Contested), Settled: api.PrimarySettled(v.Settled),
			Peers: v.Peers, Assumed: v.Assumed,
		}
		if v.Alarmed {
			p.Advice = cmp.Or(s.writersOf(pool).Advice(), v.Advice())
		}
		if v.Gap > 0 {
			p.WithoutPrimary = v.Gap.String()
		}
		if h, ok := state.Handovers.Get(pool); ok {
			p.Handover = s.renderHandover(pool, h)
		}
		list.Items = append(list.Items, p)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// controlHandovers returns the primary handovers that a control has caused.
func (s *server) controlHandovers(state *policy.State, control string) (list []api.Handover) {
	for pool, h := range state.Handovers.All {
		if h.Control != control {
			continue
		}
		if handover := s.renderHandover(pool, h); handover != nil {
			list = append(list, *handover)
		}
	}
	return list
}

// renderHandover converts the handover of a pool's database primary to its API form. It returns nil if the writers get
// another primary already.
func (s *server) renderHandover(pool string, h policy.Handover) *api.Handover {
	writers := s.writersOf(pool)
	if writers.Moved(h) {
		return nil
	}

	v := &api.Handover{Pool: pool, From: h.From, To: h.To, Control: h.Control, Phase: api.HandoverPhase(h.Phase), At: time.Unix(0, h.At).UTC(), Problem: s.display(h.Problem), Code: h.Why.GetCode()}
	v.WritersLeft = writers.Left(h.From)
	if h.Until != 0 {
		v.Until = time.Unix(0, h.Until).UTC()
	}
	return v
}

// writersOf returns where this node sends the writers of a pool. The result is zero if the node serves nothing.
func (s *server) writersOf(pool string) assess.Writers {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return assess.Writers{}
	}
	return assess.Of(snap, 0).Writers(pool)
}

// writerWarnings warns of the primaries that keep their writers although the control id drains them.
func (s *server) writerWarnings(state *policy.State, id string) []string {
	warnings := state.WriterWarnings(id)
	if len(warnings) == 0 {
		return nil
	}

	snap := s.servedWith(state, id, false)
	if snap == nil {
		return warnings
	}

	a := assess.Of(snap, 0)
	kept := state.Clone()
	for pool, h := range state.Handovers.Refs {
		if a.Writers(pool).Left(h.From) {
			kept.Primaries.Delete(pool)
		}
	}
	return kept.WriterWarnings(id)
}
