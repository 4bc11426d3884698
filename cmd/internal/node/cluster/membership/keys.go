package membership

import (
	"bytes"
	"context"
	"crypto/x509"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/writes/change"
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
		proof.Token = m.tokenWithVerifier(s, r.Key).ID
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

// checkSuccession returns an error if this node knows of a rekey, and a node that admits it by its token knows nothing that
// a thief would not: neither a token nor a key from after the rekey. The thief could otherwise draw this node into a cluster
// of their own.
func (m *Manager) checkSuccession(addr string, reply peer.JoinReply) error {
	s := m.State()
	c := s.Cluster
	if m.tokenSuffices(s) || c.ID != reply.ClusterID { // the caller refuses another cluster
		return nil
	}

	theirs := datadir.WithKey(reply.ClusterKey, datadir.WithKey(reply.ClusterKey).UnsealKeys(reply.OldKeys)...)
	if c.Rekey.Switched() && theirs.KeyFor(c.CAKey) != nil {
		return nil
	}
	return apierr.Errorf(apierr.Conflict, "the node at %s cannot prove that it took part in the last rekey; start this node with the admin token "+
		"that the rekey showed. If that fails too, the other node is the lost one, or its disk has gone back to a snapshot", addr)
}

// tokenSuffices reports whether a node that knows this node's token needs no further proof.
func (m *Manager) tokenSuffices(s *policy.State) bool {
	return s.Cluster.Rekey == nil || m.tokenAdmits(s)
}

// tokenAdmits reports whether a state has the verifier of this node's token.
func (m *Manager) tokenAdmits(s *policy.State) bool {
	id, hash := policy.HashToken(m.Token)
	token, _ := s.Tokens.Get(id)
	return bytes.Equal(token.Hash, hash) && s.Cluster.JoinKeys[id] != nil
}

// hasNewToken reports whether this node has a token that s does not admit, or that dates from the running rekey. A stolen
// disk has the other verifiers in s, and its holder may be the one who refuses this node.
func (m *Manager) hasNewToken(s *policy.State) bool {
	return m.Token != "" && (!m.tokenAdmits(s) || s.Cluster.Rekey.Running())
}

// HandleRefusal joins again under the same ID if the node has a new token. It is for a node that cannot authenticate with
// any other, as when its disk has gone back to before a rekey. If the cluster was recovered without that ID, the node
// takes a new one.
func (m *Manager) HandleRefusal(ctx context.Context) {
	m.Log.Error(refusalAdvice)
	if m.store.Load() == nil || !m.hasNewToken(m.State()) { // without Raft, it is joining anyway
		return
	}

	for _, addr := range m.Trust.NodeAddrs() {
		err := m.joinAt(ctx, addr, m.ID.Get())
		if err == nil {
			return
		}

		if refusal := err; peer.IsLeftBehind(refusal, m.ID.Get()) {
			if err = m.checkRecovered(ctx, addr); err == nil {
				m.CheckRemoved(refusal, addr)
				return
			}
		}
		m.Log.Warn("could not join again with MERIDIAN_TOKEN; retrying", "at", addr, "error", err)
	}
}

// checkRecovered returns an error unless the node at addr, which has answered a token with the news of a recovery, may be
// believed. Only an admission carries proof of a rekey, so this node asks for one under its next ID, and keeps nothing of it.
func (m *Manager) checkRecovered(ctx context.Context, addr string) error {
	if m.tokenSuffices(m.State()) {
		return nil
	}

	id, err := m.Dir.ReserveID()
	if err != nil {
		return err
	}

	_, _, err = m.seekAdmission(ctx, addr, id)
	return err
}

// AddRefusalAlarm raises an alarm if this node cannot authenticate with any other.
func (m *Manager) AddRefusalAlarm(a *policy.Alarms) {
	if m.Trust.IsRefused() && !m.IsRemoved() {
		alarm.KeyRefused.Raise(a, refusalAdvice)
	}
}

const refusalAdvice = "this node and the nodes that it reaches do not accept each other's keys, so it receives no changes; " +
	"restart it with a new token in MERIDIAN_TOKEN (meridian token create join --role node --expires-in 1h). " +
	"For the causes, see /docs/operate/emergencies#when-nodes-refuse-each-others-keys"
