// Package timeout limits the time of a probe without counting the round trips to its server.
//
// An exchange is a request and its reply, or the wait for a server's greeting. Each exchange on a connection postpones
// the deadline by the connection's lowest round-trip time. That credit is given when the exchange begins, because no reply
// can arrive sooner, and the next exchange begins only after a reply. A long reply also gets the round trips of TCP's
// slow start. Connecting, the server's work, queues and retransmissions all count towards the timeout.
package timeout

import (
	"context"
	"sync"
	"time"
)

// A Context expires after a timeout plus the credit of its connections. Unlike that of other contexts, its deadline moves.
type Context struct {
	context.Context

	parent    context.Context
	cancel    context.CancelCauseFunc
	base      time.Time // the deadline without any credit
	maxCredit time.Duration

	mu    sync.Mutex
	timer *time.Timer
	conns []*Conn
}

type contextKey struct{}

// New returns a Context whose connections can add up to maxCredit to timeout.
func New(parent context.Context, timeout, maxCredit time.Duration) (*Context, context.CancelFunc) {
	c := &Context{parent: parent, base: time.Now().Add(timeout), maxCredit: maxCredit}
	c.Context, c.cancel = context.WithCancelCause(parent)

	c.mu.Lock()
	defer c.mu.Unlock()

	c.timer = time.AfterFunc(timeout, c.expire)
	return c, func() {
		c.cancel(nil)
		c.timer.Stop()
	}
}

// Fork returns a context for concurrent requests to another server. It has its own timeout and credit, so it can outlast
// the Context in ctx.
func Fork(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if c, ok := ctx.Value(contextKey{}).(*Context); ok {
		return New(c.parent, timeout, c.maxCredit)
	}
	return context.WithTimeout(ctx, timeout)
}

// Distance returns the time that a probe has spent on round trips so far, including that of its first handshake. It is 0
// unless ctx derives from a Context.
func Distance(ctx context.Context) time.Duration {
	c, ok := ctx.Value(contextKey{}).(*Context)
	if !ok {
		return 0
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.conns) == 0 {
		return 0
	}
	_, handshake := c.conns[0].measure()
	return handshake + c.ownDeadline().Sub(c.base)
}

// Deadline returns the time at which c expires unless it gets more credit.
func (c *Context) Deadline() (deadline time.Time, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	deadline = c.ownDeadline()
	if outer, ok := c.parent.Deadline(); ok && outer.Before(deadline) {
		return outer, true
	}
	return deadline, true
}

// Err returns context.DeadlineExceeded once c has expired.
func (c *Context) Err() error {
	err := c.Context.Err()
	if err != nil && context.Cause(c.Context) == context.DeadlineExceeded {
		return context.DeadlineExceeded
	}
	return err
}

// Value implements context.Context.
func (c *Context) Value(key any) any {
	if key == (contextKey{}) {
		return c
	}
	return c.Context.Value(key)
}

// ownDeadline is like Deadline, but ignores the parent. The lock must be held.
func (c *Context) ownDeadline() time.Time {
	var credit time.Duration
	for _, conn := range c.conns {
		roundTrips, rtt := conn.measure()
		credit += time.Duration(roundTrips) * rtt
	}
	return c.base.Add(min(credit, c.maxCredit))
}

// expire cancels c, or restarts the timer if the deadline has moved.
func (c *Context) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if left := time.Until(c.ownDeadline()); left > 0 {
		c.timer.Reset(left)
		return
	}
	c.cancel(context.DeadlineExceeded)
}
