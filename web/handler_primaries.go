package web

import (
	"cmp"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListPrimaries responds with the current primary of each database pool.
func (s *server) ListPrimaries(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.PrimaryList{Items: []api.Primary{}}
	writersOf := s.writerFinder()
	snap, err := s.cfg.Node.Snapshot()
	for pool, v := range state.Primaries.All {
		if err == nil && snap.OverridesPrimary(pool) {
			v = snap.Primary(pool)
		}

		p := api.Primary{
			Pool: pool, Endpoint: v.Endpoint, Since: clockTime(v.Since), Before: v.Before, LostAt: clockTime(v.Lost), Rivals: v.Rivals, ContestedAt: clockTime(v.Contested), Settled: api.PrimarySettled(v.Settled),
			Peers: v.Peers, Assumed: v.Assumed,
		}
		if v.Alarmed {
			p.Advice = cmp.Or(writersOf(pool).Advice(), v.Advice())
		}
		if v.Gap > 0 {
			p.WithoutPrimary = v.Gap.String()
		}
		if h, ok := state.Handovers.Get(pool); ok {
			p.Handover = s.renderHandover(pool, h, writersOf(pool))
		}
		list.Items = append(list.Items, p)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// controlHandovers returns the primary handovers that a control has caused.
func (s *server) controlHandovers(state *policy.State, control string) (list []api.Handover) {
	writersOf := s.writerFinder()
	for pool, h := range state.Handovers.All {
		if h.Control != control {
			continue
		}
		if handover := s.renderHandover(pool, h, writersOf(pool)); handover != nil {
			list = append(list, *handover)
		}
	}
	return list
}

// renderHandover converts the handover of a pool's database primary to its API form. It returns nil if the writers get
// another primary already.
func (s *server) renderHandover(pool string, h policy.Handover, writers assess.Writers) *api.Handover {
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

// writerFinder returns a function that says where this node sends the writers of a pool. Its result is zero if the node
// serves nothing.
func (s *server) writerFinder() func(pool string) assess.Writers {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return func(string) assess.Writers { return assess.Writers{} }
	}

	assessment := sync.OnceValue(func() *assess.Assessment { return assess.Of(snap, 0) })
	return func(pool string) assess.Writers { return assessment().Writers(pool) }
}

// writerWarnings says where the writers of the primaries that the control id drains are sent, unless that is safe.
func (s *server) writerWarnings(state *policy.State, id string) []string {
	warnings := state.WriterWarnings(id)
	if len(warnings) == 0 {
		return nil
	}

	snap := s.servedWith(state, id, false)
	if snap == nil {
		return warnings
	}

	var doubtful []string
	a := assess.Of(snap, 0)
	staying := state.Clone() // with only the primaries that keep their writers
	for pool, h := range state.Handovers.All {
		if h.Control != id {
			continue
		}

		writers := a.Writers(pool)
		if !writers.Left(h.From) {
			continue
		}

		staying.Primaries.Delete(pool)
		if !writers.Moved(h) {
			doubtful = append(doubtful, fmt.Sprintf("no server has replaced %s as the primary of pool %s, but %s, so writes may fail or be lost", h.From, pool, writers))
		}
	}
	return append(doubtful, staying.WriterWarnings(id)...)
}
