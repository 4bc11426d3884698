package web

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

// maxOutline limits the body of a request for a suggestion.
const maxOutline = 64 << 10

// SuggestService responds with the objects for a new service.
func (s *server) SuggestService(c *gin.Context) { writeSuggestion(s, c, suggest.Service) }

// SuggestEdit responds with the change for an edit of servers or services.
func (s *server) SuggestEdit(c *gin.Context) { writeSuggestion(s, c, suggest.Edit) }

// SuggestZone responds with the records for a new zone.
func (s *server) SuggestZone(c *gin.Context) { writeSuggestion(s, c, suggest.Zone) }

// SuggestMonitor responds with the monitor that a form starts from.
func (s *server) SuggestMonitor(c *gin.Context) {
	m := monitor.New(s.cfg.Node.State().Feature)
	m.HTTPS = &monitor.HTTPCheck{}
	s.writeJSON(c, http.StatusOK, m)
}

// writeSuggestion responds with what build makes of the request's body.
func writeSuggestion[In, Out any](s *server, c *gin.Context, build func(suggest.Cluster, In) (Out, error)) {
	var in In
	if _, err := readJSON(c, maxOutline, &in); err != nil {
		s.writeError(c, err)
		return
	}

	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.writeError(c, err)
		return
	}

	members := func() []policy.MemberStatus { return s.cfg.Node.Cluster(c.Request.Context()).Members }
	window := func(q policy.WindowQuery) policy.Window { return s.knownWindow(c.Request.Context(), q) }

	state := s.cfg.Node.State()
	limit := max(1, maxValidatedObjects/(state.IDs.Len()+1))
	out, err := build(suggest.Cluster{State: state, Snapshot: snap, Members: members, Scopes: callerOf(c).scopes, Window: window, MaxChanges: limit}, in)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, out)
}
