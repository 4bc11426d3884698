package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// backUpFailovers adds to a backup the real runs of s whose drains are in force, because only its run marks a drain as a
// failover's.
func backUpFailovers(b, s *policy.State) {
	for id, r := range s.Drills.All {
		if !r.Real || len(drill.Drains(s, &r)) == 0 {
			continue
		}

		b.Drills.Set(id, r)
		if report, ok := s.Reports.Get(id); ok {
			b.Reports.Set(id, report)
		}
	}
}

// restoreFailovers brings back the real runs whose drains have come back. ids holds the new IDs of the backup's controls.
func (tx *txn) restoreFailovers(from *policy.State, ids map[string]string, fresh bool) {
	if tx.Feature < feature.RestoredDrains {
		return
	}

	for id, saved := range from.Drills.All {
		if !saved.Real {
			continue
		}

		r := withControlIDs(saved, ids)
		own, taken := tx.Drills.Get(id)
		switch {
		case fresh && taken: // it came with the history, whose IDs would catch this cluster's controls
		case len(drill.Controls(&r)) == 0:
			continue
		case taken && own.CreatedAt == r.CreatedAt && len(own.Steps) == len(r.Steps):
			tx.Drills.Set(id, withControlsOf(own, r))
			continue
		case taken || tx.Reports.Has(id):
			r.ID, r.Reported = tx.newRunID(), false
		case from.Reports.Has(id):
			tx.Reports.Set(id, *from.Reports.Ref(id))
		}

		if !r.Ended() { // it may have gone on after the backup, so no webhook may be called for it
			why := message.Coded(drill.CodeOperator, "it was restored from a backup; check which of its remaining steps have been done, and do the others by hand")
			r = drill.AbortWithMessage(tx.State, r, tx.Clock, why).Run
		}
		tx.Drills.Set(r.ID, r)
	}
}

// withControlIDs returns a run with the new IDs of its controls, and without the controls that have none.
func withControlIDs(r policy.Drill, ids map[string]string) policy.Drill {
	r.Steps = slices.Clone(r.Steps)
	for i := range r.Steps {
		var kept []string
		for _, old := range r.Steps[i].Controls {
			if id, ok := ids[old]; ok {
				kept = append(kept, id)
			}
		}
		r.Steps[i].Controls = kept
	}
	return r
}

// withControlsOf returns a run with the controls of another version of it added.
func withControlsOf(r, other policy.Drill) policy.Drill {
	r.Steps = slices.Clone(r.Steps)
	for i := range r.Steps {
		r.Steps[i].Controls = slices.Concat(r.Steps[i].Controls, other.Steps[i].Controls)
	}
	return r
}
