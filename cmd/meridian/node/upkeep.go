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
	upkeepEvery = 5 * time.Second
	renewAt     = peer.NodeLifetime / 3 // remaining lifetime at which a certificate is renewed
	renewAgain  = 10 * time.Minute      // after a failure; there are months to spare
)

// keepUp keeps the node's member record current, saves the cluster clock and renews the node's certificate, until ctx
// is done.
func (n *manager) keepUp(ctx context.Context) error {
	var failed time.Time
	return every(ctx, upkeepEvery, func() {
		if err := n.announce(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("could not send this node's details to the cluster; retrying", "error", err)
		}
		if store := n.store.Load(); store != nil {
			if err := store.KeepClock(ctx); err != nil {
				n.log.Debug("could not save the cluster clock; retrying", "error", err)
			}
		}
		if time.Since(failed) < renewAgain {
			return
		}
		if err := n.renew(ctx, time.Now()); err != nil && ctx.Err() == nil {
			failed = time.Now()
			n.log.Error("could not renew this node's certificate; retrying", "in", renewAgain, "error", err)
		}
	})
}

// announce updates this node's member record if its addresses, region or feature level have changed. A node that has
// moved may have no leader, because the leader calls its old address. It then sends the record through any other node.
func (n *manager) announce(ctx context.Context) error {
	record, ok := n.state().Members.Get(n.id.get())
	next := n.self()
	next.Voter = record.Voter
	if n.state().Feature < policy.FeatureHealth {
		next.Budget = 0 // an older node could not decode it
	}
	if n.store.Load() == nil || !ok || reflect.DeepEqual(record, next) {
		return nil
	}
	if n.leaders.leaderless() == 0 {
		return n.record(ctx, next)
	}
	body, err := json.Marshal(next)
	if err != nil {
		return err
	}
	for _, m := range n.others() {
		if _, err = n.port.Call(ctx, m.Cluster, "announce", body); err == nil {
			return nil
		}
	}
	return err
}

// announced serves a member's request to update its own record.
func (n *manager) announced(ctx context.Context, from string, body []byte) ([]byte, error) {
	var m policy.Member
	if len(body) > maxAnnouncement {
		return nil, policy.Errorf(policy.Invalid, "the member record has %d bytes; the limit is %d", len(body), maxAnnouncement)
	}
	if err := json.Unmarshal(body, &m); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the member record: %v", err)
	}
	record, ok := n.state().Members.Get(from)
	if ok && m.ID == from && !record.Agent && n.leaders.leaderless() > 0 {
		n.met.note(record, m.Cluster) // so that a leader can be elected
	}
	if !ok || m.ID != from || n.leaders.leaderless() > 0 {
		return nil, policy.Errorf(policy.Unavailable, "node %s cannot be recorded here now", from)
	}
	m.Voter, m.Agent, m.Absent = record.Voter, record.Agent, record.Absent // members may not set these themselves
	if m.Agent {
		m.Node, m.API, m.DNS = record.Node, "", nil
	}
	if reflect.DeepEqual(m, record) {
		return nil, nil
	}
	if !n.announcements.allow(from, time.Now()) {
		return nil, policy.Errorf(policy.TooMany, "a member may announce itself once in %v", upkeepEvery)
	}
	return nil, n.record(ctx, m)
}

// maxAnnouncement is the size limit of a member record, in bytes.
const maxAnnouncement = 64 << 10

// seldom limits each member to one action per upkeepEvery. The zero value is ready to use.
type seldom struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// allow reports whether the member may act now, and if so counts the action.
func (s *seldom) allow(id string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.last[id]) < upkeepEvery*9/10 {
		return false
	}
	if s.last == nil || len(s.last) > 10_000 {
		s.last = map[string]time.Time{}
	}
	s.last[id] = now
	return true
}

// record commits a member record.
func (n *manager) record(ctx context.Context, m policy.Member) error {
	store := n.store.Load()
	if store == nil {
		return policy.Errorf(policy.Unavailable, "Raft is not running here")
	}
	_, err := store.Propose(ctx, change.Change{Actor: "node/" + m.Node, Body: change.PutMember{Member: m}})
	if err == nil {
		n.log.Info("updated a node's member record", "member", m.Node, "cluster", m.Cluster, "api", m.API, "dns", m.DNS, "region", m.Region)
	}
	return err
}

// renew renews this node's certificate, for the same key, if that is due or the certificate was issued by a clock that
// was ahead. Every node can do so, because the authority's key is in the state, sealed with the cluster key.
func (n *manager) renew(ctx context.Context, now time.Time) error {
	id, s := n.port.Identity(), n.state()
	if id == nil || id.NodeID != n.id.get() || s.Cluster.CAKey == nil || !s.Members.Has(id.NodeID) {
		return nil
	}
	left := id.Expires().Sub(now)
	ahead := left > peer.NodeLifetime+maxClockError
	if left > renewAt && !ahead {
		return nil
	}
	checked, err := n.checkClock(ctx)
	if err != nil {
		return err
	}
	if !checked && left > 0 && !ahead { // peers may refuse an invalid certificate, so that cannot wait for a check
		return fmt.Errorf("cannot check this node's clock because no other node responds; the certificate is valid until %s", id.Expires().UTC().Format(time.DateOnly))
	}
	authority, err := n.authority(s, func() time.Time { return now })
	if err != nil {
		return err
	}
	next, err := n.keeper.renew(id.NodeID, func(csr []byte) ([]byte, error) { return authority.Issue(csr, id.NodeID) })
	if err != nil {
		return err
	}
	n.port.SetIdentity(next)
	n.log.Info("this node has renewed its cluster certificate", "expires", next.Expires())
	return nil
}

// maxClockError is how far off a clock may be and still issue certificates. Earlier releases refuse certificates from
// further in the future.
const maxClockError = time.Hour

// checkClock compares this node's clock with the others', and returns an error if most of those that answer contradict
// it. checked is false if none answers, unless this is the only node.
func (n *manager) checkClock(ctx context.Context) (checked bool, err error) {
	others := n.others()
	var off []time.Duration
	for _, r := range askAll[toldStatus](ctx, n.peers, others, time.Second, "status", struct{}{}, nil) {
		if !r.said.At.IsZero() {
			off = append(off, time.Duration(clockDifference(r.asked, r.got.Sub(r.asked), r.said.At).Difference).Abs())
		}
	}
	if len(off) == 0 {
		return len(others) == 0, nil
	}
	slices.Sort(off)
	if by := off[(len(off)-1)/2]; by > maxClockError {
		return true, policy.Errorf(policy.Conflict, "the clock of %s is off by %s compared with most reachable nodes; check NTP", n.cfg.Node, policy.Duration(by).Brief())
	}
	return true, nil
}

// relocate gives Raft the addresses that members have announced. Only the leader calls it.
func (n *manager) relocate(ctx context.Context) error {
	store := n.store.Load()
	s := store.State()
	servers := store.Status().Servers
	for _, server := range servers {
		m, ok := s.Members.Get(server.ID)
		if !ok || slices.ContainsFunc(servers, func(r raftstore.Server) bool { return r.Addr == m.Cluster }) { // Raft has the address, or another server must vacate it first
			continue
		}
		move := store.AddNonvoter
		if server.Voter {
			move = store.AddVoter
		}
		if err := move(ctx, m.ID, m.Cluster); err != nil {
			return err
		}
		n.log.Info("a node has moved", "member", m.Node, "from", server.Addr, "to", m.Cluster)
	}
	return nil
}

// replaces returns the ID that this node had before it lost Raft's directory, or "".
func (n *manager) replaces() string {
	if id := n.port.Identity(); id != nil {
		return id.NodeID
	}
	return n.keeper.memberID(nodeIDFile)
}

// inUse is how long a joining member keeps trying when its label is in use. The holder may be its own previous process,
// killed and wiped a moment ago.
const inUse = 30 * time.Second

// hopeless reports whether the node should stop trying to join. A node that has a state to serve never stops.
func (n *manager) hopeless(err error, began time.Time) bool {
	return n.state().Index == 0 && hopeless(err, began)
}

// hopeless reports whether a join error is permanent, given when the attempts began.
func hopeless(err error, began time.Time) bool {
	kind := policy.KindOf(err)
	return kind == policy.Invalid || kind == policy.Conflict && time.Since(began) > inUse
}
