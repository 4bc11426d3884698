package change

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestRestoreElsewherePausesSchedules(t *testing.T) {
	plan := evacuateUS
	if err := json.Unmarshal([]byte(`{"practice": true, "schedule": {"cron": "* * * * *"}}`), &plan); err != nil {
		t.Fatal(err)
	}

	for what, c := range map[string]struct {
		level  int
		from   string
		paused bool
	}{
		"another cluster":  {feature.Bypasses, "other", true},
		"the same cluster": {feature.Bypasses, "c", false},
		"an older level":   {feature.Bypasses - 1, "other", false},
	} {
		dc := newDrillCluster(t, plan)
		dc.withLevel(c.level)
		dc.leaderRound()

		from := dc.s.Clone()
		from.Cluster.ID = c.from
		dc.applyNow(restoreOf(t, from, Backup{}))
		dc.s = roundTrip(t, dc.s)
		dc.advance(150 * time.Second)

		before := dc.s.Drills.Len()
		mustEqual(t, what+": no drill has started", before == 0, c.paused)

		if c.paused {
			dc.applyNow(ResumeSchedules{})
		}
		dc.advance(time.Minute)
		mustEqual(t, what+": the runs in the next minute", dc.s.Drills.Len()-before, 1)
	}
}
