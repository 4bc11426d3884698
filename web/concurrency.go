package web

import (
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/internal/limits"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// Requests also need memory while they wait, so their number is limited.
const (
	maxRequests         = 1024                      // per token or user, and class of routes
	maxHeldRequests     = maxLongPolls + maxStreams // which may all have the same token
	maxAnonymous        = 512
	maxAnonymousPerPeer = 128
)

// limitConcurrency bounds the requests in progress. HTTP/2 multiplies what the limit on connections allows by a hundred.
func (s *server) limitConcurrency(c *gin.Context) {
	admit := func(key string, limit int) bool {
		if s.inProgress.acquire(key, limit) {
			return true
		}
		s.writeError(c, apierr.Errorf(apierr.TooMany, "too many concurrent requests (the limit is %d); retry when some have finished", limit))
		return false
	}

	switch actor := c.GetString(actorKey); {
	case actor != "":
		limits.MarkAuthenticated(c.Request.Context())
		key, limit := actor+" "+classOf(c).what, maxRequests
		if isHeld(c) {
			key, limit = actor, maxHeldRequests
		}

		if !admit(key, limit) {
			return
		}
		defer s.inProgress.release(key)
	case c.FullPath() == "/healthz", c.FullPath() == "/readyz", c.FullPath() == "/metrics":
		return
	default:
		from := "peer/" + origin.LimitKey(c.Request)
		if !admit(from, maxAnonymousPerPeer) {
			return
		}
		defer s.inProgress.release(from)
		if !admit("", maxAnonymous) {
			return
		}
		defer s.inProgress.release("")
	}
	c.Next()
}

// isHeld reports whether a request is a stream or a long poll.
func isHeld(c *gin.Context) bool {
	query, route := c.Request.URL.Query(), routeOf(c)
	return query.Has("wait") || route == "GET /events" || (route == "GET /drills/:id" && query.Has("until"))
}

// requestCounter counts the requests in progress by key.
type requestCounter struct {
	mu    sync.Mutex
	count map[string]int
}

// acquire counts one more request for key, unless there are limit already. It reports whether it did.
func (p *requestCounter) acquire(key string, limit int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.count[key] >= limit {
		return false
	}
	p.count[key]++
	return true
}

// release records that one of key's requests has finished.
func (p *requestCounter) release(key string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count[key]--
	if p.count[key] == 0 {
		delete(p.count, key)
	}
}
