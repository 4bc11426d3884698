package membership

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// joinKeys returns the verifiers of the tokens with which a node may join.
func (m *Manager) joinKeys() [][]byte {
	var keys [][]byte
	s := m.State()
	now := s.ClockAt(time.Now(), m.ClockAhead())
	for id, sealed := range s.Cluster.JoinKeys {
		if t, ok := s.Tokens.Get(id); !ok || t.Expired(now) || !t.AllowsJoin() {
			continue
		}
		if key, err := m.Dir.Unseal("join/"+id, sealed); err == nil {
			keys = append(keys, key)
		}
	}

	return keys
}

// handleJoin serves the join request of a member that has proved it knows a token.
func (m *Manager) handleJoin(ctx context.Context, r peer.JoinRequest) (peer.JoinReply, error) {
	s := m.State()
	token := m.tokenWithVerifier(s, r.Key)
	if err := checkJoinToken(s, token, r); err != nil {
		return peer.JoinReply{}, err
	}

	reply, err := m.admit(ctx, r, peer.Credentials{})
	if err == nil {
		m.noteTokenUse(ctx, token)
	}
	return reply, err
}

// noteTokenUse records the use of a token, so that the status can warn of its expiry.
func (m *Manager) noteTokenUse(ctx context.Context, token policy.Token) {
	s, store := m.State(), m.store.Load()
	if store == nil || s.Feature < feature.Nodes || !token.UseIsNews(s.Clock) {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	_, _ = store.Propose(ctx, change.Change{Body: change.TouchToken{ID: token.ID}}) // the join does not depend on it
}

// admit adds a member and issues its certificate. A node is a non-voter until it has caught up. former holds the
// credentials of a rejoining node, and is empty for a member that joins with a token.
func (m *Manager) admit(ctx context.Context, r peer.JoinRequest, former peer.Credentials) (peer.JoinReply, error) {
	store := m.store.Load()
	if store == nil {
		return peer.JoinReply{}, apierr.Errorf(apierr.Unavailable, "this node cannot accept joins right now, because it is still starting; try again, or join through another node")
	}

	s := store.State()
	if err := apierr.CheckLabel(r.NodeLabel); err != nil {
		return peer.JoinReply{}, apierr.Errorf(apierr.Invalid, "%v", err)
	}

	if find.IsLeftBehind(s, r.NodeID) {
		return peer.JoinReply{}, apierr.Errorf(apierr.Conflict, "the cluster was recovered without %s, which must join it with a new id", r.NodeID).WithCode(message.LeftBehind)
	}

	actor := "node/" + m.Config.Node
	next := atLevel(policy.Member{
		ID: r.NodeID, Node: r.NodeLabel, Region: r.Region, Cluster: r.ClusterAddr, API: r.APIAddr, DNS: r.DNS, Feature: r.Feature, Agent: r.Agent, Budget: r.Budget,
		DNSAddress: r.DNSAddress, Memory: r.Memory,
	}, s.Feature)
	next.Witness = r.Witness // refused below its level, because drains would wait for it
	next.Edge = r.Edge       // likewise, because it would get a vote

	proof, err := m.joinProof(s, r, former)
	if err != nil {
		return peer.JoinReply{}, err
	}

	body := change.PutMember{Member: next, Proof: proof}
	if err := next.Check(); err != nil {
		return peer.JoinReply{}, err
	}
	if err := change.CheckProposal(s, body); err != nil { // the joiner retries, as the feature level may soon be raised
		return peer.JoinReply{}, err
	}
	if needed := max(s.Feature, feature.Previous); r.Feature < needed {
		return peer.JoinReply{}, apierr.Errorf(apierr.Conflict, "%s runs a version of Meridian that is too old to join: it supports feature level %d, but the cluster needs level %d; run the same version as the other nodes", r.NodeLabel, r.Feature, needed)
	}
	if was, ok := s.Members.Get(r.NodeID); ok && (was.Agent != r.Agent || was.Node != r.NodeLabel || m.mayBeRunning(was.ID)) {
		return peer.JoinReply{}, apierr.Errorf(apierr.Conflict, "another member has the id %s; start with an empty data directory", r.NodeID)
	}

	if r.CheckMemory > 0 && !r.Agent { // before anything is changed
		joiner := next
		joiner.Memory = r.CheckMemory
		if err := m.CheckMemory(joiner); err != nil {
			return peer.JoinReply{}, err
		}
	}

	for id, member := range s.Members.All {
		if id == r.NodeID || id == former.ID || (member.Node != r.NodeLabel && member.Node != replacedLabelPrefix+r.NodeID) {
			continue
		}
		if member.Agent != r.Agent {
			return peer.JoinReply{}, apierr.Errorf(apierr.Conflict, `the name %q is taken by a cluster member with another role (node or agent); set a different name in the "node" setting, or remove that member (meridian cluster remove %s)`, member.Node, member.Node)
		}
		if member.Agent && m.mayBeRunning(id) {
			return peer.JoinReply{}, apierr.Errorf(apierr.Conflict, `an agent %q is in the cluster and alive at %s, so that name is taken; give the joining agent another name in its "node" setting`, member.Node, member.Cluster).WithCode(message.NameAlive)
		}
		if id != r.Replaces && m.mayBeRunning(id) {
			return peer.JoinReply{}, apierr.Errorf(apierr.Conflict, `a node %q is in the cluster and alive at %s, so that name is taken; give the joining node another name in its "node" setting`, member.Node, member.Cluster).WithCode(message.NameAlive)
		}

		if id != r.Replaces {
			joiner := policy.Member{Cluster: r.ClusterAddr, DNS: r.DNS, DNSAddress: r.DNSAddress}
			if err := m.CheckStopped(ctx, member, joiner); err != nil {
				return peer.JoinReply{}, err
			}
		}

		m.Log.Warn("a node is rejoining with an empty data directory; removing its old membership", "member", member.Node, "old", id, "new", r.NodeID)
		if _, err := m.ForceRemove(ctx, member, change.Change{Actor: actor}); err != nil {
			return peer.JoinReply{}, err
		}
	}

	cert, err := m.issue(s, next, r.CSR)
	if err != nil {
		return peer.JoinReply{}, err
	}

	if was, ok := s.Members.Get(former.ID); ok {
		if err := m.demoteVoter(ctx, was, r.NodeID); err != nil {
			return peer.JoinReply{}, err
		}
	}

	out, err := store.Propose(ctx, change.Change{Actor: actor, Body: body})
	if err != nil {
		return peer.JoinReply{}, err
	}
	if err := store.Wait(ctx, out.Index); err != nil {
		return peer.JoinReply{}, err
	}

	admitted := store.State()
	m.Trust.Update(trust.RosterOf(admitted))
	reply := peer.JoinReply{ClusterID: s.Cluster.ID, CA: cert.CA, Certificate: cert.Leaf, Roster: m.Trust.Roster().Encode()}
	if r.Agent {
		return reply, nil
	}
	if err := store.AddNonvoter(ctx, next.ID, next.Cluster); err != nil {
		return peer.JoinReply{}, err
	}

	if proof != nil && former.ID == "" { // a node that rejoins keeps its key, and so its endorsements
		if reply.Endorsements, err = m.Port.Identity().Sponsor(cert.Leaf, admitted.Clock); err != nil {
			return peer.JoinReply{}, err
		}
	}

	reply.ClusterKey = m.Dir.KeyFor(s.Cluster.CAKey)
	reply.OldKeys = s.Cluster.OldKeys
	for _, member := range store.State().Members.All {
		reply.Members = append(reply.Members, member)
	}
	return reply, nil
}
