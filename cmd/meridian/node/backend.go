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

// settleFor is how long a write waits for the reachable nodes to publish it.
const settleFor = 2 * time.Second

// openWithin is how long a write waits for Raft to start.
const openWithin = 10 * time.Second

// State returns this node's newest state.
func (n *Node) State() *policy.State { return n.publisher.newest() }

// Changed returns a channel that is closed when the state next changes.
func (n *Node) Changed() <-chan struct{} { return n.publisher.another() }

// Propose commits a change through Raft. Any node accepts changes, and forwards them to the leader.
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

// awaitStore returns the Raft store, waiting for it to start, or nil if it is not running. A restarted node is ready as
// soon as it serves its journal, which can be before Raft has opened its files.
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

// follow waits until State has reached index. Another goroutine copies states from the store, so State can lag a
// proposal that has returned.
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

// SealJoinKey returns the sealed verifier for a token with which nodes may join.
func (n *Node) SealJoinKey(id, token string) ([]byte, error) {
	return n.keeper.Seal("join/"+id, peer.JoinKey(token))
}

// Beacon records round-trip times that a client has measured. They are committed later, together with those of other
// clients.
func (n *Node) Beacon(client netip.Addr, rtts []policy.RTT) { n.beacons.hear(client, rtts) }

// problem returns the reason that Raft is not running on this node.
func (n *Node) problem() string {
	if p := n.trouble.Load(); p != nil {
		return *p
	}
	return "it is still starting; try again"
}

// settleRequest asks a node to confirm that it has published and journalled the change at Index.
type settleRequest struct {
	Index uint64 `json:"index"`
}

// Settle waits up to two seconds for every reachable node to publish and journal the change at index, and returns each
// node's result.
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

// settled waits until this node has published and journalled the change at index.
func (n *Node) settled(ctx context.Context, index uint64) policy.Publication {
	p := policy.Publication{Reachable: true}
	if store := n.store.Load(); n.simulated == nil && (store == nil || store.Held() || n.expelled()) { // writes do not wait for such a node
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

// answerPeers registers the handlers for calls from other members.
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

// heardReport decodes and records a report, which must be the sender's own.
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

// Snapshot returns the snapshot from which queries are being answered.
func (n *Node) Snapshot() (*snapshot.Snapshot, error) {
	s := n.publisher.snapshot()
	if s == nil {
		return nil, policy.Errorf(policy.Unavailable, "this node has no state yet; it is still starting")
	}
	return s, nil
}

// Draft compiles a hypothetical state without publishing it.
func (n *Node) Draft(s *policy.State) (*snapshot.Snapshot, error) {
	_, local := n.publisher.given()
	return snapshot.Compile(n.publisher.snapshot(), n.foreseen(s), local)
}

// Events returns a channel of the events after the given sequence number, followed by new ones, until ctx is done.
func (n *Node) Events(ctx context.Context, after uint64) <-chan policy.Event {
	return n.events.watch(ctx, after)
}

// Open decrypts a value that Seal encrypted under the same name.
func (n *Node) Open(name string, sealed []byte) ([]byte, error) { return n.keeper.open(name, sealed) }

// Seal encrypts a value with the cluster key.
func (n *Node) Seal(name string, value []byte) ([]byte, error) { return n.keeper.Seal(name, value) }

// Ready returns nil once the node serves DNS from a state, and therefore knows the API tokens. Otherwise it returns the
// reason.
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
