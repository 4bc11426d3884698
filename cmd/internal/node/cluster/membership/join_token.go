package membership

import (
	"crypto/hmac"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// tokenWithVerifier returns the token that a joiner has proved, or the zero Token if it has been revoked since.
func (m *Manager) tokenWithVerifier(s *policy.State, verifier []byte) policy.Token {
	for id, sealed := range s.Cluster.JoinKeys {
		if key, err := m.Dir.Unseal("join/"+id, sealed); err == nil && hmac.Equal(key, verifier) {
			token, _ := s.Tokens.Get(id)
			return token
		}
	}
	return policy.Token{}
}

// checkJoinToken returns an error unless the token entitles a joiner to what it requests. Whether an agent of the same
// name still runs is left to admit, which asks that for every token.
func checkJoinToken(s *policy.State, token policy.Token, r peer.JoinRequest) error {
	switch {
	case !token.AllowsJoin():
		return apierr.Errorf(apierr.Invalid, "the join token no longer admits members; create a new token and try again")
	case token.Role != policy.RoleAgent:
		return nil
	case !r.Agent || r.Witness || r.Edge || r.Replaces != "":
		return apierr.Errorf(apierr.Invalid, "the token %s has the role agent, which admits only agents; for a node, use a token from meridian token create join --role node --expires-in 1h", token.Name)
	}

	for id, member := range s.Members.All {
		if !member.Agent && (id == r.NodeID || member.Node == r.NodeLabel || member.Cluster == r.ClusterAddr) {
			return apierr.Errorf(apierr.Invalid, "the node %s has this agent's name, address or ID; give the agent its own name and address, and an empty data directory", member.Node)
		}

		// An agent that missed the reply to its join asks again with the same ID. Only its absence tells it from one that runs.
		if id == r.NodeID && !member.Absent {
			return apierr.Errorf(apierr.Unavailable, "the agent %s has this ID, and may still be running; wait until it has been silent for a minute, or start with an empty data directory", member.Node)
		}
	}
	return nil
}
