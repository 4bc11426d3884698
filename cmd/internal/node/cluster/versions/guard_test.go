package versions

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

const oldLevel = feature.Previous - 1

// guarded is a Guard with one other member, ns2.
type guarded struct {
	Guard
	record       policy.Member
	runs         int  // the level that ns2 names; negative if it does not reply
	edge         bool // this node, ns1, has no vote
	asked        int
	disconnected int
}

func newGuarded(recorded, runs int) *guarded {
	g := &guarded{record: policy.Member{ID: "m2", Node: "ns2", Voter: true, Feature: recorded}, runs: runs}
	g.ID = func() string { return "m1" }
	g.Log = slog.New(slog.DiscardHandler)
	g.Disconnect = func(string) { g.disconnected++ }
	g.State = func() *policy.State {
		s := policy.NewState()
		s.Members.Set("m1", policy.Member{ID: "m1", Node: "ns1", Voter: !g.edge, Edge: g.edge, Feature: oldLevel})
		s.Members.Set("m2", g.record)
		return s
	}
	g.Ask = func(ctx context.Context, _ policy.Member) (Running, error) {
		g.asked++
		if g.runs < 0 {
			return Running{}, errors.New("no reply")
		}
		return Running{Version: "v0.7.0", Level: g.runs}, ctx.Err()
	}
	return g
}

// expect checks whether ns2 is rejected, and that the alarm agrees.
func (g *guarded) expect(t *testing.T, when string, rejected bool) {
	t.Helper()
	if err := g.Screen(t.Context(), "m2"); errors.Is(err, ErrTooOld) != rejected {
		t.Errorf("%s: Screen = %v, want rejected = %t", when, err, rejected)
	}
	if raised := alarm.VersionTooOld.In(g.alarms()); raised != rejected {
		t.Errorf("%s: alarm raised = %t, want %t", when, raised, rejected)
	}
}

func (g *guarded) alarms() []policy.Alarm {
	var a policy.Alarms
	g.AddAlarm(&a)
	return a.Coded
}

func TestGuardJudgesByTheReply(t *testing.T) {
	for _, c := range []struct {
		name           string
		recorded, runs int
		rejected       bool
		asked          int
	}{
		{"the previous release", feature.Previous, feature.Previous, false, 0},
		{"an older release", oldLevel, oldLevel, true, 1},
		{"a release that names no level", feature.Drill, 0, true, 1},
		{"upgraded, but not recorded yet", oldLevel, feature.Previous, false, 1},
		{"no reply", oldLevel, -1, false, 1},
	} {
		g := newGuarded(c.recorded, c.runs)
		g.expect(t, c.name, c.rejected)
		if g.asked != c.asked {
			t.Errorf("%s: asked %d times, want %d", c.name, g.asked, c.asked)
		}
	}
}

func TestGuardPassesItselfAndStrangers(t *testing.T) {
	g := newGuarded(oldLevel, oldLevel)
	for _, id := range []string{"m1", "m3"} {
		if err := g.Screen(t.Context(), id); err != nil {
			t.Errorf("Screen(%s) = %v", id, err)
		}
	}
}

func TestGuardAsksForAnImpatientCaller(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := newGuarded(oldLevel, oldLevel).Screen(ctx, "m2"); !errors.Is(err, ErrTooOld) {
		t.Errorf("Screen = %v, want %v", err, ErrTooOld)
	}
}

func TestGuardFollowsAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuarded(oldLevel, oldLevel)
		g.expect(t, "at first", true)
		g.expect(t, "at once again", true)
		if g.asked != 1 {
			t.Errorf("asked %d times, want 1", g.asked)
		}

		g.runs = -1
		time.Sleep(askAgainAfter)
		g.expect(t, "after a lost reply", true)

		g.runs = feature.Latest
		g.expect(t, "before it is asked again", true)
		time.Sleep(retryAfter)
		g.expect(t, "upgraded", false)

		g.record.Feature, g.runs = feature.Latest, oldLevel
		if err := g.CheckAnnounced(&g.record, feature.Previous); err != nil {
			t.Errorf("it announces the previous release's level: %v", err)
		}
		if err := g.CheckAnnounced(&g.record, oldLevel); err == nil {
			t.Error("it passes although it announces a level that is too low")
		}
		time.Sleep(askAgainAfter)
		g.expect(t, "downgraded", true)
		if g.disconnected != 2 {
			t.Errorf("disconnected %d times, want 2", g.disconnected)
		}

		time.Sleep(forgetAfter)
		if raised := g.alarms(); len(raised) > 0 {
			t.Errorf("after it has stopped: %v", raised)
		}
	})
}

func TestAlarmSaysWhichSideMissesChanges(t *testing.T) {
	for edge, want := range map[bool]string{false: "rejected members get no drains", true: "it is this node that gets no drains"} {
		g := newGuarded(oldLevel, oldLevel)
		g.edge = edge // ns2 is then the only voter
		g.expect(t, "an old voter", true)
		if got := g.alarms()[0].Text; !strings.Contains(got, "ns2 (v0.7.0)") || !strings.Contains(got, want) {
			t.Errorf("edge = %t: the alarm is %q, want the member's name and version, and %q", edge, got, want)
		}
	}
}
