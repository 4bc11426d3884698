package web

import (
	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// PlanChanges previews a batch of changes without applying it.
func (s *server) PlanChanges(c *gin.Context, params api.PlanChangesParams) {
	state := s.cfg.Node.State()
	in, ch, err := s.readChanges(c, params.IfMatch, "")
	if err == nil {
		ch.Body, err = s.admitDrains(c.Request.Context(), ch)
	}
	if err == nil {
		err = change.CheckProposal(state, ch.Body)
	}
	if err == nil {
		err = s.checkFits(ch)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Clock = s.stateClock()
	next, out, err := s.cfg.Validated.Preview(state, ch)
	if err != nil {
		s.writeError(c, document.Locate(in.data, "", in.relocateProblems(err, state)))
		return
	}

	out.Warnings = append(out.Warnings, in.warnings...)
	s.writePlan(c, state, next, out, state.Revision)
}
