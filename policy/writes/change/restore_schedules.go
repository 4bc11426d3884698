package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// pauseSchedules keeps the scheduled drills in another cluster's backup from starting. That cluster may still be running,
// and their webhooks would act on its systems.
func (tx *txn) pauseSchedules(from *policy.State) {
	if tx.Feature < feature.Bypasses || from.Cluster.ID == tx.Cluster.ID || len(drill.ScheduledPlans(from)) == 0 {
		return
	}

	tx.Cluster.SchedulesPaused = true
	for name := range tx.Schedules.Copy().All { // no run is due until NoteSchedules starts them again
		tx.Schedules.Delete(name)
	}
}

// ResumeSchedules lets scheduled drills start again after a restore. The runs that were due meanwhile are left out.
type ResumeSchedules struct{}

func (b ResumeSchedules) apply(tx *txn) error {
	if !tx.Cluster.SchedulesPaused {
		tx.warnf("scheduled drills were not paused")
	}
	tx.Cluster.SchedulesPaused = false
	return nil
}
