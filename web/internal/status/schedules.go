package status

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// scheduleProblems returns a line about the scheduled drills that a restore has paused.
func scheduleProblems(s *policy.State) []problem {
	plans := drill.ScheduledPlans(s)
	if !s.Cluster.SchedulesPaused || len(plans) == 0 {
		return nil
	}

	return []problem{{rank: rankWarning,
		Kind: "set-up", Tone: toneUnknown,
		Summary: "Scheduled drills are paused: " + joinNames(plans),
		Cause:   "another cluster's backup was restored here",
		Next:    "If this cluster replaces that one, resume them as an admin",
		Command: "meridian drill resume",
		Manual:  "/docs/operate/backup#test-a-backup"}}
}
