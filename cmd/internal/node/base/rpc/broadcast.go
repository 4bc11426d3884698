package rpc

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Client makes calls from this node to other members.
type Client struct {
	Self func() string // returns this node's member ID
	// Silence returns how long a member has sent no report, or 0 if that is no longer than SilentAfter.
	Silence func(id string) time.Duration
	// Exchange makes one call, as [peer.Exchange] does. Simulations replace it.
	Exchange func(ctx context.Context, addr, name string, in, out any) error
	// Leader returns the leader, or the zero value if there is none. It may be nil.
	Leader func() policy.Member

	edgeTimeout time.Duration // 0 for that of the other members
}

// Ask is like [peer.Ask].
func (c *Client) Ask[In, Out any](ctx context.Context, addr string, call peer.Call[In, Out], in In) (none Out, _ error) {
	var out Out
	if err := c.Exchange(ctx, addr, call.Name, in, &out); err != nil {
		return none, err
	}
	return out, nil
}

// WriteWait is how long a write waits for edges. It allows for a round trip between continents.
const WriteWait = 500 * time.Millisecond

// ErrSlow is the error of an edge that is heard, but has not replied within the time of [Client.WaitingForEdges].
var ErrSlow = apierr.Errorf(apierr.Unavailable, "it has not replied yet")

// WaitingForEdges returns a client whose broadcasts wait no longer than timeout for an edge.
func (c *Client) WaitingForEdges(timeout time.Duration) *Client {
	brief := *c
	brief.edgeTimeout = timeout
	return &brief
}

// CallingAll returns a client whose broadcasts also call the members that are silent.
func (c *Client) CallingAll() *Client {
	all := *c
	all.Silence = func(string) time.Duration { return 0 }
	return &all
}

// SilentAfter is how long a member may send no report before broadcasts stop waiting for it. Reports come at least once
// a second.
const SilentAfter = 3 * time.Second

// silentTimeout limits CallStatus to a silent member.
const silentTimeout = time.Second

// Reply is one member's response to a broadcast, or the reason that there is none.
type Reply[T any] struct {
	policy.Member
	Value              T // the zero value if the call failed
	Err                error
	SentAt, ReceivedAt time.Time
}

// Broadcast makes the same call to all members concurrently, and returns their replies in the order of members. If this
// node is among them, local answers for it.
//
// A member that has been silent for a while gets an error without being called, so that it delays nothing. [CallStatus]
// is the exception, because its purpose is to show which members can be reached. A silent edge does not get even that,
// because some are always down.
func Broadcast[In, Out any](ctx context.Context, c *Client, members []policy.Member, timeout time.Duration, call peer.Call[In, Out], in In, local func(context.Context) (Out, error)) []Reply[Out] {
	return broadcast(ctx, c, members, timeout, call.Name, in, local)
}

// broadcast is Broadcast without the type of the request.
func broadcast[T any](ctx context.Context, c *Client, members []policy.Member, timeout time.Duration, name string, in any, local func(context.Context) (T, error)) []Reply[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	replies := make([]Reply[T], len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			r := &replies[i]
			r.Member, r.SentAt = m, time.Now()
			switch silence, self := c.Silence(m.ID), m.ID == c.Self(); {
			case self && local == nil: // the caller listed the others before this node had loaded its ID
				r.Err = apierr.Errorf(apierr.Unavailable, "this node is starting")
			case self:
				r.Value, r.Err = local(ctx)
			case silence > 0 && (name != CallStatus.Name || m.Edge):
				r.Err = apierr.Errorf(apierr.Unavailable, "no contact for %s", units.Duration(silence).Brief())
			case silence > 0:
				brief, cancel := context.WithTimeout(ctx, silentTimeout)
				defer cancel()
				r.Err = c.Exchange(brief, m.Cluster, name, in, &r.Value)
			case m.Edge && c.edgeTimeout > 0:
				r.Value, r.Err = callBriefly[T](ctx, c, m.Cluster, name, in)
			default:
				r.Err = c.Exchange(ctx, m.Cluster, name, in, &r.Value)
			}

			r.ReceivedAt = time.Now()
			if r.Err != nil {
				r.Value = *new(T) // a malformed response may be partly decoded
			}
		})
	}

	all.Wait()
	return replies
}

// callBriefly makes a call, and returns ErrSlow after c.edgeTimeout. The call goes on until the deadline of ctx, because
// ending it would close its connection, and make the next one slower still.
func callBriefly[T any](ctx context.Context, c *Client, addr, name string, in any) (none T, _ error) {
	deadline, _ := ctx.Deadline()
	done := make(chan Reply[T], 1)
	go func() {
		ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
		defer cancel()

		var r Reply[T]
		r.Err = c.Exchange(ctx, addr, name, in, &r.Value)
		done <- r
	}()

	select {
	case r := <-done:
		return r.Value, r.Err
	case <-time.After(c.edgeTimeout):
		return none, ErrSlow
	case <-ctx.Done():
		return none, ctx.Err()
	}
}
