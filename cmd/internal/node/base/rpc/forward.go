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

// CallForward asks a node to make a call to another. [ForwardHandler] serves it.
const CallForward = "forward-read"

// forwardAfter is how long a direct call may take before the leader is asked as well.
const forwardAfter = 300 * time.Millisecond

// forwardable lists the calls that only read, and whose replies do not depend on the caller.
var forwardable = map[string]bool{
	"window": true, "departures": true, "led": true, "outside": true, "series": true, "residual": true, "sources": true, "site": true,
}

// A forwarded is a call that is meant for the member with the ID To.
type forwarded[T any] struct {
	To   string `json:"to"`
	Name string `json:"name"`
	In   T      `json:"in"`
}

// Gather is like [Broadcast] for a forwardable call, but also asks through the leader if a member does not reply. Two
// followers may both have every change, although the link between them is cut.
func Gather[T any](ctx context.Context, c *Client, members []policy.Member, timeout time.Duration, name string, in any, local func(context.Context) (T, error)) []Reply[T] {
	var leader policy.Member
	if c.Leader != nil {
		leader = c.Leader()
	}
	if leader.ID == "" || leader.ID == c.Self() {
		return Broadcast(ctx, c, members, timeout, name, in, local)
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	replies := make([]Reply[T], len(members))
	var all sync.WaitGroup
	for i, m := range members {
		direct := func(ctx context.Context) Reply[T] {
			return Broadcast(ctx, c, []policy.Member{m}, timeout, name, in, local)[0]
		}
		indirect := func(ctx context.Context) Reply[T] {
			r := Broadcast[T](ctx, c, []policy.Member{leader}, timeout, CallForward, forwarded[any]{m.ID, name, in}, local)[0]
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

// ForwardHandler returns the handler of [CallForward].
func ForwardHandler(c *Client, state func() *policy.State) peer.Handler {
	return func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var call forwarded[json.RawMessage]
		if err := json.Unmarshal(body, &call); err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}

		m, ok := state().Members.Get(call.To)
		if !ok || m.ID == c.Self() || !forwardable[call.Name] {
			return nil, apierr.Errorf(apierr.Invalid, "cannot forward the call %.40q to the member %.40q", call.Name, call.To)
		}

		r := Broadcast[json.RawMessage](ctx, c, []policy.Member{m}, ConfirmTimeout, call.Name, call.In, nil)[0]
		return r.Value, r.Err
	}
}
