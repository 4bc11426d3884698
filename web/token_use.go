package web

import (
	"context"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// touchTimeout is how long recording the use of a token may take, and so the pause after a failure.
const touchTimeout = 30 * time.Second

// noteTokenUse is middleware that now and then records in the state that the caller's token is in use, so that every
// node can warn of its expiry. The request does not wait for that.
func (s *server) noteTokenUse(c *gin.Context) {
	actor := c.GetString(actorKey)
	if actor == "" {
		return
	}

	state := s.cfg.Node.State()
	t, ok := state.Tokens.Get(actor)
	if !ok || state.Feature < feature.Nodes || !t.UseIsNews(s.stateClock()) {
		return
	}
	if _, busy := s.touching.LoadOrStore(t.ID, true); busy {
		return
	}

	time.AfterFunc(touchTimeout, func() { s.touching.Delete(t.ID) })
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), touchTimeout)
		defer cancel()

		if _, err := s.cfg.Node.Propose(ctx, change.Change{Body: change.TouchToken{ID: t.ID}}); err != nil {
			s.cfg.Log.Debug("cannot record the use of a token", "error", err)
		}
	}()
}
