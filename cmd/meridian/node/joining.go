package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// joinCluster asks the cluster's nodes in turn to admit this one, until one does. If id is empty, it joins under a new ID.
func (m *manager) joinCluster(ctx context.Context, id string) error {
	addrs := append([]string(nil), m.config.Cluster.Join...)
	for _, member := range m.otherNodes() {
		addrs = append(addrs, member.Cluster)
	}
	if first := m.recoveredPeer.Load(); first != nil { // the other addresses may belong to the old cluster
		addrs = append([]string{*first}, addrs...)
	}
	known, proof := m.state().Index > 0, m.token != "" || m.port.Identity() != nil
	switch {
	case len(addrs) == 0 && !known:
		return policy.Errorf(policy.Invalid, "this node is not in a cluster: set cluster.bootstrap: true to start one, or list the cluster ports of existing nodes in cluster.join")
	case !proof && !known:
		if p := m.problemText.Load(); p != nil { // it was a member before
			return policy.Errorf(policy.Invalid, "%s", *p)
		}
		return policy.Errorf(policy.Invalid, "joining %s needs the cluster's token in MERIDIAN_TOKEN; it is in admin.token of the first node's data directory", strings.Join(addrs, ", "))
	case len(addrs) == 0 || !proof:
		<-ctx.Done() // keep serving the journal; the remedy has been logged
		return ctx.Err()
	}
	if id == "" {
		var err error
		if id, err = m.dir.reserveID(); err != nil {
			return err
		}
	}
	m.joining.Store(m.token != "") // without a token, a peer's report of removal is final
	defer m.joining.Store(false)
	began := time.Now()
	return retryJoin(ctx, addrs, func(addr string) (final bool, err error) {
		if err = m.joinAt(ctx, addr, id); err == nil {
			m.problemText.Store(nil)
			return true, nil
		}
		err = fmt.Errorf("joining at %s: %w", addr, err)
		if m.shouldStopJoining(err, began) {
			return true, err
		}
		text := err.Error()
		m.problemText.Store(&text)
		m.log.Warn("this node has not joined yet; retrying", "error", err)
		return false, err
	})
}

// retryJoin calls try for each address in turn, with backoff between rounds, until try reports a final result or ctx is
// done.
func retryJoin(ctx context.Context, addrs []string, try func(addr string) (final bool, err error)) error {
	for wait := 250 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		for _, addr := range addrs {
			if final, err := try(addr); final {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait/2 + jitter(wait/2)):
		}
	}
}

// reserveID returns the ID under which to join, which stays the same until the join completes. It is never the node's
// current ID, which may have voted or be known to others.
func (d *dataDir) reserveID() (string, error) {
	next := d.readID(nextIDFile)
	if was, _ := d.loadIdentity(""); next != "" && (was == nil || was.NodeID != next) {
		return next, nil
	}
	id := randomID()
	return id, d.write(nextIDFile, []byte(id))
}

// newKeyAndRequest generates a private key and a certificate request for the given member ID.
func newKeyAndRequest(id string) (key, csr []byte, err error) {
	if key, err = peer.NewKey(); err != nil {
		return nil, nil, err
	}
	csr, err = peer.NewRequest(key, id)
	return key, csr, err
}

// jitter returns a random duration between 0 and d.
func jitter(d time.Duration) time.Duration {
	var b [1]byte
	rand.Read(b[:])
	return d * time.Duration(b[0]) / 255
}

// certificateRequest returns a key and a certificate request for a new member ID. A node that has a certificate keeps its key, so
// that a crash between writing the two files leaves a valid pair.
func (d *dataDir) certificateRequest(id string) (key, csr []byte, err error) {
	if was, _ := d.loadIdentity(""); was == nil {
		return newKeyAndRequest(id)
	}
	if key, err = d.read(keyFile); err != nil {
		return nil, nil, err
	}
	csr, err = peer.NewRequest(key, id)
	return key, csr, err
}

// joinAt makes one attempt to join through the node at addr, and stores the identity that it issues.
func (m *manager) joinAt(ctx context.Context, addr, id string) error {
	key, csr, err := m.dir.certificateRequest(id)
	if err != nil {
		return err
	}
	member := m.ownRecord()
	reply, err := m.requestJoin(ctx, addr, peer.JoinRequest{
		NodeID: id, NodeLabel: member.Node, Region: member.Region, ClusterAddr: member.Cluster, APIAddr: member.API, DNS: member.DNS, CSR: csr, Feature: member.Feature,
		Budget: member.Budget, Replaces: m.previousID(),
	})
	if err != nil {
		return err
	}
	if was := m.state().Cluster.ID; was != "" && was != reply.ClusterID {
		return policy.Errorf(policy.Conflict, "%s is in cluster %s, but this node's journal belongs to cluster %s; empty its data directory to change clusters", addr, reply.ClusterID, was)
	}
	if err := m.dir.saveIdentity(id, reply.ClusterID, reply.CA, reply.Certificate, key, reply.ClusterKey); err != nil {
		return err
	}
	if err := errors.Join(m.dir.remove(removedFile), m.dir.remove(nextIDFile)); err != nil { // first, so that no ID is used twice
		return err
	}
	if !raftstore.Remembers(m.dir.path(raftDir)) {
		if err := m.dir.setAside(raftDir, asideSuffix); err != nil { // remains of the previous ID
			return err
		}
	}
	if err := m.dir.write(serverIDFile, []byte(id)); err != nil {
		return err
	}
	identity, err := m.dir.loadIdentity(id)
	if err != nil {
		return err
	}
	m.useIdentity(identity)
	m.log.Info("this node has joined the cluster", "cluster", reply.ClusterID, "at", addr)
	return nil
}

// joinKeys returns the verifiers of the tokens with which a node may join.
func (member *manager) joinKeys() [][]byte {
	var keys [][]byte
	s := member.state()
	now := max(s.Clock, time.Now().UnixNano())
	for id, sealed := range s.Cluster.JoinKeys {
		if t, ok := s.Tokens.Get(id); !ok || t.Expired(now) || !t.Joins() {
			continue
		}
		if key, err := member.dir.unseal("join/"+id, sealed); err == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// handleJoin serves the join request of a member that has proved it knows a token.
func (member *manager) handleJoin(ctx context.Context, r peer.JoinRequest) (peer.JoinReply, error) {
	return member.admit(ctx, r, "")
}

// admit adds a member and issues its certificate. A node is a non-voter until it has caught up. from is the old ID of a
// rejoining node, proved by its certificate, or "".
func (m *manager) admit(ctx context.Context, r peer.JoinRequest, from string) (peer.JoinReply, error) {
	store := m.store.Load()
	if store == nil {
		return peer.JoinReply{}, policy.Errorf(policy.Unavailable, "this node cannot accept joins right now")
	}
	s := store.State()
	if err := policy.CheckLabel(r.NodeLabel); err != nil {
		return peer.JoinReply{}, policy.Errorf(policy.Invalid, "%v", err)
	}
	actor := "node/" + m.config.Node
	next := policy.Member{
		ID: r.NodeID, Node: r.NodeLabel, Region: r.Region, Cluster: r.ClusterAddr, API: r.APIAddr, DNS: r.DNS, Feature: r.Feature, Agent: r.Agent, Budget: r.Budget,
	}
	if !next.Agent && s.Feature < policy.FeatureHealth {
		next.Budget = 0 // announced later
	}
	body := change.PutMember{Member: next}
	if err := next.Check(); err != nil {
		return peer.JoinReply{}, err
	}
	if err := change.Proposable(s, body); err != nil { // the joiner retries, as the feature level may soon be raised
		return peer.JoinReply{}, err
	}
	if r.Feature < s.Feature {
		return peer.JoinReply{}, policy.Errorf(policy.Conflict, "%s supports feature level %d, but the cluster is at %d: run the same version as the other nodes", r.NodeLabel, r.Feature, s.Feature)
	}
	if was, ok := s.Members.Get(r.NodeID); ok && (was.Agent != r.Agent || was.Node != r.NodeLabel || m.reportedRecently(was.ID)) {
		return peer.JoinReply{}, policy.Errorf(policy.Conflict, "another member has the id %s; start with an empty data directory", r.NodeID)
	}
	for id, member := range s.Members.All {
		if id == r.NodeID || id == from || member.Node != r.NodeLabel && member.Node != replacedLabelPrefix+r.NodeID {
			continue
		}
		if member.Agent != r.Agent {
			return peer.JoinReply{}, policy.Errorf(policy.Conflict, "a member with another role has the label %q; choose another label, or remove that member (meridian cluster remove %s)", member.Node, member.Node)
		}
		if member.Agent && m.mayBeRunning(id) {
			return peer.JoinReply{}, policy.Errorf(policy.Conflict, "an agent %q is in the cluster and alive at %s; start this one with another label", member.Node, member.Cluster)
		}
		if id != r.Replaces && m.mayBeRunning(id) {
			return peer.JoinReply{}, policy.Errorf(policy.Conflict, "a node %q is in the cluster and alive at %s; start this one with another label", member.Node, member.Cluster)
		}
		m.log.Warn("a node is rejoining with an empty data directory; removing its old membership", "member", member.Node, "old", id, "new", r.NodeID)
		if _, err := m.forceRemove(ctx, member, change.Change{Actor: actor}); err != nil {
			return peer.JoinReply{}, err
		}
	}
	authority, err := m.authority(s, nil)
	if err != nil {
		return peer.JoinReply{}, err
	}
	issue := authority.Issue
	if r.Agent {
		issue = authority.IssueAgent
	}
	cert, err := issue(r.CSR, r.NodeID)
	if err != nil {
		return peer.JoinReply{}, err
	}
	if was, ok := s.Members.Get(from); ok {
		if err := m.demoteVoter(ctx, was, r.NodeID); err != nil {
			return peer.JoinReply{}, err
		}
	}
	if _, err := store.Propose(ctx, change.Change{Actor: actor, Body: body}); err != nil {
		return peer.JoinReply{}, err
	}
	if r.Agent {
		return peer.JoinReply{ClusterID: s.Cluster.ID, CA: s.Cluster.CA, Certificate: cert}, nil
	}
	if err := store.AddNonvoter(ctx, next.ID, next.Cluster); err != nil {
		return peer.JoinReply{}, err
	}
	reply := peer.JoinReply{ClusterID: s.Cluster.ID, CA: s.Cluster.CA, Certificate: cert, ClusterKey: m.dir.key()}
	for _, member := range store.State().Members.All {
		reply.Members = append(reply.Members, member)
	}
	return reply, nil
}

// authority returns the cluster's certificate authority, with its key unsealed. now overrides its clock, and may be
// nil.
func (member *manager) authority(s *policy.State, now func() time.Time) (*peer.Authority, error) {
	key, err := member.dir.unseal(authorityKeyName, s.Cluster.CAKey)
	if err != nil {
		return nil, err
	}
	return &peer.Authority{ClusterID: s.Cluster.ID, Certificate: s.Cluster.CA, Key: key, Now: now}, nil
}

// forceRemove removes a member permanently, without checking whether it still runs. It leaves Raft first, so that it has no
// vote once its record is gone.
func (m *manager) forceRemove(ctx context.Context, member policy.Member, c change.Change) (policy.Outcome, error) {
	store := m.store.Load()
	if store == nil {
		return policy.Outcome{}, policy.Errorf(policy.Unavailable, "this node cannot take writes: %s", m.problem())
	}
	if !member.Agent {
		if err := store.Remove(ctx, member.ID); err != nil {
			return policy.Outcome{}, err
		}
	}
	c.Body = change.DeleteMember{ID: member.ID}
	return store.Propose(ctx, c)
}

// RemoveMember permanently removes the member with the given label or ID. A node must be stopped first, or it would keep
// serving its last state.
func (m *manager) RemoveMember(ctx context.Context, label string, c change.Change) (policy.Outcome, error) {
	member, ok := m.state().Members.Get(label) // an ID takes precedence over labels
	if !ok {
		member, _ = memberByLabel(m.state(), label, "")
	}
	switch {
	case member.ID == "":
		return policy.Outcome{}, policy.Errorf(policy.NotFound, "there is no member %q; meridian cluster status lists them", label)
	case member.ID == m.id.get():
		return policy.Outcome{}, policy.Errorf(policy.Conflict, "%s cannot remove itself; stop it, and send the request to another node", label)
	case !member.Agent && m.reportedRecently(member.ID): // an agent neither votes nor serves DNS, so it may be running
		return policy.Outcome{}, policy.Errorf(policy.Conflict, "%s was still running within the last %v: stop it first, wait that long, and try again", label, 2*health.DefaultFreshFor)
	case !member.Agent && m.mayBeRunning(member.ID):
		return policy.Outcome{}, policy.Errorf(policy.Conflict, "%s has not been up long enough to know whether %s is running: try again in a few seconds", m.config.Node, label)
	}
	out, err := m.forceRemove(ctx, member, c)
	if err == nil {
		m.log.Info("a member was removed from the cluster", "member", member.Node, "id", member.ID, "by", c.Actor)
		limit, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, _ = m.publisher.wait(limit, out.Index) // so that later writes do not wait for the removed node
	}
	return out, err
}

// reportedRecently reports whether a member has sent a report recently.
func (member *manager) reportedRecently(id string) bool {
	age, ok := member.reports.ages()[id]
	return ok && age <= 2*health.DefaultFreshFor
}

// mayBeRunning reports whether a member has reported recently, or this node has not been up long enough to tell.
func (member *manager) mayBeRunning(id string) bool {
	return member.reportedRecently(id) || member.reports.silence(id) == 0
}
