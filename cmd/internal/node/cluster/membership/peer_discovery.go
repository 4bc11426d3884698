package membership

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/raftstore"
)

// A node keeps polling the addresses at which its cluster may be, for two reasons. If so many nodes move at once that no
// leader can be elected, their new addresses cannot be committed. And a cluster that was recovered twice is two clusters,
// which have no other contact. A follower polls only those in cluster.join, because the leader polls the rest.
const (
	discoveryInterval = time.Second // without a leader
	pollsWithLeader   = 5           // with a leader, only one poll in this many runs
)

// peerDiscovery holds the results of those polls.
type peerDiscovery struct {
	mu       sync.Mutex
	moved    map[string]move // by member ID
	diverged map[string]bool // nodes of a diverged cluster; true after two polls, as a new member is not known everywhere at once
	answered []string        // the addresses of the other nodes that replied to the last poll
}

// lastAnswered returns the addresses of the other nodes that replied to the last poll.
func (d *peerDiscovery) lastAnswered() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.answered
}

// move is a member's recorded address, and the one at which it responds.
type move struct{ from, to string }

// foundAddress returns the address at which a member was found, or "".
func (d *peerDiscovery) foundAddress(id string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.moved[id].to
}

// AddressOf returns the address at which to reach a member that the state or Raft lists at addr.
func (m *Manager) AddressOf(id, addr string) string {
	if to := m.discovery.foundAddress(id); to != "" {
		return to
	}
	return recordedAddress(m.State(), id, addr)
}

// recordedAddress returns addr, Raft's address for a member, unless the state gives that to another member, in which
// case it returns the member's recorded address. Raft allows no duplicate addresses, so it cannot follow two members
// that swap theirs.
func recordedAddress(s *policy.State, id, addr string) string {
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

// noteAddress records the address at which a member responds.
func (d *peerDiscovery) noteAddress(m policy.Member, at string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.moved == nil {
		d.moved = map[string]move{}
	}
	d.moved[m.ID] = move{m.Cluster, at}
}

// forgetRecorded forgets the moves that both the state and Raft have recorded.
func (d *peerDiscovery) forgetRecorded(s *policy.State, servers []raftstore.Server) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.moved, func(id string, m move) bool {
		record, ok := s.Members.Get(id)
		return !ok || ((record.Cluster != m.from || m.from == m.to) && slices.ContainsFunc(servers, func(r raftstore.Server) bool { return r.ID == id && recordedAddress(s, id, r.Addr) == record.Cluster }))
	})
}

// addAlarms raises an alarm for each node that belongs to a diverged copy of this cluster.
func (d *peerDiscovery) addAlarms(a *policy.Alarms) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, at := range slices.Sorted(maps.Keys(d.diverged)) {
		if d.diverged[at] {
			alarm.ClusterSplit.Raise(a, "%s is in another cluster: a disaster recovery split the original cluster into two, and the two have diverged. Choose one to keep. Stop the other's nodes, and start each with an empty data directory, cluster.join and MERIDIAN_TOKEN", at)
		}
	}
}

// RunDiscovery polls other nodes until ctx is done, to find members that have moved and to detect a split cluster.
func (m *Manager) RunDiscovery(ctx context.Context) error {
	count := 0
	return timing.Every(ctx, discoveryInterval, func() {
		store := m.store.Load()
		if store == nil || m.IsRemoved() {
			return
		}

		count++
		hasLeader := m.Leaders.Leaderless() == 0
		if hasLeader {
			m.discovery.forgetRecorded(m.State(), store.Status().Servers)
		}
		if hasLeader && count%pollsWithLeader != 0 {
			return
		}

		addrs := m.Config.Cluster.Join
		if !hasLeader || m.Leaders.LeaderID() == m.ID.Get() {
			addrs = m.Trust.NodeAddrs()
		}
		m.pollAddresses(ctx, addrs, hasLeader)

		if !hasLeader && len(m.discovery.lastAnswered()) > 0 {
			limit, cancel := context.WithTimeout(ctx, discoveryInterval)
			defer cancel()
			_ = m.announce(limit) // tell them this node's address; the periodic announcement logs errors
		}
	})
}

// pollAddresses polls all addresses at once, and records the results.
func (m *Manager) pollAddresses(ctx context.Context, addrs []string, hasLeader bool) {
	ctx, cancel := context.WithTimeout(ctx, discoveryInterval)
	defer cancel()

	diverged := map[string]bool{}
	answered := make([]string, len(addrs))
	var requests sync.WaitGroup
	for i, addr := range addrs {
		requests.Go(func() {
			if m.pollAddress(ctx, addr, hasLeader, diverged) {
				answered[i] = addr
			}
		})
	}
	requests.Wait()

	m.discovery.mu.Lock()
	defer m.discovery.mu.Unlock()

	m.discovery.answered = slices.DeleteFunc(answered, func(addr string) bool { return addr == "" })
	if hasLeader {
		m.discovery.diverged = diverged
	}
}

// pollAddress asks the node at addr for its status, and records whether it has moved or belongs to a diverged cluster. It
// reports whether another node has answered.
func (m *Manager) pollAddress(ctx context.Context, addr string, hasLeader bool, diverged map[string]bool) bool {
	reply, err := m.Peers.Ask(ctx, addr, rpc.CallStatus, rpc.StatusRequest{})
	if err != nil {
		m.CheckRemoved(err, addr)
		return false
	}

	s, id := m.State(), reply.ID
	member, known := s.Members.Get(id)
	switch {
	case id == "" || id == m.ID.Get():
		return false
	case known && !hasLeader:
		m.discovery.noteAddress(member, addr)
	case known && member.Cluster != addr && !m.ReportedRecently(id): // it may be unable to reach any node to announce itself
		m.Log.Info("a member answers at another address", "member", member.Node, "from", member.Cluster, "to", addr)
		member.Cluster = addr
		if err := m.commitRecord(ctx, member); err != nil {
			m.Log.Warn("could not record the new address; retrying", "member", member.Node, "error", err)
		}
	case !known && hasLeader && !s.Removed.Has(id) && s.Epoch > 1:
		at := reply.Node + " at " + addr
		m.discovery.mu.Lock()
		defer m.discovery.mu.Unlock()
		_, again := m.discovery.diverged[at]
		diverged[at] = again
	}
	return true
}

// AddSplitAlarms raises an alarm for each node that belongs to a diverged copy of this cluster.
func (m *Manager) AddSplitAlarms(a *policy.Alarms) { m.discovery.addAlarms(a) }
