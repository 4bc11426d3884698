package node

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// A node keeps polling the addresses in cluster.join, for two reasons. If so many nodes move at once that no leader can
// be elected, their new addresses cannot be committed. And a cluster that was recovered twice is two clusters, which
// have no other contact.
const (
	lookEvery = time.Second // without a leader
	ledEvery  = 5           // with a leader, only one poll in this many runs
)

// whereabouts holds the results of polling cluster.join.
type whereabouts struct {
	mu    sync.Mutex
	moved map[string]move // by member ID
	rival map[string]bool // nodes of a diverged cluster; true after two polls, as a new member is not known everywhere at once
}

// move is a member's recorded address, and the one at which it responds.
type move struct{ from, to string }

// found returns the address at which a member was found, or "".
func (w *whereabouts) found(id string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.moved[id].to
}

// where returns the address at which to reach a member that the state or Raft lists at addr.
func (n *manager) where(id, addr string) string {
	if to := n.met.found(id); to != "" {
		return to
	}
	return recorded(n.state(), id, addr)
}

// recorded returns addr, Raft's address for a member, unless the state gives that to another member, in which case it
// returns the member's recorded address. Raft allows no duplicate addresses, so it cannot follow two members that swap
// theirs.
func recorded(s *policy.State, id, addr string) string {
	for other, m := range s.Members.All {
		if other == id || m.Cluster != addr {
			continue
		}
		if record, ok := s.Members.Get(id); ok {
			return record.Cluster
		}
	}
	return addr
}

// note records the address at which a member responds.
func (w *whereabouts) note(m policy.Member, at string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.moved == nil {
		w.moved = map[string]move{}
	}
	w.moved[m.ID] = move{m.Cluster, at}
}

// settle forgets the moves that both the state and Raft have recorded.
func (w *whereabouts) settle(s *policy.State, servers []raftstore.Server) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.moved, func(id string, m move) bool {
		record, ok := s.Members.Get(id)
		return !ok || (record.Cluster != m.from || m.from == m.to) && slices.ContainsFunc(servers, func(r raftstore.Server) bool { return r.ID == id && recorded(s, id, r.Addr) == record.Cluster })
	})
}

// amiss raises an alarm for each node that belongs to a diverged copy of this cluster.
func (w *whereabouts) amiss(a *policy.Amiss) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, at := range slices.Sorted(maps.Keys(w.rival)) {
		if w.rival[at] {
			a.Alarm("%s is in another cluster that was recovered from the same original, and the two have diverged. Keep one. "+
				"Stop the other's nodes, and start each with an empty data directory, cluster.join and MERIDIAN_TOKEN", at)
		}
	}
}

// look polls the cluster.join addresses until ctx is done, to find members that have moved and to detect a split
// cluster.
func (n *manager) look(ctx context.Context) error {
	looks := 0
	return every(ctx, lookEvery, func() {
		store := n.store.Load()
		if store == nil || n.expelled() {
			return
		}
		looks++
		led := n.leaders.leaderless() == 0
		if led {
			n.met.settle(n.state(), store.Status().Servers)
		}
		if led && looks%ledEvery != 0 {
			return
		}
		limit, cancel := context.WithTimeout(ctx, lookEvery)
		defer cancel()
		rival := map[string]bool{}
		var asking sync.WaitGroup
		for _, addr := range n.cfg.Cluster.Join {
			asking.Go(func() { n.meet(limit, addr, led, rival) })
		}
		asking.Wait()
		if !led {
			_ = n.announce(limit) // tell them this node's address; the periodic announcement logs errors
			return
		}
		n.met.mu.Lock()
		n.met.rival = rival
		n.met.mu.Unlock()
	})
}

// meet asks the node at addr for its status, and records whether it has moved or belongs to a diverged cluster.
func (n *manager) meet(ctx context.Context, addr string, led bool, rival map[string]bool) {
	var told toldStatus
	if err := n.peers.call(ctx, addr, "status", struct{}{}, &told); err != nil {
		n.turnedAway(err, addr)
		return
	}
	s, id := n.state(), told.ID
	m, known := s.Members.Get(id)
	switch {
	case id == "" || id == n.id.get():
	case known && !led:
		n.met.note(m, addr)
	case known && m.Cluster != addr && !n.hears(id): // it may be unable to reach any node to announce itself
		n.log.Info("a member answers at another address", "member", m.Node, "from", m.Cluster, "to", addr)
		m.Cluster = addr
		if err := n.record(ctx, m); err != nil {
			n.log.Warn("could not record the new address; retrying", "member", m.Node, "error", err)
		}
	case !known && led && !s.Removed.Has(id) && s.Epoch > 1:
		at := told.Node + " at " + addr
		n.met.mu.Lock()
		defer n.met.mu.Unlock()
		_, again := n.met.rival[at]
		rival[at] = again
	}
}
