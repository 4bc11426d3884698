package node

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// reply is what a member said, or why it said nothing.
type reply[T any] struct {
	policy.Member
	said       T // zero with an err
	err        error
	asked, got time.Time
}

// askAll asks all members the same question at once, and lists what each of them said in time, in the order of members.
// Where this node is among them, here answers.
// Nobody waits for a member that has been silent for a while. It is only asked for its status, which is to show
// who can be reached.
func askAll[T any](ctx context.Context, n *Node, members []policy.Member, within time.Duration, name string, in any, here func(context.Context) (T, error)) []reply[T] {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	replies := make([]reply[T], len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			r := &replies[i]
			r.Member, r.asked = m, time.Now()
			switch silence := n.hearing.silence(m.ID); {
			case m.ID == n.id():
				r.said, r.err = here(ctx)
			case silence > 0 && name != "status":
				r.err = policy.Errorf(policy.Unavailable, "no contact for %s", policy.Duration(silence).Brief())
			default:
				r.err = n.call(ctx, m.Cluster, name, in, &r.said)
			}
			r.got = time.Now()
			if r.err != nil {
				r.said = *new(T) // an answer that is broken may have been read in part
			}
		})
	}
	all.Wait()
	return replies
}

// call asks another member something, as JSON.
func (n *Node) call(ctx context.Context, addr, name string, in, out any) error {
	if n.simulated != nil {
		return n.simulated(ctx, addr, name, in, out)
	}
	return callJSON(ctx, n.port, addr, name, in, out)
}

// callJSON asks another member something. out may be nil.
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

// nodesOf lists the members that are nodes, but for one.
func nodesOf(s *policy.State, but string) []policy.Member {
	var list []policy.Member
	for id, m := range s.Members.All {
		if id != but && !m.Agent {
			list = append(list, m)
		}
	}
	return list
}

// vantagesOf lists all members: agents probe as nodes do.
func vantagesOf(s *policy.State) []policy.Member {
	var list []policy.Member
	for _, m := range s.Members.All {
		list = append(list, m)
	}
	return list
}
