package membership

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// joinCluster asks the cluster's nodes in turn to admit this one, until one does. If id is empty, it joins under a new
// ID.
func (m *Manager) joinCluster(ctx context.Context, id string) error {
	known, proof := m.State().Index > 0, m.Token != "" || m.Port.Identity() != nil
	switch {
	case !m.knowsOthers() && !known:
		return apierr.Errorf(apierr.Invalid, "this node is not in a cluster: to join one, or to return to it after losing the data, run meridian join or set cluster.join; to create a new one, run meridian init or set cluster.bootstrap: true")
	case !proof && !known:
		if p := m.problemText.Load(); p != nil { // it was a member before
			return apierr.Errorf(apierr.Invalid, "%s", *p)
		}
		return apierr.Errorf(apierr.Invalid, "joining %s needs the cluster's token in MERIDIAN_TOKEN; %s", strings.Join(m.joinAddrs(), ", "), tokenAdvice())
	}

	for !proof || !m.knowsOthers() { // keep serving the journal; the remedy has been logged
		if !timing.Sleep(ctx, discoveryInterval) {
			return ctx.Err()
		}
	}

	if id == "" {
		var err error
		if id, err = m.Dir.ReserveID(); err != nil {
			return err
		}
	}

	m.joining.Store(m.Token != "") // without a token, a peer's report of removal is final
	defer m.joining.Store(false)

	began := time.Now()
	return RetryJoin(ctx, m.joinAddrs, func(addr string) (final bool, err error) {
		if err = m.joinAt(ctx, addr, id); err == nil {
			m.problemText.Store(nil)
			return true, nil
		}

		err = fmt.Errorf("joining at %s: %w", addr, err)
		if m.ShouldStopJoining(err, began) {
			return true, err
		}

		text := err.Error()
		m.problemText.Store(&text)
		if errors.Is(err, versions.ErrTooOld) {
			// Each attempt adds a member and removes it again, and a supervisor would restart a node that exits.
			m.Log.Error("this node does not join; restart it once the cluster is upgraded", "error", err)
			<-ctx.Done()
			return true, ctx.Err()
		}

		m.Log.Warn("this node has not joined yet; retrying", "error", err)
		return false, err
	})
}

// tokenAdvice returns the remedy for a new node without a token.
func tokenAdvice() string {
	if host.UnderChart() {
		return "put it into the Secret that the Helm value tokenSecret names"
	}
	return "create one on any node with sudo meridian token create join --role node --expires-in 1h. Or run meridian join"
}

// joinAddrs returns the addresses at which to ask for admission, in order.
func (m *Manager) joinAddrs() []string {
	addrs := m.Trust.NodeAddrs()
	if first := m.recoveredPeer.Load(); first != nil { // the other addresses may belong to the old cluster
		addrs = append([]string{*first}, addrs...)
	}
	return addrs
}

// RetryJoin calls try for each address in turn, with backoff between rounds, until try reports a final result or ctx is
// done.
func RetryJoin(ctx context.Context, addrs func() []string, try func(addr string) (final bool, err error)) error {
	for wait := 250 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		for _, addr := range addrs() {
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

// jitter returns a random duration between 0 and d.
func jitter(d time.Duration) time.Duration {
	var b [1]byte
	rand.Read(b[:])
	return d * time.Duration(b[0]) / 255
}

// joinAt makes one attempt to join through the node at addr, and stores the identity that it issues.
func (m *Manager) joinAt(ctx context.Context, addr, id string) error {
	key, reply, err := m.seekAdmission(ctx, addr, id)
	if err != nil {
		return err
	}
	if m.State().Index == 0 { // a node with a state has had its first start
		if err := checkVoters(ctx, addr, m.Config.Node, key, reply); err != nil {
			return errors.Join(err, m.Dir.Remove(datadir.NextIDFile)) // the ID has been used
		}
	}
	if err := m.Trust.Joined(id, key, reply); err != nil {
		return err
	}

	versions.RecordStart(m.Dir, m.Log)
	if err := errors.Join(m.Dir.Remove(datadir.RemovedFile), m.Dir.Remove(datadir.NextIDFile)); err != nil { // first, so that no ID is used twice
		return err
	}

	if !raftstore.HasRaftState(m.Dir.Path(datadir.RaftDir)) {
		if err := m.Dir.SetAside(datadir.RaftDir, datadir.AsideSuffix); err != nil { // remains of the previous ID
			return err
		}
	}

	if err := m.Dir.Write(datadir.ServerIDFile, []byte(id)); err != nil {
		return err
	}

	m.ID.Set(id)
	m.Log.Info("this node has joined the cluster", "cluster", reply.ClusterID, "at", addr)
	return nil
}

// seekAdmission asks the node at addr to admit this one under id, and checks that it speaks for this node's cluster.
func (m *Manager) seekAdmission(ctx context.Context, addr, id string) (key []byte, reply peer.JoinReply, err error) {
	request := joinRequest(m.Config, id, nil)
	request.Memory = m.Memory
	request.Replaces = m.previousID()

	if key, reply, err = m.requestJoin(ctx, addr, request); err != nil {
		return nil, reply, err
	}
	if was := m.State().Cluster.ID; was != "" && was != reply.ClusterID {
		return nil, reply, apierr.Errorf(apierr.Conflict, "%s is in cluster %s, but the data on this node's disk belongs to cluster %s; to join the other cluster, empty this node's data directory, after copying any backups out of it", addr, reply.ClusterID, was)
	}
	return key, reply, nil
}

// joinRequest returns the request by which a node with the given configuration asks to be admitted under id.
func joinRequest(c nodeconfig.Config, id string, csr []byte) peer.JoinRequest {
	member := MemberRecord(c, id)
	return peer.JoinRequest{
		NodeID: id, NodeLabel: member.Node, Region: member.Region, ClusterAddr: member.Cluster, APIAddr: member.API,
		DNS: member.DNS, DNSAddress: nodeconfig.DNSAddress(c), CSR: csr, Feature: member.Feature, Budget: member.Budget,
		Witness: c.Witness, Edge: c.Edge,
	}
}

// requestJoin asks the node at addr to admit this one, and returns the key for which it got a certificate. It
// authenticates with the node's key if it has one, and keeps that key, by which nodes that are behind recognize it.
// Otherwise it uses its token and a new key, because the old one may have been shut out for a reason.
func (m *Manager) requestJoin(ctx context.Context, addr string, r peer.JoinRequest) (key []byte, reply peer.JoinReply, err error) {
	if was := m.Port.Identity(); was != nil && was.NodeID != r.NodeID {
		if r.CSR, err = peer.NewRequest(was.PrivateKey(), r.NodeID); err != nil {
			return nil, reply, err
		}

		reply, err = m.Port.Rejoin(ctx, addr, r)
		switch {
		case err == nil || ctx.Err() != nil:
			return was.PrivateKey(), reply, err
		case m.Token != "":
			m.Log.Info("could not rejoin with this node's certificate; trying its token", "at", addr, "error", err)
		case apierr.KindOf(err) == apierr.NotFound:
			return nil, reply, apierr.Errorf(apierr.NotFound, "this node cannot rejoin the cluster without a token, because the node that it contacted is still starting; wait for that node, or start this node with MERIDIAN_TOKEN")
		default:
			m.CheckRemoved(err, addr)
			return nil, reply, err
		}
	}

	if key, r.CSR, err = datadir.NewKeyAndRequest(r.NodeID); err != nil {
		return nil, reply, err
	}
	if reply, err = peer.Join(ctx, addr, m.Token, r); err != nil {
		return nil, reply, err
	}
	return key, reply, m.checkSuccession(addr, reply)
}

// LabelConflictTimeout is how long a joining member keeps trying when its label is in use. The holder may be its own
// previous process, killed and wiped a moment ago.
const LabelConflictTimeout = 30 * time.Second

// ShouldStopJoining reports whether the node should stop trying to join. A node that has a state to serve never stops.
func (m *Manager) ShouldStopJoining(err error, began time.Time) bool {
	return m.State().Index == 0 && JoinFailedPermanently(err, began)
}

// JoinFailedPermanently reports whether a join error is permanent, given when the attempts began.
func JoinFailedPermanently(err error, began time.Time) bool {
	kind := apierr.KindOf(err)
	return kind == apierr.Invalid || (kind == apierr.Conflict && time.Since(began) > LabelConflictTimeout)
}
