package setup

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy"
)

// maxAdvisedVoters is the number of voters beyond which further nodes should be edges.
const maxAdvisedVoters = 7

// isEdge reports whether the node that gave a status is an edge.
func isEdge(status policy.ClusterStatus) bool {
	return slices.ContainsFunc(status.Members, func(m policy.MemberStatus) bool { return m.ID == status.ID && m.Edge })
}

// adviseEdge warns if the node that has just joined is one voter too many.
func (m *machine) adviseEdge(size clusterSize) {
	if m.cfg.Edge || size.voters <= maxAdvisedVoters {
		return
	}

	m.say("warning: with this node, the cluster has %d voters. Each one probes every server, reports to every other and counts\n"+
		"in the majority, so beyond %d, join with --edge.\nTo make this node an edge, %s.",
		size.voters, maxAdvisedVoters, m.conversion(m.cfg, true))
}

// conversion returns the steps that turn the node with a configuration into an edge, or into a voter.
func (m *machine) conversion(cfg *node.Config, edge bool) string {
	join := "run meridian join --edge"
	switch {
	case m.origin == edited:
		join = fmt.Sprintf("run meridian join with edge: %t in %s", edge, m.file)
	case !edge:
		join += "=false"
	case cfg.Witness:
		join += " --witness=false"
	}
	return fmt.Sprintf("stop the node, move the content of %s away, and %s under the same name", cfg.DataDir, join)
}
