package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/budget"
)

const (
	budgetKey  = "budget" // gin context key of the requestBudget
	budgetWait = 20 * time.Second

	bodyCopies = 6       // copies of each byte of JSON or YAML: read, converted, decoded, encoded, staged and logged
	objectCost = 1 << 10 // bytes needed to list or compare one configuration object
	draftCost  = 32      // bytes needed to dry-run one byte of a draft

	maxAnonymousBody = 16 << 10
	// Requests that are too small for the memory budget are limited by their number.
	maxUploads          = 1024 // with a body, per token or session
	maxAnonymous        = 512
	maxAnonymousPerPeer = 128
)

// configCopyingRoutes lists the routes that use memory in proportion to the configuration and do not take a plan slot.
var configCopyingRoutes = map[string]bool{
	"GET /config": true, "GET /revisions/:revision": true, "GET /revisions/:revision/config": true,
	"POST /revisions/:revision/rollback": true, "GET /drafts/:id": true, "POST /backup": true,
}

// requestBudget is one request's share of the node's memory budget.
type requestBudget struct {
	ctx     context.Context
	lease   *budget.Lease
	waiting *waitingRequests
	arrived time.Time
	waited  time.Duration
	err     error // the first refusal; reported instead of any parse error it causes
}

// budgetOf returns the request's memory budget.
func budgetOf(c *gin.Context) *requestBudget { return c.MustGet(budgetKey).(*requestBudget) }

// budgetError returns the reason that a request ran out of budget, or nil.
func budgetError(c *gin.Context) error {
	if b, ok := c.Get(budgetKey); ok {
		return b.(*requestBudget).err
	}
	return nil
}

// await calls wait with a context that ends when the request has waited too long, and reports whether wait succeeded.
func (b *requestBudget) await(wait func(context.Context) error) bool {
	start := time.Now()
	ctx, leave := b.waiting.join(b.ctx, b.arrived)
	defer leave()
	err := wait(ctx)
	b.waited += time.Since(start)
	return err == nil
}

// noteRefusal tells the waiting requests if a large one is refused for its content.
func noteRefusal(c *gin.Context, status int) {
	v, _ := c.Get(budgetKey)
	b, ok := v.(*requestBudget)
	if ok && b.lease.Size() > budget.Small && (status == http.StatusRequestEntityTooLarge || status == http.StatusUnprocessableEntity) {
		b.waiting.shed(time.Since(b.arrived) - b.waited)
	}
}

// charge adds to the memory that the request uses. It waits if other requests hold the budget.
func (b *requestBudget) charge(n int64) error { return b.grow(b.lease.Grow, n) }

// grow calls one of the lease's methods to reserve n bytes. If the pool is busy, it waits up to budgetWait and tries
// once more.
func (b *requestBudget) grow(grow func(int64) error, n int64) error {
	if b.err != nil {
		return b.err
	}

	err := grow(n)
	if errors.Is(err, budget.ErrBusy) {
		if !b.await(b.lease.Wait) {
			b.err = apierr.Errorf(apierr.TooMany, "this node is busy with other large requests; retry or use another node")
			return b.err
		}
		err = grow(n)
	}

	if err != nil {
		b.err = apierr.Errorf(tooLarge, "the request is %v; send it in smaller parts, or give every node more memory", err)
	}
	return b.err
}

// chargedBody charges for a body as it arrives, so that a client cannot hold memory just by announcing a length.
type chargedBody struct {
	io.Reader
	budget *requestBudget
}

// Read charges the request's memory budget for the bytes read, and fails if the budget refuses.
func (b chargedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if refusal := b.budget.charge(bodyCopies * int64(n)); refusal != nil {
		return 0, refusal
	}
	return n, err
}

// limitMemory is middleware that gives a request its budget, and holds it until the response has been written.
func (s *server) limitMemory(c *gin.Context) {
	b := &requestBudget{ctx: c.Request.Context(), lease: s.memory.Lease(), waiting: &s.waiting, arrived: time.Now()}
	defer b.lease.Release()

	c.Set(budgetKey, b)
	paceRequest(c, b.lease)
	if route := routeOf(c); configCopyingRoutes[route] {
		state := s.cfg.Node.State()
		cost := state.IDs.Len() * objectCost
		if draft, ok := state.Drafts.Get(c.Param("id")); ok {
			cost += len(draft.Body) * draftCost
		}
		if err := b.grow(b.lease.Share, int64(cost)); err != nil {
			s.writeError(c, err)
		}
	}
	c.Next()
}

// limitConcurrency bounds the requests in progress that are anonymous or have a body. HTTP/2 multiplies what the limit
// on connections allows by a hundred.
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
		markAuthenticated(c.Request.Context())
		if c.Request.ContentLength == 0 || !admit(actor, maxUploads) {
			return
		}
		defer s.inProgress.release(actor)
	case c.FullPath() == "/healthz", c.FullPath() == "/readyz", c.FullPath() == "/metrics":
		return
	default:
		from := "peer/" + rateLimitKey(c.Request)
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
