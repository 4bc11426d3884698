package change

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// RecoverCluster makes a cluster of one node, and of the agents, out of what that node has when the others are lost.
// It is in no log: `meridian recover` applies it to a node's own files.
type RecoverCluster struct {
	Member policy.Member `json:"member"` // the node, under an id that has never voted
}

// The nodes that are lost may have made changes that this one never heard of. Numbers that they gave stand for those, and
// are passed over: somebody may have kept one.
const (
	lostIndices   = 1_000_000 // of Raft's log, in an hour
	lostRevisions = 1000
)

// RecoveredIndex is where a cluster goes on that is recovered out of a state. now is nanoseconds of Unix time.
func RecoveredIndex(s *policy.State, now int64) uint64 {
	hours := max(0, time.Duration(now-s.Clock).Hours())
	return (s.Index/lostIndices + 2 + uint64(hours)) * lostIndices
}

func (b RecoverCluster) apply(d *making) error {
	if d.Cluster.ID == "" || b.Member.ID == "" || d.Members.Has(b.Member.ID) || d.Removed.Has(b.Member.ID) {
		return policy.Errorf(policy.Conflict, "recovery needs an existing cluster and a node with a new ID")
	}
	var lost []string
	for id, m := range d.Members.All {
		if !m.Agent {
			lost = append(lost, id)
		}
	}
	for _, id := range lost {
		d.Members.Delete(id)
		d.Removed.Set(id, policy.LeftBehind)
	}
	d.Members.Set(b.Member.ID, b.Member)
	d.Epoch++
	d.Revision += lostRevisions
	d.outcome.Revision = d.Revision
	return nil
}
