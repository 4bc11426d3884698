package membership

import (
	"context"
	"reflect"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	MaintenanceInterval = 5 * time.Second
	RenewWhenLeft       = peer.NodeLifetime / 3 // remaining lifetime at which a certificate is renewed
	renewRetry          = 10 * time.Minute      // after a failure; there are months to spare
)

// RunMaintenance keeps the node's member record current, saves the cluster clock and renews the node's certificate,
// until ctx is done.
func (m *Manager) RunMaintenance(ctx context.Context) error {
	defer m.saveClock(ctx) // a short run, such as that of meridian init, may not have saved it yet

	var failed time.Time
	return timing.Every(ctx, MaintenanceInterval, func() {
		if err := m.announce(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn("could not send this node's details to the cluster; retrying", "error", err)
		}

		m.saveClock(ctx)

		if time.Since(failed) < renewRetry {
			return
		}
		if err := m.RenewCertificate(ctx, time.Now()); err != nil && ctx.Err() == nil {
			failed = time.Now()
			m.Log.Error("could not renew this node's certificate; retrying", "in", renewRetry, "error", err)
		}
	})
}

// saveClock saves the cluster clock, from which the next process counts its downtime.
func (m *Manager) saveClock(ctx context.Context) {
	if store := m.store.Load(); store != nil {
		if err := store.SyncClock(ctx); err != nil {
			m.Log.Debug("could not save the cluster clock", "error", err)
		}
	}
}

// announce updates this node's member record if its addresses, region, memory or feature level have changed. A node
// that has moved may have no leader, because the leader calls its old address. It then sends the record through any
// other node.
func (m *Manager) announce(ctx context.Context) error {
	record, ok := m.State().Members.Get(m.ID.Get())
	next := atLevel(m.ownRecord(), m.State().Feature)
	next.Voter = record.Voter
	next.Edge = record.Edge
	if m.store.Load() == nil || !ok || reflect.DeepEqual(record, next) {
		return nil
	}
	if !m.hasMoved() { // a copy with the original's cluster address must not overwrite its other details
		if err := m.checkCopy(ctx); err != nil {
			return err
		}
	}
	if m.Leaders.Leaderless() == 0 {
		return m.commitRecord(ctx, next)
	}

	addrs := m.discovery.lastAnswered() // a silent address could use up all the time
	if len(addrs) == 0 {
		addrs = m.Trust.NodeAddrs()
	}

	var err error
	for _, addr := range addrs {
		if _, err = peer.Ask(ctx, m.Port, addr, CallAnnounce, next); err == nil {
			return nil
		}
	}
	return err
}

// HandleAnnounce serves a member's request to update its own record.
func (m *Manager) HandleAnnounce(ctx context.Context, from string, member policy.Member) (peer.None, error) {
	record, ok := m.State().Members.Get(from)
	if ok && member.ID == from && !record.Agent && m.Leaders.Leaderless() > 0 {
		m.discovery.noteAddress(record, member.Cluster) // so that a leader can be elected
	}
	if !ok || member.ID != from || m.Leaders.Leaderless() > 0 {
		return peer.None{}, apierr.Errorf(apierr.Unavailable, "node %s asked to update its details, such as its addresses, but this node cannot record them: either the cluster has no leader, or the sender is not a known member; see meridian cluster status", from)
	}

	if err := m.Versions.CheckAnnounced(&record, member.Feature); err != nil {
		return peer.None{}, err
	}

	// Members may not set these themselves.
	member.Voter = record.Voter
	member.Agent = record.Agent
	member.Edge = record.Edge
	member.Absent = record.Absent

	if member.Agent {
		member.Node = record.Node
		member.API = ""
		member.DNS = nil
		member.DNSAddress = ""
		member.Memory = 0
		member.Witness = false
	}
	if reflect.DeepEqual(member, record) {
		return peer.None{}, nil
	}
	if !m.announceThrottle.allow(from, time.Now()) {
		return peer.None{}, apierr.Errorf(apierr.TooMany, "a node or agent may update its own details (such as its addresses) only once every %v, and this update came too soon; it will retry by itself", MaintenanceInterval)
	}

	if !member.Agent && member.Cluster != record.Cluster {
		if err := m.checkMove(ctx, member); err != nil {
			return peer.None{}, err
		}
	}
	return peer.None{}, m.commitRecord(ctx, member)
}

// maxAnnouncement is the size limit of a member record, in bytes.
const maxAnnouncement = 64 << 10

// CallAnnounce asks a node to update the caller's member record. [Manager.HandleAnnounce] serves it.
var CallAnnounce = peer.Call[policy.Member, peer.None]{
	Name:      "announce",
	ForAgents: true,
	CheckSize: func(size int) error {
		if size > maxAnnouncement {
			return apierr.Errorf(apierr.Invalid, "a node or agent sent %d bytes of details about itself (such as its name and addresses), but the limit is %d bytes", size, maxAnnouncement)
		}
		return nil
	},
}

// memberThrottle limits each member to one action per MaintenanceInterval. The zero value is ready to use.
type memberThrottle struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// allow reports whether the member may act now, and if so counts the action.
func (t *memberThrottle) allow(id string, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	if now.Sub(t.last[id]) < MaintenanceInterval*9/10 {
		return false
	}
	if t.last == nil || len(t.last) > 10_000 {
		t.last = map[string]time.Time{}
	}

	t.last[id] = now
	return true
}

// commitRecord commits a member record.
func (m *Manager) commitRecord(ctx context.Context, member policy.Member) error {
	store := m.store.Load()
	if store == nil {
		return apierr.Errorf(apierr.Unavailable, "Raft is not running on this node, so it cannot update a member's record")
	}
	_, err := store.Propose(ctx, change.Change{Actor: "node/" + member.Node, Body: change.PutMember{Member: member}})
	if err == nil {
		m.Log.Info("updated a node's member record", "member", member.Node, "cluster", member.Cluster, "api", member.API, "dns", member.DNS, "region", member.Region)
	}
	return err
}
