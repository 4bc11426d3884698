package membership

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodetest"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/change"
)

// A node that has just started has no reports, and must not assume that any member is dead.
func TestPossiblyRunningNodeIsNotRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(1)
		s.Members.Set("m9", policy.Member{ID: "m9", Node: "ns9"})
		reports := vantage.NewReportTable()
		n := New(Deps{ID: new(ID), State: func() *policy.State { return s }, Reports: reports})
		expel := func(want apierr.Kind) {
			t.Helper()
			if _, err := n.RemoveMember(t.Context(), "ns9", change.Change{}); apierr.KindOf(err) != want {
				t.Errorf("%v, want %s", err, want)
			}
		}

		expel(apierr.Conflict)
		time.Sleep(rpc.SilentAfter + 1)
		expel(apierr.Unavailable) // the removal is allowed, but Raft is not running
		reports.Add(nodetest.Report(s, "m9", 1, policy.Up, policy.Up, policy.Up))
		time.Sleep(rpc.SilentAfter + 1)
		expel(apierr.Conflict)
	})
}
