package web

import (
	"net/http"
	"strconv"
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A node on a slow link can learn that the leader has committed a write well before it gets the entry itself. Whatever
// its state lacks then is not known to be gone.

// behindWarning accompanies the result of a write that this node has yet to apply.
const behindWarning = "the change is committed, but this node is behind and has not applied it yet; until it has, its answers, reads and warnings may reflect the earlier state"

// markOldReads is middleware that tells the callers of a node that is behind how many seconds old its data may be.
func (s *server) markOldReads(c *gin.Context) {
	if s.cfg.Behind == nil || c.GetString(actorKey) == "" {
		return
	}
	if d := s.cfg.Behind(); d > 0 {
		c.Header("X-Behind", strconv.Itoa(int(d.Seconds())))
	}
}

// acknowledgedWrites holds the position of the newest write that this node has reported as committed.
type acknowledgedWrites struct {
	mu     sync.Mutex
	newest policy.Position
}

// add records a committed write.
func (a *acknowledgedWrites) add(at policy.Position) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.newest.Before(at) {
		a.newest = at
	}
}

// aheadOf reports whether a state lacks any acknowledged write.
func (a *acknowledgedWrites) aheadOf(state *policy.State) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return state.Position().Before(a.newest)
}

// behindError returns the error for a request that needs a write which this node has yet to apply.
func behindError() error {
	err := apierr.Errorf(apierr.Unavailable, "this node is behind, and has not yet applied a change that was made through it; try again in a moment, or use another node")
	err.Code = message.NodeBehind
	return err
}

// doubtAbsence replaces the error of a read that found nothing, if this node may only be too far behind to find it.
func (s *server) doubtAbsence(c *gin.Context, err error) error {
	read := c.Request.Method == http.MethodGet && c.FullPath() != ""
	if read && apierr.KindOf(err) == apierr.NotFound && s.acknowledged.aheadOf(s.cfg.Node.State()) {
		return behindError()
	}
	return err
}

// expectedControl returns the control that a committed change has created, for a node that has yet to apply it. Its
// times are estimates.
func (s *server) expectedControl(id string, ch change.Change, in controlRequest) policy.Control {
	now := s.stateClock()
	v := policy.Control{
		ID: id, Target: in.body().Target, Action: in.Action, Reason: ch.Reason, Actor: ch.Actor,
		CreatedAt: now, Override: ch.Override, GiveWay: in.GiveWay,
	}

	if in.Share != nil {
		v.Share = *in.Share
	}
	if in.ExpiresIn > 0 {
		v.ExpiresAt = now + int64(in.StartsIn+in.ExpiresIn)
	}
	if in.StartsIn > 0 {
		v.StartsAt = now + int64(in.StartsIn)
		v.Phase = policy.Planned
	}

	// A dry run knows more, such as the first step of a ramp, but the older state may refuse it.
	ch.Clock = now
	ch.IfMatch = nil
	if next, out, err := s.dryRun(ch); err == nil {
		v, _ = next.Controls.Get(out.Made)
		v.ID = id
	}
	return v
}
