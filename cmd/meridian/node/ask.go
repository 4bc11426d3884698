package node

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// rpcClient makes calls from this node to other members.
type rpcClient struct {
	self func() string // returns this node's member ID
	// silence returns how long a member has sent no report, or 0 if that is no longer than silentAfter.
	silence func(id string) time.Duration
	// call makes one call, as callJSON does. Simulations replace it.
	call func(ctx context.Context, addr, name string, in, out any) error
}

// reply is one member's response to a broadcast, or the reason that there is none.
type reply[T any] struct {
	policy.Member
	value              T // the zero value if the call failed
	err                error
	sentAt, receivedAt time.Time
}

// broadcast makes the same call to all members concurrently, and returns their replies in the order of members. If this
// node is among them, local answers for it.
//
// A member that has been silent for a while gets an error without being called, so that it delays nothing. The "status"
// call is the exception, because its purpose is to show which members can be reached.
func broadcast[T any](ctx context.Context, c *rpcClient, members []policy.Member, timeout time.Duration, name string, in any, local func(context.Context) (T, error)) []reply[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	replies := make([]reply[T], len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			r := &replies[i]
			r.Member, r.sentAt = m, time.Now()
			switch silence := c.silence(m.ID); {
			case m.ID == c.self():
				r.value, r.err = local(ctx)
			case silence > 0 && name != "status":
				r.err = policy.Errorf(policy.Unavailable, "no contact for %s", policy.Duration(silence).Brief())
			default:
				r.err = c.call(ctx, m.Cluster, name, in, &r.value)
			}
			r.receivedAt = time.Now()
			if r.err != nil {
				r.value = *new(T) // a malformed response may be partly decoded
			}
		})
	}
	all.Wait()
	return replies
}

// callJSON makes a call on the cluster port with a JSON request and response. out may be nil.
func callJSON(ctx context.Context, p *peer.Port, addr, name string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	answer, err := p.Call(ctx, addr, name, body)
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(answer, out)
}

// nodeMembers returns the members that are nodes, not agents, leaving out the one with the ID except.
func nodeMembers(s *policy.State, except string) []policy.Member {
	var list []policy.Member
	for id, m := range s.Members.All {
		if id != except && !m.Agent {
			list = append(list, m)
		}
	}
	return list
}

// vantageMembers returns all members, since both nodes and agents probe.
func vantageMembers(s *policy.State) []policy.Member {
	var list []policy.Member
	for _, m := range s.Members.All {
		list = append(list, m)
	}
	return list
}
