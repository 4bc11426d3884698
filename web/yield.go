package web

import (
	"context"
	"sync"
	"time"

	"github.com/gin-gonic/gin"
)

// yieldToVerdicts is middleware that lets a mass failover go before the wide reads, and before the status of every
// service.
func (s *server) yieldToVerdicts(c *gin.Context) {
	if operationOf(c).wide || (routeOf(c) == "GET /status" && c.Query("byService") == "true") {
		s.yield(c)
	}
}

// yield waits, for a few seconds at most, while the node has more urgent work.
func (s *server) yield(c *gin.Context) {
	if s.cfg.Yield != nil {
		s.cfg.Yield(c.Request.Context())
	}
}

// maxControlYield is how long a request lets new controls go first.
const maxControlYield = 10 * time.Second

// controlsInProgress counts the requests that are creating a control.
type controlsInProgress struct {
	mu    sync.Mutex
	count int
	none  chan struct{} // closed when count falls to 0
}

// begin counts a request until end is called.
func (p *controlsInProgress) begin() (end func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.count == 0 {
		p.none = make(chan struct{})
	}
	p.count++

	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()

		p.count--
		if p.count == 0 {
			close(p.none)
		}
	}
}

// yield waits until no control is being created, for maxControlYield at most.
func (p *controlsInProgress) yield(ctx context.Context) {
	p.mu.Lock()
	count, none := p.count, p.none
	p.mu.Unlock()

	if count == 0 {
		return
	}

	select {
	case <-none:
	case <-ctx.Done():
	case <-time.After(maxControlYield):
	}
}
