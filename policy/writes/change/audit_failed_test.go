package change

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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

func TestAuditSaysWhatWasUndone(t *testing.T) {
	for level, recorded := range map[int]bool{feature.Undos - 1: false, feature.Undos: true} {
		for _, asDraft := range []bool{false, true} {
			cl := databaseCluster(t, "").withLevel(level)
			cl.accept(PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "spare"}}}})

			undone := cl.s.Revision
			inverse, _ := noCache.Inverse(cl.s, undone, true)
			undo := Change{Body: inverse, Undoes: undone}
			if asDraft {
				body, _ := Encode(undo)
				undo = Change{Body: PublishDraft{cl.accept(PutDraft{Title: "back", Body: body}).Made}}
			}
			cl.acceptChange(undo)

			var last auditlog.Entry
			for _, record := range cl.s.Audit.All {
				last, _ = record.Decode()
			}
			if (last.Undoes == undone) != recorded {
				t.Errorf("level %d, as a draft %t: Undoes = %d after undoing revision %d", level, asDraft, last.Undoes, undone)
			}
		}
	}
}
