package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// settleFor is how long an operator's write waits for nodes that can be reached.
const settleFor = 2 * time.Second

// openWithin is how long a write waits for Raft to start.
const openWithin = 10 * time.Second

// State is the newest state this node has.
func (n *Node) State() *policy.State { return n.publisher.newest() }

// Changed is closed when State becomes another.
func (n *Node) Changed() <-chan struct{} { return n.publisher.another() }

// Propose puts a change through Raft, from whichever node it comes in at.
func (n *Node) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	if err := change.Proposable(n.State(), c.Body); err != nil {
		return policy.Outcome{}, err
	}
	store := n.awaitStore(ctx)
	if store == nil {
		return policy.Outcome{}, policy.Errorf(policy.Unavailable, "this node cannot take writes: %s", n.problem())
	}
	if n.publisher.holds() {
		return policy.Outcome{}, policy.Errorf(policy.Unavailable, "this node cannot accept writes until it has caught up; try again, or use another node")
	}
	if err := n.resolveFirst(ctx, c); err != nil {
		return policy.Outcome{}, err
	}
	out, err := store.Propose(ctx, c)
	if err == nil && !store.Held() {
		n.follow(ctx, out.Index)
	}
	return out, err
}

// awaitStore returns Raft's store, or nil if it does not run. A restarted node is ready as soon as it answers
// from its journal, which can be before Raft has opened its files. A write that comes then waits for them.
func (n *Node) awaitStore(ctx context.Context) *raftstore.Store {
	ctx, cancel := context.WithTimeout(ctx, openWithin)
	defer cancel()
	for n.store.Load() == nil && n.trouble.Load() == nil && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(reachEvery):
		}
	}
	return n.store.Load()
}

// follow waits until State is at an index or later: it is taken from the store beside whoever proposes.
func (n *Node) follow(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, settleFor)
	defer cancel()
	for moved := n.Changed(); n.State().Index < index; moved = n.Changed() {
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// SealJoinKey is the sealed verifier of a token with which nodes may join.
func (n *Node) SealJoinKey(id, token string) ([]byte, error) {
	return n.keeper.Seal("join/"+id, peer.JoinKey(token))
}

// Beacon gathers what a client has measured, to be brought in with what others have.
func (n *Node) Beacon(client netip.Addr, rtts []policy.RTT) { n.beacons.hear(client, rtts) }

// problem says why Raft is not running on this node.
func (n *Node) problem() string {
	if p := n.trouble.Load(); p != nil {
		return *p
	}
	return "it is still starting; try again"
}

// settleRequest asks a node whether it answers by a change.
type settleRequest struct {
	Index uint64 `json:"index"`
}

// Settle waits until every node that can be reached has published and
// journalled the change at index, or for two seconds, and tells how each fared.
func (n *Node) Settle(ctx context.Context, index uint64) []policy.Publication {
	here := func(ctx context.Context) (policy.Publication, error) { return n.settled(ctx, index), nil }
	replies := askAll(ctx, n, nodesOf(n.State(), ""), settleFor, "settle", settleRequest{index}, here)
	list := make([]policy.Publication, len(replies))
	for i, r := range replies {
		if list[i] = r.said; r.err != nil {
			list[i] = policy.Publication{Error: r.err.Error()}
		}
		list[i].Node, list[i].ID = r.Node, r.ID
	}
	return list
}

// settled waits for this node alone.
func (n *Node) settled(ctx context.Context, index uint64) policy.Publication {
	p := policy.Publication{Reachable: true}
	if store := n.store.Load(); n.simulated == nil && (store == nil || store.Held() || n.expelled()) { // nobody is to wait for that
		p.Error = "it is behind the others and catching up"
		return p
	}
	var err error
	if p.PublishedAt, err = n.publisher.wait(ctx, index); err != nil {
		p.Error = fmt.Sprintf("not published yet: %v", err)
		return p
	}
	if p.JournalledAt, err = n.journal.Wait(ctx, index); err != nil {
		p.Error = fmt.Sprintf("published, but not on its disk yet: %v", err)
	}
	return p
}

// answerPeers registers what other nodes ask of this one.
func (n *Node) answerPeers() {
	n.port.HandleAll("report", func(_ context.Context, from string, body []byte) ([]byte, error) { return n.answerReport(from, body) })
	n.port.Handle("settle", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var req settleRequest
		if err := json.Unmarshal(body, &req); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		ctx, cancel := context.WithTimeout(ctx, settleFor-100*time.Millisecond)
		defer cancel()
		return json.Marshal(n.settled(ctx, req.Index))
	})
	n.answerNotified()
	n.port.Handle("can-sign", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.dns.CanSign() == nil) })
	n.port.HandleAll("announce", n.announced)
	n.port.HandleAll("assignment", n.assigned)
	n.port.HandleAll("renew", n.renewed)
	n.port.Handle("evidence", func(_ context.Context, _ string, body []byte) ([]byte, error) { return askedEvidence(n.prober, body) })
	n.port.Handle("resolve", func(ctx context.Context, _ string, body []byte) ([]byte, error) { return n.lookups.asked(ctx, body) })
	n.port.Handle("probe", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return askedProbe(ctx, n.prober, n.checks.of(n.State()).get, body)
	})
	n.port.Handle("status", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var ask statusRequest
		if err := json.Unmarshal(body, &ask); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(n.told(ask))
	})
}

// heardReport takes another vantage's report.
func (n *Node) heardReport(from string, body []byte) ([]byte, error) {
	var r policy.Report
	if err := r.UnmarshalBinary(body); err != nil {
		return nil, err
	}
	if r.Vantage != from {
		return nil, policy.Errorf(policy.Invalid, "a report of vantage %s from node %s", r.Vantage, from)
	}
	n.takeReport(r)
	return nil, nil
}

// Snapshot is what queries that come now are answered from.
func (n *Node) Snapshot() (*snapshot.Snapshot, error) {
	s := n.publisher.snapshot()
	if s == nil {
		return nil, policy.Errorf(policy.Unavailable, "this node has no state yet; it is still starting")
	}
	return s, nil
}

// Draft compiles a state on the side.
func (n *Node) Draft(s *policy.State) (*snapshot.Snapshot, error) {
	_, local := n.publisher.given()
	return snapshot.Compile(n.publisher.snapshot(), n.foreseen(s), local)
}

// Events sends what happened after seq, then what happens, until ctx ends.
func (n *Node) Events(ctx context.Context, after uint64) <-chan policy.Event {
	return n.events.watch(ctx, after)
}

// Open decrypts what Seal made under the same name.
func (n *Node) Open(name string, sealed []byte) ([]byte, error) { return n.keeper.open(name, sealed) }

// Seal encrypts a value under the cluster's key.
func (n *Node) Seal(name string, value []byte) ([]byte, error) { return n.keeper.Seal(name, value) }

// Ready is nil once the node answers DNS by its state, and so knows who may write.
func (n *Node) Ready() error {
	at, _, err := n.publisher.position()
	store := n.store.Load()
	switch {
	case n.expelled():
		return errors.New(n.problem())
	case n.publisher.distrusts():
		return errors.New("this node's state differed from the majority's; it will answer again after it rejoins and catches up")
	case err != nil:
		return fmt.Errorf("the newest state cannot be compiled: %w", err)
	case at.Index > 0:
		return n.dns.CanSign()
	case store != nil && store.Held():
		return fmt.Errorf("this node is catching up with the others, and is at change %d", store.Reached().Index)
	}
	return fmt.Errorf("no state is published yet: %s", n.problem())
}
