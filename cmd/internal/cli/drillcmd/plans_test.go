package drillcmd

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestPlansShowPausedSchedules(t *testing.T) {
	plans := []api.DrillPlan{{Name: "weekly", Schedule: &api.DrillSchedule{Cron: "0 9 * * 2"}}}
	for _, paused := range []bool{false, true} {
		var out strings.Builder
		printPlans(&out, api.DrillPlanList{Items: plans, SchedulesPaused: paused})

		for _, text := range []string{"0 9 * * 2 (paused)", "meridian drill resume"} {
			if got := strings.Contains(out.String(), text); got != paused {
				t.Errorf("mentions %q: %v, want %v, in\n%s", text, got, paused, &out)
			}
		}
	}
}
