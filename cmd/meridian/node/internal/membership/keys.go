package membership

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/x509"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// joinProof returns what entitles a joiner to have its key recorded: its token, or the key of its former ID. It returns nil
// below feature.MemberKeys.
func (m *Manager) joinProof(s *policy.State, r peer.JoinRequest, former peer.Credentials) (*change.JoinProof, error) {
	if s.Feature < feature.MemberKeys {
		return nil, nil
	}

	csr, err := x509.ParseCertificateRequest(r.CSR)
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "the certificate request cannot be read: %v", err)
	}

	proof := &change.JoinProof{Public: csr.RawSubjectPublicKeyInfo, Former: former.ID}
	if former.ID == "" {
		for id, sealed := range s.Cluster.JoinKeys {
			if key, err := m.Dir.Unseal("join/"+id, sealed); err == nil && hmac.Equal(key, r.Key) {
				proof.Token = id
			}
		}
		return proof, nil
	}

	// The new ID has a key already if the request is repeated.
	for _, id := range []string{former.ID, r.NodeID} {
		if key, recorded := s.Cluster.MemberKeys[id]; recorded && !former.Proves(key.Public) {
			return nil, apierr.Errorf(apierr.Conflict, "the joining node has not proved the key of member %s", id)
		}
	}

	proof.Proven = s.Cluster.MemberKeys[former.ID].Public
	return proof, nil
}

// checkSuccession returns an error if this node has been through a rekey, and a node that admits it by its token does not
// know the resulting key. The thief knows the old tokens, and could otherwise draw this node into a cluster of their own.
func (m *Manager) checkSuccession(addr string, reply peer.JoinReply) error {
	c := m.State().Cluster
	own := m.Dir.KeyFor(c.CAKey)
	if c.Rekey == nil || own == nil || c.ID != reply.ClusterID { // the caller refuses another cluster
		return nil
	}

	theirs := datadir.WithKey(reply.ClusterKey).UnsealKeys(reply.OldKeys)
	if slices.ContainsFunc(append(theirs, reply.ClusterKey), func(key []byte) bool { return bytes.Equal(key, own) }) {
		return nil
	}
	return apierr.Errorf(apierr.Conflict, "the node at %s does not have the key from the last rekey; if it is the lost node, take it out of cluster.join", addr)
}

// HandleRefusal joins again under the same ID if the node has a token. It is for a node that cannot authenticate with any
// other: its disk went back to before a rekey, or all nodes that it knew have been replaced.
func (m *Manager) HandleRefusal(ctx context.Context) {
	m.Log.Error(refusalAdvice)
	if m.Token == "" || m.store.Load() == nil { // without Raft, it is joining anyway
		return
	}

	for _, addr := range m.Trust.NodeAddrs() {
		err := m.joinAt(ctx, addr, m.ID.Get())
		if err == nil {
			return
		}
		m.Log.Warn("could not join again with MERIDIAN_TOKEN; retrying", "at", addr, "error", err)
	}
}

// AddRefusalAlarm raises an alarm if this node cannot authenticate with any other.
func (m *Manager) AddRefusalAlarm(a *policy.Alarms) {
	if m.Trust.IsRefused() && !m.IsRemoved() {
		a.RaiseCritical("key-refused", refusalAdvice)
	}
}

const refusalAdvice = "this node and the nodes that it reaches do not accept each other's keys, so it receives no changes; " +
	"if they have a leader, restart this node with a new token in MERIDIAN_TOKEN (meridian token create join --role node --expires-in 1h)"
