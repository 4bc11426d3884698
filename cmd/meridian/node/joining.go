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

// seek asks the cluster's nodes in turn to admit this one, until one does. If id is empty, it joins under a new ID.
func (n *manager) seek(ctx context.Context, id string) error {
	addrs := append([]string(nil), n.cfg.Cluster.Join...)
	for _, m := range n.others() {
		addrs = append(addrs, m.Cluster)
	}
	if first := n.recovered.Load(); first != nil { // the other addresses may belong to the old cluster
		addrs = append([]string{*first}, addrs...)
	}
	known, proof := n.state().Index > 0, n.token != "" || n.port.Identity() != nil
	switch {
	case len(addrs) == 0 && !known:
		return policy.Errorf(policy.Invalid, "this node is not in a cluster: set cluster.bootstrap: true to start one, or list the cluster ports of existing nodes in cluster.join")
	case !proof && !known:
		if p := n.trouble.Load(); p != nil { // it was a member before
			return policy.Errorf(policy.Invalid, "%s", *p)
		}
		return policy.Errorf(policy.Invalid, "joining %s needs the cluster's token in MERIDIAN_TOKEN; it is in admin.token of the first node's data directory", strings.Join(addrs, ", "))
	case len(addrs) == 0 || !proof:
		<-ctx.Done() // keep serving the journal; the remedy has been logged
		return ctx.Err()
	}
	if id == "" {
		var err error
		if id, err = n.keeper.reserve(); err != nil {
			return err
		}
	}
	n.joining.Store(n.token != "") // without a token, a peer's report of removal is final
	defer n.joining.Store(false)
	began := time.Now()
	return joining(ctx, addrs, func(addr string) (final bool, err error) {
		if err = n.joinAt(ctx, addr, id); err == nil {
			n.trouble.Store(nil)
			return true, nil
		}
		err = fmt.Errorf("joining at %s: %w", addr, err)
		if n.hopeless(err, began) {
			return true, err
		}
		text := err.Error()
		n.trouble.Store(&text)
		n.log.Warn("this node has not joined yet; retrying", "error", err)
		return false, err
	})
}

// joining calls try for each address in turn, with backoff between rounds, until try reports a final result or ctx is
// done.
func joining(ctx context.Context, addrs []string, try func(addr string) (final bool, err error)) error {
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

// reserve returns the ID under which to join, which stays the same until the join completes. It is never the node's
// current ID, which may have voted or be known to others.
func (k *keeper) reserve() (string, error) {
	next := k.memberID(nextIDFile)
	if was, _ := k.identity(""); next != "" && (was == nil || was.NodeID != next) {
		return next, nil
	}
	id := randomID()
	return id, k.write(nextIDFile, []byte(id))
}

// newRequest generates a private key and a certificate request for the given member ID.
func newRequest(id string) (key, csr []byte, err error) {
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

// request returns a key and a certificate request for a new member ID. A node that has a certificate keeps its key, so
// that a crash between writing the two files leaves a valid pair.
func (k *keeper) request(id string) (key, csr []byte, err error) {
	if was, _ := k.identity(""); was == nil {
		return newRequest(id)
	}
	if key, err = k.read(keyFile); err != nil {
		return nil, nil, err
	}
	csr, err = peer.NewRequest(key, id)
	return key, csr, err
}

// joinAt makes one attempt to join through the node at addr, and stores the identity that it issues.
func (n *manager) joinAt(ctx context.Context, addr, id string) error {
	key, csr, err := n.keeper.request(id)
	if err != nil {
		return err
	}
	m := n.self()
	reply, err := n.askBack(ctx, addr, peer.JoinRequest{
		NodeID: id, NodeLabel: m.Node, Region: m.Region, ClusterAddr: m.Cluster, APIAddr: m.API, DNS: m.DNS, CSR: csr, Feature: m.Feature,
		Budget: m.Budget, Replaces: n.replaces(),
	})
	if err != nil {
		return err
	}
	if was := n.state().Cluster.ID; was != "" && was != reply.ClusterID {
		return policy.Errorf(policy.Conflict, "%s is in cluster %s, but this node's journal belongs to cluster %s; empty its data directory to change clusters", addr, reply.ClusterID, was)
	}
	if err := n.keeper.keep(id, reply.ClusterID, reply.CA, reply.Certificate, key, reply.ClusterKey); err != nil {
		return err
	}
	if err := errors.Join(n.keeper.remove(expelledFile), n.keeper.remove(nextIDFile)); err != nil { // first, so that no ID is used twice
		return err
	}
	if !raftstore.Remembers(n.keeper.path(raftDir)) {
		if err := n.keeper.setAside(raftDir, asideSuffix); err != nil { // remains of the previous ID
			return err
		}
	}
	if err := n.keeper.write(idFile, []byte(id)); err != nil {
		return err
	}
	identity, err := n.keeper.identity(id)
	if err != nil {
		return err
	}
	n.assume(identity)
	n.log.Info("this node has joined the cluster", "cluster", reply.ClusterID, "at", addr)
	return nil
}

// joinKeys returns the verifiers of the tokens with which a node may join.
func (n *manager) joinKeys() [][]byte {
	var keys [][]byte
	s := n.state()
	now := max(s.Clock, time.Now().UnixNano())
	for id, sealed := range s.Cluster.JoinKeys {
		if t, ok := s.Tokens.Get(id); !ok || t.Expired(now) || !t.Joins() {
			continue
		}
		if key, err := n.keeper.open("join/"+id, sealed); err == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// join serves the join request of a member that has proved it knows a token.
func (n *manager) join(ctx context.Context, r peer.JoinRequest) (peer.JoinReply, error) {
	return n.admit(ctx, r, "")
}

// admit adds a member and issues its certificate. A node is a non-voter until it has caught up. from is the old ID of a
// rejoining node, proved by its certificate, or "".
func (n *manager) admit(ctx context.Context, r peer.JoinRequest, from string) (peer.JoinReply, error) {
	store := n.store.Load()
	if store == nil {
		return peer.JoinReply{}, policy.Errorf(policy.Unavailable, "this node cannot accept joins right now")
	}
	s := store.State()
	if err := policy.CheckLabel(r.NodeLabel); err != nil {
		return peer.JoinReply{}, policy.Errorf(policy.Invalid, "%v", err)
	}
	actor := "node/" + n.cfg.Node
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
	if was, ok := s.Members.Get(r.NodeID); ok && (was.Agent != r.Agent || was.Node != r.NodeLabel || n.hears(was.ID)) {
		return peer.JoinReply{}, policy.Errorf(policy.Conflict, "another member has the id %s; start with an empty data directory", r.NodeID)
	}
	for id, m := range s.Members.All {
		if id == r.NodeID || id == from || m.Node != r.NodeLabel && m.Node != leftFor+r.NodeID {
			continue
		}
		if m.Agent != r.Agent {
			return peer.JoinReply{}, policy.Errorf(policy.Conflict, "a member with another role has the label %q; choose another label, or remove that member (meridian cluster remove %s)", m.Node, m.Node)
		}
		if m.Agent && n.mayRun(id) {
			return peer.JoinReply{}, policy.Errorf(policy.Conflict, "an agent %q is in the cluster and alive at %s; start this one with another label", m.Node, m.Cluster)
		}
		if id != r.Replaces && n.mayRun(id) {
			return peer.JoinReply{}, policy.Errorf(policy.Conflict, "a node %q is in the cluster and alive at %s; start this one with another label", m.Node, m.Cluster)
		}
		n.log.Warn("a node is rejoining with an empty data directory; removing its old membership", "member", m.Node, "old", id, "new", r.NodeID)
		if _, err := n.expel(ctx, m, change.Change{Actor: actor}); err != nil {
			return peer.JoinReply{}, err
		}
	}
	authority, err := n.authority(s, nil)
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
		if err := n.part(ctx, was, r.NodeID); err != nil {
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
	reply := peer.JoinReply{ClusterID: s.Cluster.ID, CA: s.Cluster.CA, Certificate: cert, ClusterKey: n.keeper.key()}
	for _, m := range store.State().Members.All {
		reply.Members = append(reply.Members, m)
	}
	return reply, nil
}

// authority returns the cluster's certificate authority, with its key unsealed. now overrides its clock, and may be
// nil.
func (n *manager) authority(s *policy.State, now func() time.Time) (*peer.Authority, error) {
	key, err := n.keeper.open(authorityKey, s.Cluster.CAKey)
	if err != nil {
		return nil, err
	}
	return &peer.Authority{ClusterID: s.Cluster.ID, Certificate: s.Cluster.CA, Key: key, Now: now}, nil
}

// expel removes a member permanently, without checking whether it still runs. It leaves Raft first, so that it has no
// vote once its record is gone.
func (n *manager) expel(ctx context.Context, m policy.Member, c change.Change) (policy.Outcome, error) {
	store := n.store.Load()
	if store == nil {
		return policy.Outcome{}, policy.Errorf(policy.Unavailable, "this node cannot take writes: %s", n.problem())
	}
	if !m.Agent {
		if err := store.Remove(ctx, m.ID); err != nil {
			return policy.Outcome{}, err
		}
	}
	c.Body = change.DeleteMember{ID: m.ID}
	return store.Propose(ctx, c)
}

// Expel permanently removes the member with the given label or ID. A node must be stopped first, or it would keep
// serving its last state.
func (n *manager) Expel(ctx context.Context, label string, c change.Change) (policy.Outcome, error) {
	m, ok := n.state().Members.Get(label) // an ID takes precedence over labels
	if !ok {
		m, _ = member(n.state(), label, "")
	}
	switch {
	case m.ID == "":
		return policy.Outcome{}, policy.Errorf(policy.NotFound, "there is no member %q; meridian cluster status lists them", label)
	case m.ID == n.id.get():
		return policy.Outcome{}, policy.Errorf(policy.Conflict, "%s cannot remove itself; stop it, and send the request to another node", label)
	case !m.Agent && n.hears(m.ID): // an agent neither votes nor serves DNS, so it may be running
		return policy.Outcome{}, policy.Errorf(policy.Conflict, "%s was still running within the last %v: stop it first, wait that long, and try again", label, 2*health.DefaultFreshFor)
	case !m.Agent && n.mayRun(m.ID):
		return policy.Outcome{}, policy.Errorf(policy.Conflict, "%s has not been up long enough to know whether %s is running: try again in a few seconds", n.cfg.Node, label)
	}
	out, err := n.expel(ctx, m, c)
	if err == nil {
		n.log.Info("a member was removed from the cluster", "member", m.Node, "id", m.ID, "by", c.Actor)
		limit, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, _ = n.publisher.wait(limit, out.Index) // so that later writes do not wait for the removed node
	}
	return out, err
}

// hears reports whether a member has sent a report recently.
func (n *manager) hears(id string) bool {
	age, ok := n.reports.ages()[id]
	return ok && age <= 2*health.DefaultFreshFor
}

// mayRun reports whether a member has reported recently, or this node has not been up long enough to tell.
func (n *manager) mayRun(id string) bool { return n.hears(id) || n.reports.silence(id) == 0 }
