package health

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const second = int64(time.Second)

// signalCheck returns a check that follows the signal "ok".
func signalCheck(m monitor.Monitor, whenStale string) policy.Check {
	m.Name, m.Signal = "billing", &monitor.SignalCheck{Name: "ok", WhenStale: whenStale}
	return policy.Check{ID: "web/a@billing", Revision: 7, Monitor: m.WithDefaults()}
}

// signalFixture is a state with one signal check.
type signalFixture struct {
	*testing.T
	s     *policy.State
	check policy.Check
	rule  Rule
}

// setSignal sets the signal at a time in seconds. It stays fresh for 60 s.
func (f *signalFixture) setSignal(status policy.Status, at int64) {
	f.s.Signals.Set("ok", policy.Signal{Name: "ok", Status: status, Reason: "why", At: at * second, MaxAge: units.Duration(60 * second)})
}

// stepAt runs Step at a time in seconds, stores the edges and returns the verdict.
func (f *signalFixture) stepAt(now int64) policy.Verdict {
	for _, e := range Step(f.s, []policy.Check{f.check}, nil, f.rule, now*second) {
		f.s.Verdicts.Set(e.Check, e.Verdict)
	}
	v, _ := f.s.Verdicts.Get(f.check.ID)
	return v
}

// want runs Step at a time in seconds and checks the resulting status.
func (f *signalFixture) want(now int64, status policy.Status) {
	f.Helper()
	if v := f.stepAt(now); v.Status != status {
		f.Errorf("at %d s it is %s, want %s: %+v", now, v.Status, status, v)
	}
}

func TestSignalVerdicts(t *testing.T) {
	for whenStale, want := range map[string][3]policy.Status{ // never set; stale after up; stale after down
		"":                   {policy.Unknown, policy.Up, policy.Down},
		monitor.StaleKeep:    {policy.Unknown, policy.Up, policy.Down},
		monitor.StaleUp:      {policy.Up, policy.Up, policy.Up},
		monitor.StaleDown:    {policy.Down, policy.Down, policy.Down},
		monitor.StaleUnknown: {policy.Unknown, policy.Unknown, policy.Unknown},
	} {
		for _, invert := range []bool{false, true} {
			for i, first := range []policy.Status{policy.Unknown, policy.Up, policy.Down} {
				x := &signalFixture{T: t, s: policy.NewState(), check: signalCheck(monitor.Monitor{Invert: invert}, whenStale)}
				if first != policy.Unknown {
					sent := first
					if invert {
						sent = policy.Up + policy.Down - first
					}
					x.setSignal(sent, 100)
					x.want(100, first)
					x.want(159, first)
				}

				if v := x.stepAt(160); v.Status != want[i] {
					t.Errorf("whenStale %q, invert %v, last %s: it is %s, want %s", whenStale, invert, first, v.Status, want[i])
				}
			}
		}
	}
}

// A signal's verdict has one ballot that explains it, and repeating a step yields no second edge.
func TestSignalBallot(t *testing.T) {
	x := &signalFixture{T: t, s: policy.NewState(), check: signalCheck(monitor.Monitor{}, monitor.StaleDown)}
	wants := func(now int64, text string) {
		t.Helper()
		edges := Step(x.s, []policy.Check{x.check}, nil, x.rule, now*second)
		if len(edges) != 1 || len(edges[0].Ballots) != 1 || edges[0].Ballots[0] != (policy.Ballot{Vantage: "signal/ok", Status: edges[0].Status, Error: text}) {
			t.Fatalf("%+v, want the text %q", edges, text)
		}
		x.stepAt(now)
		if again := Step(x.s, []policy.Check{x.check}, nil, x.rule, now*second); len(again) != 0 {
			t.Errorf("again: %+v", again)
		}
	}

	wants(1, "never given; whenStale: down")
	x.setSignal(policy.Up, 100)
	wants(100, "why")
	wants(165, "stale: given 1m5s ago, counts for 1m0s; whenStale: down")
	if v, _ := x.s.Verdicts.Get(x.check.ID); v.Since != 165*second || v.Revision != 7 {
		t.Errorf("verdict = %+v, want it since second 165, at revision 7", v)
	}
}

// A leader with unreachable reference targets still judges signals. A node in island mode, which cannot receive
// signals, leaves their verdicts alone.
func TestSignalWhenCutOff(t *testing.T) {
	x := &signalFixture{T: t, s: policy.NewState(), check: signalCheck(monitor.Monitor{}, monitor.StaleDown)}
	x.setSignal(policy.Up, 100)
	x.want(100, policy.Up) // Reachable is false
	for _, rule := range []Rule{{Reachable: true, Only: []bool{}}, {Reachable: true, OnlyRemove: true}} {
		x.rule = rule
		x.want(500, policy.Up)
	}
	x.rule = Rule{}
	x.want(500, policy.Down)
}

// A new leader grants a grace period to signals that could not be renewed before it was elected.
func TestSignalNewLeader(t *testing.T) {
	x := &signalFixture{T: t, s: policy.NewState(), check: signalCheck(monitor.Monitor{}, monitor.StaleDown)}
	x.setSignal(policy.Up, 100)
	x.want(100, policy.Up)
	x.rule.Began = 500 * second
	x.want(529, policy.Up)
	x.want(530, policy.Down)
	x.rule.Began = 595 * second // set under this leader, so there is no grace period
	x.s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: 600 * second, MaxAge: units.Duration(10 * second)})
	x.want(609, policy.Up)
	x.want(610, policy.Down)
}

// Hold-down, penalty, ramp and manual resume apply to signals as to any verdict. Passing through unknown does not
// bypass them.
func TestSignalRecovery(t *testing.T) {
	m := monitor.Monitor{HoldDown: units.Duration(20 * second), Ramp: units.Duration(90 * second)}
	x := &signalFixture{T: t, s: policy.NewState(), check: signalCheck(m, monitor.StaleUnknown)}
	x.setSignal(policy.Up, 0)
	x.want(0, policy.Up)
	x.setSignal(policy.Down, 10)
	x.want(10, policy.Down)
	x.s.Signals.Delete("ok")
	x.want(29, policy.Down) // held down
	x.want(30, policy.Unknown)
	x.setSignal(policy.Up, 31)
	if v := x.stepAt(31); v.Status != policy.Up || v.Ramp != 10 {
		t.Errorf("after unknown: %+v", v)
	}
	if v := x.stepAt(61); v.Ramp != 40 {
		t.Errorf("a third of the ramp: %+v", v)
	}
	x.want(91, policy.Unknown) // stale
	x.setSignal(policy.Up, 92)
	if v := x.stepAt(92); v.Ramp != 40 { // the ramp resumes where it was
		t.Errorf("given again: %+v", v)
	}
	// Down soon after a recovery, through unknown or not, is a flap.
	x.s.Signals.Delete("ok")
	x.want(93, policy.Unknown)
	x.setSignal(policy.Down, 94)
	if v := x.stepAt(94); v.Status != policy.Down || v.Penalty != firstPenalty {
		t.Errorf("a flap: %+v", v)
	}

	// A penalty decays while the verdict is not down, including while it is unknown.
	for unknownFor, want := range map[int64]units.Duration{1: 40 * units.Duration(second), 61: 20 * units.Duration(second)} {
		x = &signalFixture{T: t, s: policy.NewState(), check: signalCheck(monitor.Monitor{}, monitor.StaleUnknown)}
		x.s.Verdicts.Set(x.check.ID, policy.Verdict{Check: x.check.ID, Status: policy.Up, Revision: 7, Ramp: 100, Penalty: 40 * units.Duration(second), PenaltyAt: 1})
		x.want(70, policy.Unknown)
		x.setSignal(policy.Down, 70+unknownFor)
		if v := x.stepAt(70 + unknownFor); v.Status != policy.Down || v.Penalty != want {
			t.Errorf("unknown for %d s: %+v, want a penalty of %v", unknownFor, v, want)
		}
	}

	m = monitor.Monitor{Resume: monitor.ResumeManual}
	x = &signalFixture{T: t, s: policy.NewState(), check: signalCheck(m, monitor.StaleUnknown)}
	x.setSignal(policy.Down, 0)
	x.want(0, policy.Down)
	x.s.Signals.Delete("ok")
	if v := x.stepAt(1); v.Status != policy.Down || v.Waits != policy.WaitsForOperator {
		t.Errorf("nobody has resumed it: %+v", v)
	}
	v := x.stepAt(1)
	v.Resumed = true
	x.s.Verdicts.Set(v.Check, v)
	x.want(2, policy.Unknown)
}

// A signal check has no vantages, and does not affect the probed checks next to it.
func TestSignalBesideProbes(t *testing.T) {
	s, checks, reports, rule := uniformCluster(1, policy.Down)
	c := signalCheck(monitor.Monitor{}, monitor.StaleKeep)
	c.ID = checks[0].ID + "x" // sorts directly after the first check
	checks = append(checks, c)

	rule.Of = Assign(s, checks, rule.Assigned)
	if rule.Of[0] != nil || rule.Of[1] == nil || len(rule.Of[1]) != 0 {
		t.Errorf("assigned are %v", rule.Of)
	}

	s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: int64(time.Hour), MaxAge: 1})
	edges := Step(s, checks, reports, rule, int64(time.Hour))
	if len(edges) != 2 || edges[0].Status != policy.Down || len(edges[0].Ballots) != 3 || edges[1].Status != policy.Up || edges[1].Check != c.ID {
		t.Errorf("Step() = %+v, want the probed check down with 3 ballots, and then %s up", edges, c.ID)
	}
}
