package web

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/budget"
	"github.com/meridian-gtm/meridian/web/internal/limits"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

const (
	budgetKey = "budget" // gin context key of the requestBudget

	assumedMemory = 4 << 30 // if the system does not report its memory

	bodyCopies = 6  // copies of each byte of JSON or YAML: read, converted, decoded, encoded, staged and logged
	draftCost  = 32 // bytes needed to dry-run one byte of a draft

	maxAnonymousBody = 16 << 10
)

// memoryBudget is the memory that requests may use. Each class of routes has a queue for what its requests need to visit
// the configuration. Bodies, whose cost shows only as they are read, are charged to a pool.
type memoryBudget struct {
	size         int64
	queues       sync.Map // a *limits.Queue by *routeClass
	bodies       *budget.Pool
	urgentBodies *budget.Pool
	objects      objectCounter
	controls     controlsInProgress
	waiting      limits.Waiters
}

// newMemoryBudget returns the budget of a process that may use memory bytes. Zero means unknown.
func newMemoryBudget(memory int64) *memoryBudget {
	return &memoryBudget{size: cmp.Or(memory, assumedMemory), bodies: budget.New(memory), urgentBodies: budget.New(memory)}
}

// queueOf returns the queue of a class.
func (m *memoryBudget) queueOf(class *routeClass) *limits.Queue {
	q, ok := m.queues.Load(class)
	if !ok {
		q, _ = m.queues.LoadOrStore(class, limits.NewQueue(m.size/class.part))
	}
	return q.(*limits.Queue)
}

// requestBudget is one request's share of the node's memory budget.
type requestBudget struct {
	ctx     context.Context
	memory  *memoryBudget
	lease   *budget.Lease // for the body
	arrived time.Time
	waited  time.Duration
	err     error // the first refusal; reported instead of any parse error it causes

	state         func() *policy.State
	caller, route string
	class         *routeClass // in whose queue it holds a share, or nil
	leave         func()      // gives up that share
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
	ctx, leave := b.memory.waiting.Join(b.ctx, b.arrived)
	defer leave()
	err := wait(ctx)
	b.waited += time.Since(start)
	return err == nil
}

// enter waits until ctx is done for a share in the queue of a class. Unless it fails, the caller must call leave.
func (b *requestBudget) enter(ctx context.Context, class *routeClass) (leave func(), err error) {
	q := b.memory.queueOf(class)
	cost := q.MaxCost() / class.atOnce
	if class.objectCost > 0 {
		cost = max(cost, class.objectCost*b.memory.objects.count(b.state()))
	}

	leave, err = q.Enter(ctx, b.caller, b.route, cost)
	if err != nil && b.ctx.Err() != nil { // the node is stopping, or the client is gone and reads no response
		return nil, apierr.Errorf(apierr.Unavailable, "this node is stopping; use another node")
	}
	if err != nil {
		return nil, apierr.Errorf(apierr.TooMany, "this node is busy with other %s; retry or use another node", class.what)
	}

	if !class.urgent && q.Waiting() > 0 { // a burst would leave a drain little of the CPU
		b.memory.controls.yield(ctx)
	}
	return leave, nil
}

// move exchanges the request's share for one in another class, for which it waits until ctx is done.
func (b *requestBudget) move(ctx context.Context, class *routeClass) (err error) {
	b.release()
	if class.part == 0 {
		return nil
	}

	if b.leave, err = b.enter(ctx, class); err == nil {
		b.class = class
	}
	return err
}

// admit is like move, but waits up to limits.MemoryWait.
func (b *requestBudget) admit(class *routeClass) (err error) {
	if class == planClass { // only plans are shed, as large bodies are
		b.await(func(ctx context.Context) error {
			err = b.move(ctx, class)
			return err
		})
		return err
	}

	ctx, cancel := context.WithTimeout(b.ctx, limits.MemoryWait)
	defer cancel()

	start := time.Now()
	err = b.move(ctx, class)
	b.waited += time.Since(start)
	return err
}

// release gives up the request's share in its queue, if it holds one.
func (b *requestBudget) release() {
	if b.class != nil {
		b.leave()
		b.class = nil
	}
}

// HoldsMemory reports whether others might have to wait for the request.
func (b *requestBudget) HoldsMemory() bool { return b.class != nil || b.lease.Size() > budget.Small }

// Blocking reports whether others are waiting for the request.
func (b *requestBudget) Blocking() bool {
	return b.lease.Blocking() || (b.class != nil && b.memory.queueOf(b.class).Waiting() > 0)
}

// noteRefusal tells the waiting requests if a large one is refused for its content.
func noteRefusal(c *gin.Context, status int) {
	v, _ := c.Get(budgetKey)
	b, ok := v.(*requestBudget)
	if ok && b.lease.Size() > budget.Small && (status == http.StatusRequestEntityTooLarge || status == http.StatusUnprocessableEntity) {
		b.memory.waiting.Shed(time.Since(b.arrived) - b.waited)
	}
}

// charge adds to the memory that the request uses. It waits if other requests hold the budget.
func (b *requestBudget) charge(n int64) error { return b.grow(b.lease.Grow, n) }

// grow calls one of the lease's methods to reserve n bytes. If the pool is busy, it waits up to limits.MemoryWait and
// tries once more.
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
	class, bodies := classOf(c), s.memory.bodies
	if class.urgent {
		bodies = s.memory.urgentBodies
	}

	b := &requestBudget{
		ctx: c.Request.Context(), memory: s.memory, lease: bodies.Lease(), arrived: time.Now(),
		state: s.cfg.Node.State, caller: cmp.Or(c.GetString(actorKey), "peer/"+origin.LimitKey(c.Request)), route: routeOf(c),
	}
	defer b.lease.Release()
	defer b.release()

	c.Set(budgetKey, b)
	w := limits.Pace(c, b, c.GetString(actorKey) != "")
	if !s.admit(c, class) {
		return
	}

	c.Next()
	if w.Size() >= minCompressed {
		w.Finish()
	}
}

// admit moves a request to a class, and reports whether there was room for it in time. If not, it has responded with 429.
func (s *server) admit(c *gin.Context, class *routeClass) bool {
	b := budgetOf(c)
	if class == planClass {
		b.release()
		s.yield(c)
	}

	err := b.admit(class)
	if err != nil {
		s.writeError(c, err)
	}
	return err == nil
}
