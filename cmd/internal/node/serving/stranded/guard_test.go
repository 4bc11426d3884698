package stranded

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

const graceSteps = 10

// situation is what ns1 finds around it. At first the other two follow ns2, are ahead, and answer queries.
type situation struct {
	*Guard
	state    *policy.State
	others   map[string]*rpc.StatusReply // by label; nil for a node that cannot be reached
	silent   []string                    // the nodes whose DNS does not answer
	received raftstore.Intake
	perStep  uint64 // entries that arrive
	upToDate bool
	muted    bool
}

func newSituation(t *testing.T) *situation {
	s := &situation{state: nodetest.StateWithZone(t, 10), others: map[string]*rpc.StatusReply{}}
	s.received.Committed = 10
	for i := 1; i <= 3; i++ {
		name := fmt.Sprint("ns", i)
		s.setAddress(name, fmt.Sprintf("198.51.100.%d:53", i))
		s.others[name] = &rpc.StatusReply{
			Applied: 1000, Published: policy.Position{Index: 1000}, Leader: "ns2",
		}
	}

	s.Guard = &Guard{
		Grace: graceSteps * interval, Log: nodetest.DiscardLog(),
		State:    func() *policy.State { return s.state },
		Peers:    &rpc.Client{Self: func() string { return "ns1" }, Exchange: s.call},
		Behind:   func() bool { return !s.upToDate },
		Led:      func() bool { return s.upToDate },
		Intake:   func() raftstore.Intake { return s.received },
		Answers:  func(_ context.Context, m policy.Member) bool { return !slices.Contains(s.silent, m.Node) },
		Withhold: func(muted bool) { s.muted = muted },
	}
	return s
}

func (s *situation) setAddress(name, addr string) {
	s.state = s.state.Clone()
	s.state.Members.Set(name, policy.Member{ID: name, Node: name, Cluster: name, Voter: true, DNSAddress: addr, DNS: strings.Fields(addr)})
}

func (s *situation) call(_ context.Context, addr, _ string, _, out any) error {
	if s.others[addr] == nil {
		return errors.New("blocked")
	}

	*out.(*rpc.StatusReply) = *s.others[addr]
	return nil
}

// run takes some steps in virtual time, and reports whether the node was silent after any.
func (s *situation) run(t *testing.T, steps int) (muted bool) {
	for range steps {
		time.Sleep(interval)
		s.received.Committed += s.perStep
		s.step(t.Context())
		synctest.Wait()
		muted = muted || s.muted
	}
	return muted
}

func TestReasonsToAnswer(t *testing.T) {
	for name, change := range map[string]func(*situation){
		"it is up to date":          func(s *situation) { s.upToDate = true },
		"it is catching up":         func(s *situation) { s.perStep = 1 },
		"it restores a snapshot":    func(s *situation) { s.received.Busy = true },
		"it has all entries":        func(s *situation) { s.received.Committed = 1000 },
		"it is cut off":             func(s *situation) { clear(s.others) },
		"it reaches a minority":     func(s *situation) { s.others["ns2"] = nil },
		"there is no leader":        func(s *situation) { s.others["ns2"].Leader, s.others["ns3"].Leader = "", "" },
		"nobody else answers":       func(s *situation) { s.silent = []string{"ns2", "ns3"} },
		"it is the only nameserver": func(s *situation) { s.setAddress("ns1", "192.0.2.53:53") },
		"it serves no DNS":          func(s *situation) { s.setAddress("ns1", "") },
		"only an outdated node answers": func(s *situation) {
			s.silent = []string{"ns2"}
			s.others["ns3"].RaiseCritical("node-behind", "it cannot compile")
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSituation(t)
			change(s)
			if s.run(t, 3*graceSteps) {
				t.Errorf("%s: the node withheld its answers", name)
			}

			s = newSituation(t)
			s.run(t, 2*graceSteps)
			before := s.muted
			change(s)
			s.run(t, 8)
			if !before || s.muted {
				t.Errorf("%s: silent before: %v, and after: %v; want true and false", name, before, s.muted)
			}
		})
	}
}

func TestWithholdsAfterGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSituation(t)
		others := s.others
		s.others = nil
		s.run(t, 3*graceSteps)
		if leader, ok := s.Stranded(); ok {
			t.Errorf("a node that is cut off knows of the leader %s", leader)
		}

		s.others = others
		if s.run(t, graceSteps) {
			t.Error("the time in which it was cut off counted towards the grace period")
		}
		if leader, _ := s.Stranded(); leader != "ns2" {
			t.Errorf("the others' leader is %q, want ns2", leader)
		}

		s.run(t, 2)
		s.SetWaking(false)
		if !s.muted || !s.Withholding() {
			t.Error("the node answers after the grace period")
		}
	})
}

func TestStartingNodeGetsNoGrace(t *testing.T) {
	for name, tc := range map[string]struct {
		change    func(*situation)
		withholds bool
	}{
		"it receives nothing":       {func(*situation) {}, true},
		"it is catching up":         {func(s *situation) { s.perStep = 1 }, true},
		"it restores a snapshot":    {func(s *situation) { s.received.Busy = true }, true},
		"it reaches one other node": {func(s *situation) { s.others["ns2"] = nil }, true},
		"it is cut off":             {func(s *situation) { clear(s.others) }, false},
		"there is no leader":        {func(s *situation) { s.others["ns2"].Leader, s.others["ns3"].Leader = "", "" }, false},
		"nobody else answers":       {func(s *situation) { s.silent = []string{"ns2", "ns3"} }, false},
		"it is the only nameserver": {func(s *situation) { s.setAddress("ns1", "192.0.2.53:53") }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSituation(t)
			tc.change(s)
			if s.run(t, graceSteps/2) {
				t.Errorf("%s: the node withheld its answers before it had any", name)
			}

			s.NoteStoredState()
			if s.muted != tc.withholds {
				t.Errorf("%s: withholds at once = %v, want %v", name, s.muted, tc.withholds)
			}

			s.run(t, 3*graceSteps)
			if s.muted != tc.withholds {
				t.Errorf("%s: withholds later = %v, want %v", name, s.muted, tc.withholds)
			}

			s.upToDate = true
			s.run(t, 1)
			s.upToDate = false
			if s.run(t, graceSteps/2) {
				t.Errorf("%s: the node had no grace after it had caught up", name)
			}
		})
	}
}

func TestEdgeWithholdsOnlyForAMissedChange(t *testing.T) {
	for _, missed := range []uint64{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			s := newSituation(t)
			self, _ := s.state.Members.Get("ns1")
			self.Voter, self.Edge = false, true
			s.state.Members.Set("ns1", self)
			for _, other := range s.others {
				other.Revision = s.state.Revision + missed
			}

			if muted := s.run(t, 3*graceSteps); muted != (missed > 0) {
				t.Errorf("an edge that has missed verdicts and %d changes withholds its answers: %v", missed, muted)
			}
		})
	}
}

func TestFailedDisk(t *testing.T) {
	unwritable := func(nodes ...string) func(*situation) {
		return func(s *situation) {
			for _, node := range nodes {
				s.others[node].RaiseCritical("journal-unwritable", "no space left on device")
			}
		}
	}

	for name, tc := range map[string]struct {
		change    func(*situation)
		withholds bool
	}{
		"it has missed a drain":     {func(*situation) {}, true},
		"another disk is full":      {unwritable("ns2"), true},
		"all disks are full":        {unwritable("ns2", "ns3"), false},
		"it has missed verdicts":    {func(s *situation) { s.state.Revision++ }, false},
		"nobody else answers":       {func(s *situation) { s.silent = []string{"ns2", "ns3"} }, false},
		"it is the only nameserver": {func(s *situation) { s.setAddress("ns1", "192.0.2.53:53") }, false},
		"there is no leader":        {func(s *situation) { s.others["ns2"].Leader, s.others["ns3"].Leader = "", "" }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSituation(t)
			s.received.DiskFailed = true
			for _, other := range s.others {
				other.Revision = s.state.Revision
			}
			if s.run(t, 3*graceSteps) {
				t.Errorf("%s: the node withheld its answers before any change", name)
			}

			for _, other := range s.others {
				other.Revision++
			}
			tc.change(s)
			if s.run(t, graceSteps) {
				t.Errorf("%s: the node withheld its answers within the grace period", name)
			}

			s.run(t, graceSteps)
			if s.muted != tc.withholds {
				t.Errorf("%s: withholds = %v, want %v", name, s.muted, tc.withholds)
			}
			if reason := s.Reason(); strings.Contains(reason, "port") || !strings.Contains(reason, "disk") {
				t.Errorf("%s: Reason() = %q, want it to blame the disk", name, reason)
			}
		})
	}
}
