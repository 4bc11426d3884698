package membership

import (
	"context"
	"errors"
	"slices"

	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
)

// ReconcileVoters is the leader's duty to maintain Raft's configuration. It updates moved addresses, removes replaced
// members, and promotes nodes that have caught up.
func (m *Manager) ReconcileVoters(ctx context.Context) error {
	if err := errors.Join(m.updateRaftAddresses(ctx), m.removeReplacedMembers(ctx)); err != nil {
		return err
	}

	store := m.store.Load()
	s := store.State()
	for _, server := range store.PromotableNonvoters(ctx) {
		member, ok := s.Members.Get(server.ID)
		if !ok {
			continue
		}
		if err := store.AddVoter(ctx, member.ID, member.Cluster); err != nil {
			return err
		}
		m.Log.Info("a node has caught up and is now a voter", "member", member.Node)
	}

	voters := map[string]bool{}
	for _, server := range store.Status().Servers {
		voters[server.ID] = server.Voter
	}

	for id, member := range s.Members.All {
		if member.Voter || !voters[id] {
			continue
		}
		member.Voter = true
		if _, err := store.Propose(ctx, change.Change{Actor: "node/" + m.Config.Node, Body: change.PutMember{Member: member}}); err != nil {
			return err
		}
	}
	return nil
}

// updateRaftAddresses gives Raft the addresses that members have announced. Only the leader calls it.
func (m *Manager) updateRaftAddresses(ctx context.Context) error {
	store := m.store.Load()
	s := store.State()
	servers := store.Status().Servers
	for _, server := range servers {
		member, ok := s.Members.Get(server.ID)
		if !ok || slices.ContainsFunc(servers, func(r raftstore.Server) bool { return r.Addr == member.Cluster }) { // Raft has the address, or another server must vacate it first
			continue
		}

		move := store.AddNonvoter
		if server.Voter {
			move = store.AddVoter
		}
		if err := move(ctx, member.ID, member.Cluster); err != nil {
			return err
		}
		m.Log.Info("a node has moved", "member", member.Node, "from", server.Addr, "to", member.Cluster)
	}

	return nil
}
