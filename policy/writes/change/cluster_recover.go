package change

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// RecoverCluster rebuilds a cluster from one surviving node's state, with that node and the agents as members. It never
// appears in a log: `meridian recover` applies it to the node's own files.
type RecoverCluster struct {
	Member policy.Member `json:"member"` // the surviving node, with an ID that has never voted

	// From feature.MemberKeys: the node's public key, and the ID that it had.
	Public []byte `json:"public,omitempty"`
	Former string `json:"former,omitempty"`
}

// The lost nodes may have committed changes that the survivor never saw. Recovery skips the indexes and revisions that
// those may have used, because clients may have kept them.
const (
	lostIndices   = 1_000_000 // Raft log entries per hour
	lostRevisions = 1000
)

// RecoveredIndex returns the log index at which a cluster recovered from s continues. now is Unix time in nanoseconds.
func RecoveredIndex(s *policy.State, now int64) uint64 {
	hours := max(0, time.Duration(now-s.Clock).Hours())
	return (s.Index/lostIndices + 2 + uint64(hours)) * lostIndices
}

func (b RecoverCluster) apply(tx *txn) error {
	if tx.Cluster.ID == "" || b.Member.ID == "" || tx.Members.Has(b.Member.ID) || tx.Removed.Has(b.Member.ID) {
		return apierr.Errorf(apierr.Conflict, "cannot recover the cluster: the data directory holds no cluster, or the recovery did not provide this node with a new ID; run the recovery again on the data directory of a surviving node")
	}

	var lost []string
	for id, m := range tx.Members.All {
		if !m.Agent {
			lost = append(lost, id)
		}
	}

	for _, id := range lost {
		tx.Members.Delete(id)
		tx.Stops.Delete(id)
		tx.Removed.Set(id, policy.RemovedByRecovery)
	}

	if b.Public != nil && tx.Feature >= feature.MemberKeys {
		key := policy.MemberKey{Public: b.Public, Generation: tx.Cluster.MemberKeys[b.Former].Generation}
		tx.dropMemberKey(b.Former)
		if err := tx.putMemberKey(b.Member.ID, key); err != nil {
			return err
		}
	}

	tx.Members.Set(b.Member.ID, b.Member)
	tx.dropFormerKeys(func(key policy.MemberKey) bool { return key.Generation < tx.Cluster.Generation() }) // no rekey would reach them
	tx.retireAddresses(tx.base)
	tx.Epoch++
	tx.Revision += lostRevisions
	tx.outcome.Revision = tx.Revision
	return nil
}
