package stranded

import (
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// delegations knows which nodes resolvers would ask in place of this one. The zero value is ready to use.
type delegations struct {
	state  *policy.State
	groups [][]string // for the zones that lead to this node, and only to nodes: the labels of those
}

// canSpare reports whether the member self serves DNS, and its zones keep a nameserver if only the nodes with the given
// labels answer. A nameserver that is no known node may be any of them behind NAT, or another provider.
func (d *delegations) canSpare(s *policy.State, self string, answering []string) bool {
	m, _ := s.Members.Get(self)
	if len(answering) == 0 || dnsclient.AddressOf(m) == "" {
		return false
	}
	if d.state != s {
		d.state, d.groups = s, groupsWith(s, m.Node)
	}

	for _, group := range d.groups {
		if !slices.ContainsFunc(group, func(label string) bool { return slices.Contains(answering, label) }) {
			return false
		}
	}
	return true
}

// groupsWith returns delegations.groups for the node with a label.
func groupsWith(s *policy.State, label string) (groups [][]string) {
	nodes := assess.NameserversOf(s)
	isUnknown := func(n policy.Nameserver) bool { return len(nodes.Behind(n)) == 0 }

	for _, z := range s.Zones.All {
		servers := s.Nameservers(z, z.Name)
		if group := nodes.Behind(servers...); slices.Contains(group, label) && !slices.ContainsFunc(servers, isUnknown) {
			groups = append(groups, group)
		}
	}
	return slices.CompactFunc(groups, slices.Equal)
}
