package membership

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// authority returns the cluster's certificate authority, with its key unsealed. now overrides its clock, and may be
// nil.
func (m *Manager) authority(s *policy.State, now func() time.Time) (*peer.Authority, error) {
	key, err := m.Dir.Unseal(datadir.AuthorityKeyName, s.Cluster.CAKey)
	if err != nil {
		return nil, err
	}
	return &peer.Authority{ClusterID: s.Cluster.ID, Certificate: s.Cluster.CA, Key: key, Now: now}, nil
}

// RenewCertificate renews this node's certificate, for the same key, if that is due or the certificate was issued by a
// clock that was ahead. Every node can do so, because the authority's key is in the state, sealed with the cluster key.
func (m *Manager) RenewCertificate(ctx context.Context, now time.Time) error {
	id, s := m.Port.Identity(), m.State()
	if id == nil || id.NodeID != m.ID.Get() || s.Cluster.CAKey == nil || !s.Members.Has(id.NodeID) {
		return nil
	}

	left := id.Expires().Sub(now)
	ahead := left > peer.NodeLifetime+maxClockError
	if left > RenewWhenLeft && !ahead {
		return nil
	}

	checked, err := m.CheckClock(ctx)
	if err != nil {
		return err
	}
	if !checked && left > 0 && !ahead { // peers may refuse an invalid certificate, so that cannot wait for a check
		return fmt.Errorf("this node cannot renew its cluster certificate yet: it must first compare its clock with another node's, and no other node responds; the certificate is valid until %s", id.Expires().UTC().Format(time.DateOnly))
	}

	authority, err := m.authority(s, func() time.Time { return now })
	if err != nil {
		return err
	}

	err = m.Trust.Renew(func(csr []byte) (trust.Certificate, error) {
		cert, err := authority.Issue(csr, id.NodeID)
		return trust.Certificate{CA: authority.Certificate, Leaf: cert}, err
	})
	if err != nil {
		return err
	}

	m.Log.Info("this node has renewed its cluster certificate", "expires", m.Port.Identity().Expires())
	return nil
}

// issue signs a member's certificate request with the authority of a state.
func (m *Manager) issue(s *policy.State, member policy.Member, csr []byte) (trust.Certificate, error) {
	authority, err := m.authority(s, nil)
	if err != nil {
		return trust.Certificate{}, err
	}

	sign := authority.Issue
	if member.Agent {
		sign = authority.IssueAgent
	}

	cert, err := sign(csr, member.ID)
	return trust.Certificate{CA: authority.Certificate, Leaf: cert}, err
}

// Certify issues a new certificate to an existing member. It serves [trust.CallCertify].
func (m *Manager) Certify(ctx context.Context, id string, csr []byte) (trust.Certificate, error) {
	member, ok := m.State().Members.Get(id)
	if !ok {
		return trust.Certificate{}, apierr.Errorf(apierr.Conflict, "%s is not a member of this cluster", id)
	}
	if _, err := m.CheckClock(ctx); err != nil {
		return trust.Certificate{}, err
	}
	return m.issue(m.State(), member, csr)
}

// CallRenew takes an agent's certificate request, and returns the certificate.
var CallRenew = peer.Call[peer.Raw, peer.Raw]{Name: "renew", ForAgents: true}

// HandleRenewAgent serves an agent's yearly request for a new certificate.
func (m *Manager) HandleRenewAgent(ctx context.Context, from string, csr peer.Raw) (peer.Raw, error) {
	if member, _ := m.State().Members.Get(from); !member.Agent {
		return nil, apierr.Errorf(apierr.Conflict, "%s is not an agent of this cluster", from)
	}

	cert, err := m.Certify(ctx, from, csr)
	return cert.Leaf, err
}

// maxClockError is how far off a clock may be and still issue certificates.
const maxClockError = time.Hour

// CheckClock compares this node's clock with the others', and returns an error if most of those that answer contradict
// it. checked is false if none answers, unless this is the only node.
func (m *Manager) CheckClock(ctx context.Context) (checked bool, err error) {
	others := m.OtherVoters()
	var off []time.Duration
	for _, r := range rpc.Broadcast(ctx, m.Peers, others, time.Second, rpc.CallStatus, rpc.StatusRequest{}, nil) {
		if !r.Value.At.IsZero() {
			off = append(off, time.Duration(rpc.ClockDifference(r.SentAt, r.ReceivedAt.Sub(r.SentAt), r.Value.At).Difference).Abs())
		}
	}

	if len(off) == 0 {
		return len(others) == 0, nil
	}

	slices.Sort(off)
	if by := off[(len(off)-1)/2]; by > maxClockError {
		return true, apierr.Errorf(apierr.Conflict, "the clock of %s is off by %s compared with most reachable nodes; check NTP", m.Config.Node, units.Duration(by).Brief())
	}
	return true, nil
}
