package rpc

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// CallForward asks a node to make a call to another. [Forwarder.Serve] serves it.
var CallForward = peer.Call[forwarded, peer.Raw]{Name: "forward-read"}

// forwardAfter is how long a direct call may take before the leader is asked as well.
const forwardAfter = 300 * time.Millisecond

// A forwarded is a call that is meant for the member with the ID To.
type forwarded struct {
	To   string          `json:"to"`
	Name string          `json:"name"`
	In   json.RawMessage `json:"in"`
}

// Gather is like [Broadcast] for a call that is [peer.Spec.Forwardable], but also asks through the leader if a member
// does not reply. Two followers may both have every change, although the link between them is cut.
func Gather[In, Out any](ctx context.Context, c *Client, members []policy.Member, timeout time.Duration, call peer.Call[In, Out], in In, local func(context.Context) (Out, error)) []Reply[Out] {
	var leader policy.Member
	if c.Leader != nil {
		leader = c.Leader()
	}
	if leader.ID == "" || leader.ID == c.Self() {
		return Broadcast(ctx, c, members, timeout, call, in, local)
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	replies := make([]Reply[Out], len(members))
	var all sync.WaitGroup
	for i, m := range members {
		direct := func(ctx context.Context) Reply[Out] {
			return Broadcast(ctx, c, []policy.Member{m}, timeout, call, in, local)[0]
		}
		indirect := func(ctx context.Context) Reply[Out] {
			body, err := json.Marshal(in)
			if err != nil {
				return Reply[Out]{Member: m, Err: err}
			}

			r := broadcast(ctx, c, []policy.Member{leader}, timeout, CallForward.Name, forwarded{m.ID, call.Name, body}, local)[0]
			r.Member = m
			return r
		}

		all.Go(func() {
			if m.ID == c.Self() || m.ID == leader.ID || (m.Edge && c.edgeTimeout > 0) {
				replies[i] = direct(ctx)
			} else {
				replies[i] = hedge(ctx, direct, indirect)
			}
		})
	}

	all.Wait()
	return replies
}

// hedge makes the direct call, and the indirect one if that fails or is slow. It returns the first reply, or else the
// direct call's error.
func hedge[T any](ctx context.Context, direct, indirect func(context.Context) Reply[T]) Reply[T] {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	delay, endDelay := context.WithTimeout(ctx, forwardAfter)
	defer endDelay()

	other := make(chan Reply[T], 1)
	go func() {
		defer close(other)

		<-delay.Done()
		if ctx.Err() != nil {
			return
		}
		if r := indirect(ctx); r.Err == nil {
			other <- r
			cancel()
		}
	}()

	r := direct(ctx)
	if r.Err == nil {
		return r
	}

	endDelay()
	if second, ok := <-other; ok {
		return second
	}
	return r
}

// A Forwarder makes calls for other nodes.
type Forwarder struct {
	Peers   *Client
	State   func() *policy.State
	Allowed func(name string) bool // as [peer.Port.Forwardable]
}

// Serve serves [CallForward]. It passes on the reply as it came.
func (f Forwarder) Serve(ctx context.Context, _ string, call forwarded) (peer.Raw, error) {
	m, ok := f.State().Members.Get(call.To)
	if !ok || m.ID == f.Peers.Self() || !f.Allowed(call.Name) {
		return nil, apierr.Errorf(apierr.Invalid, "cannot forward the call %.40q to the member %.40q", call.Name, call.To)
	}

	r := broadcast[json.RawMessage](ctx, f.Peers, []policy.Member{m}, ConfirmTimeout, call.Name, call.In, nil)[0]
	return peer.Raw(r.Value), r.Err
}
