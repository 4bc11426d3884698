package find

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Nodes returns the members that are nodes, not agents, leaving out the one with the ID except.
func Nodes(s *policy.State, except string) []policy.Member {
	return filter(s, func(m *policy.Member) bool { return m.ID != except && !m.Agent })
}

// Voters is like [Nodes], but leaves out the edges. It includes the nodes that will vote once they have caught up.
//
// Whatever each node does periodically goes to these. Among all nodes, it would cost the square of their number.
func Voters(s *policy.State, except string) []policy.Member {
	return filter(s, func(m *policy.Member) bool { return m.ID != except && !m.Agent && !m.Edge })
}

// Edges returns the edges, leaving out the one with the ID except.
func Edges(s *policy.State, except string) []policy.Member {
	return filter(s, func(m *policy.Member) bool { return m.ID != except && m.Edge })
}

// Nameservers is like [Nodes], but also leaves out the witnesses.
func Nameservers(s *policy.State, except string) []policy.Member {
	return filter(s, func(m *policy.Member) bool { return m.ID != except && m.ServesDNS() })
}

// Vantages returns the members that probe, which are all but the edges.
func Vantages(s *policy.State) []policy.Member {
	return filter(s, func(m *policy.Member) bool { return !m.Edge })
}

// Members returns all members.
func Members(s *policy.State) []policy.Member {
	return filter(s, func(*policy.Member) bool { return true })
}

// filter returns the members for which keep is true, sorted by ID.
func filter(s *policy.State, keep func(*policy.Member) bool) (list []policy.Member) {
	for _, m := range s.Members.Refs {
		if keep(m) {
			list = append(list, *m)
		}
	}
	return list
}

// Member returns the member with the given label or, if label is empty, the one whose ID is own.
func Member(s *policy.State, label, own string) (policy.Member, error) {
	var labels []string
	for id, m := range s.Members.All {
		if (label == "" && id == own) || (label != "" && m.Node == label) {
			return m, nil
		}
		labels = append(labels, m.Node)
	}

	slices.Sort(labels)
	if label == "" {
		return policy.Member{}, apierr.Errorf(apierr.Unavailable, "this node has not joined its cluster yet")
	}
	return policy.Member{}, apierr.Errorf(apierr.Invalid, "there is no vantage %q (a node or agent to probe from); choose one of %s", label, strings.Join(labels, ", "))
}

// IsRemoved reports whether a member was removed, so that its connections are refused.
func IsRemoved(s *policy.State, id string) bool { return s.Removed.Has(id) }

// IsLeftBehind reports whether the cluster was recovered without a member. Unlike a removed member, it may rejoin.
func IsLeftBehind(s *policy.State, id string) bool {
	at, ok := s.Removed.Get(id)
	return ok && at == policy.RemovedByRecovery
}

// IsAgentAddr reports whether a cluster address belongs to an agent and to no node.
func IsAgentAddr(s *policy.State, addr string) (agent bool) {
	for _, m := range s.Members.All {
		if m.Cluster == addr {
			if !m.Agent {
				return false
			}
			agent = true
		}
	}
	return agent
}
