package change

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

func TestAuditListsWhatFailedAnEditedMonitor(t *testing.T) {
	for level, want := range map[int]string{feature.Repairs - 1: "[]", feature.Repairs: "[endpoint/db/b]"} {
		cl := databaseCluster(t, "").withLevel(level)
		cl.accept(RecordVerdicts{[]policy.VerdictChange{lostVerdict("b")}})
		cl.accept(PutObject{Config: policy.Config{Monitors: []monitor.Monitor{{Name: "db", Postgres: &monitor.DatabaseCheck{User: "other", Role: monitor.RoleObserve}}}}})

		var last auditlog.Entry
		for _, record := range cl.s.Audit.All {
			last, _ = record.Decode()
		}
		mustEqual(t, fmt.Sprint("the failed endpoints at level ", level), fmt.Sprint(last.Down), want)
	}
}
