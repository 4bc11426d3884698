package web

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

func (s *server) ListSwitches(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.SwitchList{Items: make([]api.Switch, 0, state.Switches.Len())}
	for name, v := range state.Switches.All {
		list.Items = append(list.Items, api.Switch{
			Name: name, On: v.On, Reason: v.Reason, Actor: v.Actor, ActorName: s.actorName(v.Actor),
			At: time.Unix(0, v.At).UTC(), Rules: append([]string{}, state.RulesGatedBy(name)...),
		})
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

func (s *server) PutSwitch(c *gin.Context, _ string, params api.PutSwitchParams) {
	var in api.SwitchPut
	s.proposeWithReason(c, params.IfMatch, params.IdempotencyKey, &in, func() (string, change.Body) {
		return in.Reason, change.PutSwitch{Name: c.Param("name"), On: in.On}
	})
}

func (s *server) DeleteSwitch(c *gin.Context, _ string, params api.DeleteSwitchParams) {
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, nil, change.DeleteSwitch{Name: c.Param("name")})
}
