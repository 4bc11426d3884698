package web

import (
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// GetHoldings responds with a person's sessions, and the tokens and users that the person created.
func (s *server) GetHoldings(c *gin.Context, params api.GetHoldingsParams) {
	state := s.cfg.Node.State()
	h, err := change.HoldingsOf(state, params.Actor, s.stateClock())
	if err != nil {
		s.writeError(c, err)
		return
	}

	r := api.Holdings{Tokens: s.tokensByName(h.Tokens), Untraced: s.tokensByName(h.Untraced), Users: append([]string{}, h.Users...)}
	for _, session := range h.Sessions {
		if _, _, refusal := s.sessionCaller(session.ID); refusal == nil {
			r.Sessions++
		}
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, r)
}

// tokensByName returns tokens in their API form, sorted by name.
func (s *server) tokensByName(tokens []policy.Token) []api.Token {
	list := []api.Token{}
	for _, t := range tokens {
		list = append(list, s.renderToken(t))
	}

	slices.SortStableFunc(list, func(a, b api.Token) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// EndAccess ends a person's sessions, and on request revokes the tokens that the person created.
func (s *server) EndAccess(c *gin.Context, params api.EndAccessParams) {
	var in change.EndAccess
	data, err := readJSON(c, maxSmallBody, &in)
	if err == nil {
		_, err = change.HoldingsOf(s.cfg.Node.State(), in.Actor, 0) // keeps arbitrary text out of the audit log
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.proposeBody(c, "", params.IdempotencyKey, sha256Sum(data), in)
}
