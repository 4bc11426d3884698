package setup

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A clusterSize counts the nodes of a cluster. Those that are still catching up count as voters.
type clusterSize struct{ voters, edges int }

// willVote reports whether a member is a voter once it has caught up.
func willVote(m policy.Member) bool { return !m.Agent && !m.Edge }

func (s *clusterSize) count(m policy.Member) {
	if willVote(m) {
		s.voters++
	}
	if m.Edge {
		s.edges++
	}
}

// sizeAfterJoin returns the size of the cluster with this node, which replaces any member of its name.
func (m *machine) sizeAfterJoin(members []policy.Member) (size clusterSize) {
	size.count(policy.Member{Edge: m.cfg.Edge})
	for _, member := range members {
		if member.Node != m.cfg.Node {
			size.count(member)
		}
	}
	return size
}

// describe completes the sentence "The cluster has". spare is how many voters may fail.
func (s clusterSize) describe(spare int) string {
	switch s.edges {
	case 0:
		return describeTolerance(s.voters, "node", spare)
	case 1:
		return describeTolerance(s.voters, "voter", spare) + " It also has 1 edge."
	}
	return describeTolerance(s.voters, "voter", spare) + fmt.Sprintf(" It also has %d edges.", s.edges)
}

func describeTolerance(voters int, noun string, spare int) string {
	switch {
	case spare > 0:
		return fmt.Sprintf("%d %ss, and %d may fail.", voters, noun, spare)
	case voters == 1:
		return "1 " + noun + ", and none may fail. With 3, one may."
	case voters == 2:
		return "2 " + noun + "s, and none may fail. With 3, one may."
	}
	return fmt.Sprintf("%d %ss, and no more may fail.", voters, noun)
}

// spareVoters returns how many more voters may fail. It counts them if the node does not say.
func spareVoters(status policy.ClusterStatus) int {
	if status.Spare != nil {
		return status.Spare.Voters
	}

	var voters health.Voters
	for _, m := range status.Members {
		voters.Count(&m.Member, !m.Reachable)
	}
	return voters.Left - health.Quorum(voters.All)
}
