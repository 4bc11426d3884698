package node

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	maintenanceInterval = 5 * time.Second
	renewWhenLeft       = peer.NodeLifetime / 3 // remaining lifetime at which a certificate is renewed
	renewRetry          = 10 * time.Minute      // after a failure; there are months to spare
)

// runMaintenance keeps the node's member record current, saves the cluster clock and renews the node's certificate, until ctx
// is done.
func (member *manager) runMaintenance(ctx context.Context) error {
	var failed time.Time
	return every(ctx, maintenanceInterval, func() {
		if err := member.announce(ctx); err != nil && ctx.Err() == nil {
			member.log.Warn("could not send this node's details to the cluster; retrying", "error", err)
		}
		if store := member.store.Load(); store != nil {
			if err := store.KeepClock(ctx); err != nil {
				member.log.Debug("could not save the cluster clock; retrying", "error", err)
			}
		}
		if time.Since(failed) < renewRetry {
			return
		}
		if err := member.renewCertificate(ctx, time.Now()); err != nil && ctx.Err() == nil {
			failed = time.Now()
			member.log.Error("could not renew this node's certificate; retrying", "in", renewRetry, "error", err)
		}
	})
}

// announce updates this node's member record if its addresses, region or feature level have changed. A node that has
// moved may have no leader, because the leader calls its old address. It then sends the record through any other node.
func (m *manager) announce(ctx context.Context) error {
	record, ok := m.state().Members.Get(m.id.get())
	next := m.ownRecord()
	next.Voter = record.Voter
	if m.state().Feature < policy.FeatureHealth {
		next.Budget = 0 // an older node could not decode it
	}
	if m.store.Load() == nil || !ok || reflect.DeepEqual(record, next) {
		return nil
	}
	if m.leaders.leaderless() == 0 {
		return m.commitRecord(ctx, next)
	}
	body, err := json.Marshal(next)
	if err != nil {
		return err
	}
	for _, member := range m.otherNodes() {
		if _, err = m.port.Call(ctx, member.Cluster, "announce", body); err == nil {
			return nil
		}
	}
	return err
}

// handleAnnounce serves a member's request to update its own record.
func (m *manager) handleAnnounce(ctx context.Context, from string, body []byte) ([]byte, error) {
	var member policy.Member
	if len(body) > maxAnnouncement {
		return nil, policy.Errorf(policy.Invalid, "the member record has %d bytes; the limit is %d", len(body), maxAnnouncement)
	}
	if err := json.Unmarshal(body, &member); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the member record: %v", err)
	}
	record, ok := m.state().Members.Get(from)
	if ok && member.ID == from && !record.Agent && m.leaders.leaderless() > 0 {
		m.discovery.noteAddress(record, member.Cluster) // so that a leader can be elected
	}
	if !ok || member.ID != from || m.leaders.leaderless() > 0 {
		return nil, policy.Errorf(policy.Unavailable, "node %s cannot be recorded here now", from)
	}
	member.Voter, member.Agent, member.Absent = record.Voter, record.Agent, record.Absent // members may not set these themselves
	if member.Agent {
		member.Node, member.API, member.DNS = record.Node, "", nil
	}
	if reflect.DeepEqual(member, record) {
		return nil, nil
	}
	if !m.announceThrottle.allow(from, time.Now()) {
		return nil, policy.Errorf(policy.TooMany, "a member may announce itself once in %v", maintenanceInterval)
	}
	return nil, m.commitRecord(ctx, member)
}

// maxAnnouncement is the size limit of a member record, in bytes.
const maxAnnouncement = 64 << 10

// memberThrottle limits each member to one action per maintenanceInterval. The zero value is ready to use.
type memberThrottle struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// allow reports whether the member may act now, and if so counts the action.
func (s *memberThrottle) allow(id string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.last[id]) < maintenanceInterval*9/10 {
		return false
	}
	if s.last == nil || len(s.last) > 10_000 {
		s.last = map[string]time.Time{}
	}
	s.last[id] = now
	return true
}

// commitRecord commits a member record.
func (m *manager) commitRecord(ctx context.Context, member policy.Member) error {
	store := m.store.Load()
	if store == nil {
		return policy.Errorf(policy.Unavailable, "Raft is not running here")
	}
	_, err := store.Propose(ctx, change.Change{Actor: "node/" + member.Node, Body: change.PutMember{Member: member}})
	if err == nil {
		m.log.Info("updated a node's member record", "member", member.Node, "cluster", member.Cluster, "api", member.API, "dns", member.DNS, "region", member.Region)
	}
	return err
}

// renewCertificate renews this node's certificate, for the same key, if that is due or the certificate was issued by a clock that
// was ahead. Every node can do so, because the authority's key is in the state, sealed with the cluster key.
func (member *manager) renewCertificate(ctx context.Context, now time.Time) error {
	id, s := member.port.Identity(), member.state()
	if id == nil || id.NodeID != member.id.get() || s.Cluster.CAKey == nil || !s.Members.Has(id.NodeID) {
		return nil
	}
	left := id.Expires().Sub(now)
	ahead := left > peer.NodeLifetime+maxClockError
	if left > renewWhenLeft && !ahead {
		return nil
	}
	checked, err := member.checkClock(ctx)
	if err != nil {
		return err
	}
	if !checked && left > 0 && !ahead { // peers may refuse an invalid certificate, so that cannot wait for a check
		return fmt.Errorf("cannot check this node's clock because no other node responds; the certificate is valid until %s", id.Expires().UTC().Format(time.DateOnly))
	}
	authority, err := member.authority(s, func() time.Time { return now })
	if err != nil {
		return err
	}
	next, err := member.dir.renewCertificate(id.NodeID, func(csr []byte) ([]byte, error) { return authority.Issue(csr, id.NodeID) })
	if err != nil {
		return err
	}
	member.port.SetIdentity(next)
	member.log.Info("this node has renewed its cluster certificate", "expires", next.Expires())
	return nil
}

// maxClockError is how far off a clock may be and still issue certificates. Earlier releases refuse certificates from
// further in the future.
const maxClockError = time.Hour

// checkClock compares this node's clock with the others', and returns an error if most of those that answer contradict
// it. checked is false if none answers, unless this is the only node.
func (member *manager) checkClock(ctx context.Context) (checked bool, err error) {
	others := member.otherNodes()
	var off []time.Duration
	for _, r := range broadcast[statusReply](ctx, member.peers, others, time.Second, "status", struct{}{}, nil) {
		if !r.value.At.IsZero() {
			off = append(off, time.Duration(clockDifference(r.sentAt, r.receivedAt.Sub(r.sentAt), r.value.At).Difference).Abs())
		}
	}
	if len(off) == 0 {
		return len(others) == 0, nil
	}
	slices.Sort(off)
	if by := off[(len(off)-1)/2]; by > maxClockError {
		return true, policy.Errorf(policy.Conflict, "the clock of %s is off by %s compared with most reachable nodes; check NTP", member.config.Node, policy.Duration(by).Brief())
	}
	return true, nil
}

// updateRaftAddresses gives Raft the addresses that members have announced. Only the leader calls it.
func (m *manager) updateRaftAddresses(ctx context.Context) error {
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
		m.log.Info("a node has moved", "member", member.Node, "from", server.Addr, "to", member.Cluster)
	}
	return nil
}

// previousID returns the ID that this node had before it lost Raft's directory, or "".
func (member *manager) previousID() string {
	if id := member.port.Identity(); id != nil {
		return id.NodeID
	}
	return member.dir.readID(nodeIDFile)
}

// labelConflictTimeout is how long a joining member keeps trying when its label is in use. The holder may be its own previous process,
// killed and wiped a moment ago.
const labelConflictTimeout = 30 * time.Second

// shouldStopJoining reports whether the node should stop trying to join. A node that has a state to serve never stops.
func (member *manager) shouldStopJoining(err error, began time.Time) bool {
	return member.state().Index == 0 && joinFailedPermanently(err, began)
}

// joinFailedPermanently reports whether a join error is permanent, given when the attempts began.
func joinFailedPermanently(err error, began time.Time) bool {
	kind := policy.KindOf(err)
	return kind == policy.Invalid || kind == policy.Conflict && time.Since(began) > labelConflictTimeout
}
