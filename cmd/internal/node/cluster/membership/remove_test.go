package membership

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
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
			if _, err := n.RemoveMember(t.Context(), "ns9", true, change.Change{}); apierr.KindOf(err) != want {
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

// stopHook is a Publisher that calls a function when it is stopped.
type stopHook struct {
	Publisher
	onStop func()
}

func (p stopHook) Stop() { p.onStop() }

// A slow disk must not keep a removed node answering.
func TestRemovedNodeStopsBeforeItWritesToDisk(t *testing.T) {
	m := New(Deps{ID: new(ID), Dir: datadir.New(t.TempDir()), Log: nodetest.DiscardLog()})
	m.ID.Set("m2")

	stoppedFirst := false
	m.Publisher = stopHook{onStop: func() { stoppedFirst = stoppedFirst || !m.RemovalRecorded() }}

	m.CheckRemoved(peer.NotMemberError("m2"), "192.0.2.1:7946")
	if !stoppedFirst || !m.RemovalRecorded() || !m.IsRemoved() {
		t.Errorf("stopped first: %v, recorded: %v, removed: %v; want all three", stoppedFirst, m.RemovalRecorded(), m.IsRemoved())
	}
}

func TestRemovalThatWouldStrandTheCluster(t *testing.T) {
	for want, witness := range map[string]bool{"the last node that serves DNS": true, "run meridian recover": false} {
		s := nodetest.State(2)
		s.Members.Set("m1", policy.Member{ID: "m1", Node: "ns1", Voter: true, Witness: witness})
		reports := vantage.NewReportTable()
		reports.Add(nodetest.Report(s, "m2", 1, policy.Up, policy.Up, policy.Up))

		m := New(Deps{ID: new(ID), State: func() *policy.State { return s }, Reports: reports})
		if _, err := m.RemoveMember(t.Context(), "ns2", false, change.Change{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
