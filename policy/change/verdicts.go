package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// RecordVerdicts records the health verdicts that the leader decided in one round.
type RecordVerdicts struct {
	Edges []policy.Edge `json:"edges"`
}

func (b RecordVerdicts) apply(tx *txn) error {
	live, seenPools := map[string]bool{}, map[string]bool{} // only for the affected pools
	var pools []string
	for _, e := range b.Edges {
		if pool, _, _ := strings.Cut(e.Check, "/"); !seenPools[pool] {
			seenPools[pool] = true
			pools = append(pools, pool)
			if o, ok := tx.Pools.Get(pool); ok {
				addChecks(live, &o.Spec)
			}
		}
		if !live[e.Check] { // the check may have been deleted since the leader decided
			continue
		}
		if current, _ := tx.Verdicts.Get(e.Check); current.Resumed && current.Status == policy.Down && e.Status == policy.Down {
			e.Resumed = true // an operator may have resumed it since; only coming up clears that
		}
		tx.Verdicts.Set(e.Check, e.Verdict)
	}
	tx.updatePrimaries(pools)
	return nil
}

// updatePrimaries determines the current database primaries of the given pools from their verdicts.
func (tx *txn) updatePrimaries(pools []string) {
	if tx.Feature < policy.FeatureRoles {
		return
	}
	for _, name := range pools {
		if o, ok := tx.Pools.Get(name); ok {
			if tx.HasRouters(&o.Spec) {
				tx.Primaries.Delete(name)
				tx.Handovers.Delete(name)
			} else if p, changed := tx.SettlePrimary(&o.Spec, tx.Clock); changed {
				tx.Primaries.Set(name, p)
			}
		}
	}
}

// dropOrphanPrimaries deletes the primaries of pools that were deleted or whose monitors no longer check roles, and
// updates those of the other pools.
func (tx *txn) dropOrphanPrimaries() {
	tx.renamePrimaries()
	var gone, kept []string
	for name := range tx.Primaries.All {
		if o, ok := tx.Pools.Get(name); ok && tx.SeesRoles(&o.Spec) {
			kept = append(kept, name)
		} else {
			gone = append(gone, name)
		}
	}
	for _, name := range gone {
		tx.Primaries.Delete(name)
		tx.Handovers.Delete(name)
		if o, ok := tx.Pools.Get(name); ok {
			tx.clearReplicationStatus(&o.Spec)
		}
	}
	tx.updatePrimaries(kept)
}

// clearReplicationStatus clears the observed roles in a pool's verdicts. Otherwise, if its monitors checked roles
// again, an identical verdict would not count as a change, and the primary would stay unknown.
func (tx *txn) clearReplicationStatus(pool *policy.Pool) {
	checks := map[string]bool{}
	addChecks(checks, pool)
	for id := range checks {
		if v, ok := tx.Verdicts.Get(id); ok && v.Standing != nil {
			v.Standing = nil
			tx.Verdicts.Set(id, v)
		}
	}
}
