package leader

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// testLeader runs a leader's duties on a fake log.
type testLeader struct {
	Duties
	*nodetest.FakeLog
	promotions int // calls of promote
}

func newTestLeader(t *testing.T, s *policy.State) *testLeader {
	l := &testLeader{FakeLog: nodetest.NewFakeLog(t, s)}
	l.Duties = Duties{
		Term:    &Term{Actor: "node/ns1", State: l.Latest, Clock: l.StateClock, Propose: l.Apply, Log: nodetest.DiscardLog()},
		Reports: vantage.NewReportTable(), Checks: new(vantage.CheckCache).Get, Upgrade: &UpgradeTimer{}, RollCookies: func(context.Context) {},
		Promote: func(context.Context) error {
			l.Mu.Lock()
			defer l.Mu.Unlock()
			l.promotions++
			return nil
		},
	}
	return l
}

// start runs the duties until stop.
func (l *testLeader) start(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		l.Run(ctx)
		close(done)
	}()
	return func() {
		cancel()
		<-done
	}
}

// addReports stores a report with the given statuses from every member of s.
func (l *testLeader) addReports(s *policy.State, seq uint64, statuses ...policy.Status) {
	for id := range s.Members.All {
		l.Reports.Add(nodetest.Report(s, id, seq, statuses...))
	}
}

// No slot has more than one log entry. A verdict change is written at once, and later ones in the same slot wait for
// the next. An idle cluster writes nothing.
func TestDutiesWriteOncePerSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(3)
		const storm = 200
		p, _ := s.Pools.Get("web")
		p.Spec.Endpoints = nil
		for i := range storm {
			p.Spec.Endpoints = append(p.Spec.Endpoints, policy.Endpoint{Name: fmt.Sprintf("e%03d", i), Address: netip.AddrFrom4([4]byte{203, 0, 113, byte(i)})})
		}

		s.Pools.Set("web", p)
		l := newTestLeader(t, s)
		defer l.start(t)()

		synctest.Wait()
		if len(l.Proposals()) != 0 {
			t.Fatalf("without any input, it proposed %s", l.Summary())
		}

		time.Sleep(10*VerdictSlot + 30*time.Millisecond)
		synctest.Wait()
		if len(l.Proposals()) != 0 {
			t.Fatalf("nothing happened, and it proposed %s", l.Summary())
		}

		statuses := make([]policy.Status, storm)
		statuses[0] = policy.Up
		l.addReports(s, 1, statuses...)
		synctest.Wait()
		if len(l.Proposals()) != 1 || l.Proposals()[0].At != 10*VerdictSlot+30*time.Millisecond {
			t.Fatalf("the first edge waits: %s", l.Summary())
		}

		for i := 1; i < storm; i++ { // a verdict change every 5 ms for a second
			time.Sleep(5 * time.Millisecond)
			statuses[i] = policy.Up
			l.addReports(s, uint64(i+1), statuses...)
		}

		time.Sleep(10 * VerdictSlot)
		synctest.Wait()
		if l.Latest().Verdicts.Len() != storm {
			t.Errorf("%d verdicts of %d: %s", l.Latest().Verdicts.Len(), storm, l.Summary())
		}

		inSlot := map[time.Duration]int{}
		for _, c := range l.Proposals() {
			inSlot[c.At/VerdictSlot]++
		}

		first := time.Duration(10)
		last := (10*VerdictSlot + 30*time.Millisecond + (storm-1)*5*time.Millisecond) / VerdictSlot
		for i, n := range inSlot {
			if n > 1 || i < first || i > last+1 {
				t.Errorf("%d entries in slot %d: %v", n, i, l.Summary())
			}
		}

		if n := time.Duration(len(inSlot)); n < last-first {
			t.Errorf("a storm over %d slots was written in %d", last-first, n)
		}
	})
}

// However many ballots the verdict changes carry, an entry stays small enough not to be split.
func TestVerdictChangesFitOneEntry(t *testing.T) {
	edges := make([]policy.VerdictChange, health.MaxEntryVerdicts)
	for i := range edges {
		e := &edges[i]
		e.Verdict = policy.Verdict{Check: fmt.Sprintf("%s/%03d@%s", strings.Repeat("p", 60), i, strings.Repeat("m", 60)), Status: policy.Down, Since: math.MaxInt64, Revision: math.MaxUint64, Penalty: math.MaxInt64, PenaltyAt: math.MaxInt64, Waits: policy.WaitsForOperator}
		for range i % 40 {
			e.Ballots = append(e.Ballots, policy.Ballot{Vantage: strings.Repeat("v", 63), Status: policy.Down, Absent: "abstains", Error: strings.Repeat("e", 120)})
		}
	}

	part := limitToOneEntry(edges)
	body, err := change.EncodeBody(change.RecordVerdicts{Edges: part})
	if err != nil || len(body) > 256<<10 || len(part) == 0 || len(part) == len(edges) {
		t.Errorf("%d of %d edges are %d bytes, %v", len(part), len(edges), len(body), err)
	}
	if few := limitToOneEntry(edges[:3]); len(few) != 3 {
		t.Errorf("%d of 3 edges", len(few))
	}
}

// A mass failure is written in entries of bounded size, failures before recoveries.
func TestDutiesWriteInBoundedEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(1)
		p, _ := s.Pools.Get("web")
		p.Spec.Endpoints = nil
		statuses := make([]policy.Status, 3*health.MaxEntryVerdicts/2)
		for i := range statuses {
			p.Spec.Endpoints = append(p.Spec.Endpoints, policy.Endpoint{Name: fmt.Sprintf("e%04d", i), Address: netip.AddrFrom4([4]byte{203, 0, byte(i >> 8), byte(i)})})
			statuses[i] = policy.Up
			if i >= health.MaxEntryVerdicts {
				statuses[i] = policy.Down
			}
		}

		s.Pools.Set("web", p)
		l := newTestLeader(t, s)
		l.addReports(s, 1, statuses...)
		l.DecideVerdicts(t.Context())
		if n := l.Latest().Verdicts.Len(); n != health.MaxEntryVerdicts {
			t.Fatalf("%d edges in one entry", n)
		}

		for i := health.MaxEntryVerdicts; i < len(statuses); i++ {
			if v, _ := l.Latest().Verdicts.Get(fmt.Sprintf("web/e%04d@tcp", i)); v.Status != policy.Down {
				t.Fatalf("e%04d is %s after the first entry", i, v.Status)
			}
		}

		l.DecideVerdicts(t.Context())
		if l.Latest().Verdicts.Len() != len(statuses) {
			t.Errorf("%d verdicts after the second entry", l.Latest().Verdicts.Len())
		}
	})
}

func TestDecideVerdicts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLeader(t, nodetest.State(3))
		v := func() policy.Status {
			v, _ := l.Latest().Verdicts.Get("web/a@tcp")
			return v.Status
		}

		two := func(seq uint64, s policy.Status) {
			for _, id := range []string{"m1", "m2"} {
				l.Reports.Add(nodetest.Report(l.Current, id, seq, s, policy.Up, policy.Up))
			}
		}

		two(1, policy.Down)
		if !l.DecideVerdicts(t.Context()) || v() != policy.Down {
			t.Errorf("two of three found it down: %s", v())
		}
		if l.DecideVerdicts(t.Context()) {
			t.Error("it judged again without a change")
		}

		cut := newTestLeader(t, nodetest.State(3)) // the leader's own report abstains
		own := nodetest.Report(cut.Latest(), "m1", 1, policy.Down, policy.Down, policy.Down)
		own.Abstaining = true
		cut.Reports.Add(own)
		cut.Reports.Add(nodetest.Report(cut.Latest(), "m2", 1, policy.Down, policy.Up, policy.Up))

		if cut.DecideVerdicts(t.Context()) {
			t.Error("one decided with a leader that is cut off")
		}

		cut.Reports.Add(nodetest.Report(cut.Latest(), "m3", 1, policy.Down, policy.Up, policy.Up))
		if !cut.DecideVerdicts(t.Context()) || cut.Latest().Verdicts.Len() != 3 {
			t.Errorf("a leader that is cut off does not go by the two that are not: %s", cut.Summary())
		}

		one := newTestLeader(t, nodetest.State(3))
		one.Reports.Add(nodetest.Report(one.Latest(), "m1", 1, policy.Down, policy.Down, policy.Down))
		if one.DecideVerdicts(t.Context()) {
			t.Error("one decided for three")
		}

		one.Fail = errors.New("not the leader any more")
		one.addReports(one.Latest(), 2, policy.Down, policy.Up, policy.Up)
		if !one.DecideVerdicts(t.Context()) || len(one.Proposals()) != 1 {
			t.Errorf("a failed proposal: %s", one.Summary())
		}

		one.Fail = nil
		if !one.DecideVerdicts(t.Context()) {
			t.Error("a failed proposal is not tried again")
		}
	})
}

func TestDutiesExpireAndRaise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(2)
		s.Feature, s.Cluster.ID = feature.Latest, "c"
		s.Cluster.Cookies = &policy.Cookies{Due: math.MaxInt64} // nothing else is due
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/web", Action: policy.Drain, ExpiresAt: s.Clock + int64(90*time.Second)})
		s.Controls.Set("c2", policy.Control{ID: "c2", Target: "pool/web", Action: policy.Drain})
		l := newTestLeader(t, s)
		defer l.start(t)()

		time.Sleep(90*time.Second - 1)
		synctest.Wait()
		if len(l.Proposals()) != 0 || l.Latest().Controls.Len() != 2 {
			t.Fatalf("before its time: %s", l.Summary())
		}

		time.Sleep(SlowTick)
		synctest.Wait()
		if l.Latest().Controls.Has("c1") || !l.Latest().Controls.Has("c2") || len(l.Proposals()) != 1 {
			t.Errorf("after it: %s", l.Summary())
		}

		l.Mu.Lock()
		defer l.Mu.Unlock()

		if l.promotions < 80 {
			t.Errorf("nodes were considered for promotion %d times in 90 s", l.promotions)
		}
	})

	for name, c := range map[string]struct {
		feature, member int
		cluster         string
		want            int
	}{
		"at the level":          {feature.Latest, feature.Latest, "c", 0},
		"all can":               {feature.Latest - 1, feature.Latest, "c", 1},
		"one cannot":            {feature.Latest - 1, feature.Latest - 1, "c", 0},
		"no cluster yet":        {feature.Latest - 1, feature.Latest, "", 0},
		"one can do still more": {feature.Latest - 1, feature.Latest + 1, "c", 1},
	} {
		s := nodetest.State(2)
		s.Feature, s.Cluster.ID = c.feature, c.cluster
		s.Members.Set("m2", policy.Member{ID: "m2", Node: "ns2", Feature: c.member})
		l := newTestLeader(t, s)
		l.raiseFeatureLevel(t.Context())
		if len(l.Proposals()) != c.want || (c.want == 1 && l.Latest().Feature != feature.Latest) {
			t.Errorf("%s: proposed %s", name, l.Summary())
		}
	}
}

// A feature level is raised only after every member has supported it for a day.
func TestFeatureLevelIsRaisedAfterDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(2)
		s.Feature, s.Cluster.ID = feature.Latest-1, "c"
		s.Cluster.Cookies = &policy.Cookies{Due: math.MaxInt64} // nothing else is due
		l := newTestLeader(t, s)
		l.Upgrade = &UpgradeTimer{Delay: 24 * time.Hour}

		can := func(level int) {
			l.Mu.Lock()
			defer l.Mu.Unlock()
			l.Current = l.Current.Clone()
			m, _ := l.Current.Members.Get("m2")
			m.Feature = level
			l.Current.Members.Set(m.ID, m)
		}

		at := func(now time.Duration, what string, level int, in *units.Duration) {
			t.Helper()
			time.Sleep(now)
			l.raiseFeatureLevel(t.Context())
			if got := l.Upgrade.RaisedIn(l.Latest(), time.Now()); l.Latest().Feature != level || (got == nil) != (in == nil) || (got != nil && *got != *in) {
				t.Errorf("%s: feature level %d, raised in %v", what, l.Latest().Feature, got)
			}
		}

		hours := func(n int) *units.Duration { return new(units.Duration(time.Duration(n) * time.Hour)) }
		can(feature.Latest - 1)
		at(0, "one cannot", feature.Latest-1, nil)
		can(feature.Latest)
		at(30*time.Hour, "it was upgraded just now", feature.Latest-1, hours(24))
		at(23*time.Hour, "an hour before", feature.Latest-1, hours(1))
		can(feature.Latest - 1)
		at(0, "it has gone back", feature.Latest-1, nil)
		can(feature.Latest)
		at(0, "it is upgraded again", feature.Latest-1, hours(24))
		at(24*time.Hour, "a day later", feature.Latest, nil)
	})
}

// A cluster that has skipped releases rises to the previous one's level at once, and waits for the newest as usual.
func TestFeatureLevelRisesToTheFloorAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const floor = feature.Latest - 1
		s := nodetest.State(2)
		s.Feature, s.Cluster.ID = feature.Drill, "c"
		l := newTestLeader(t, s)
		l.Upgrade = &UpgradeTimer{Delay: 24 * time.Hour, Floor: floor}

		for _, step := range []struct {
			what      string
			supported int // by the second member
			after     time.Duration
			want      int
		}{
			{"one member is still old", feature.Drill, 0, feature.Drill},
			{"it runs the previous release", floor, 0, feature.Drill},
			{"it runs this version", feature.Latest, 0, floor},
			{"23 hours later", feature.Latest, 23 * time.Hour, floor},
			{"a day later", feature.Latest, time.Hour, feature.Latest},
		} {
			l.Mu.Lock()
			l.Current = l.Current.Clone()
			m, _ := l.Current.Members.Get("m2")
			m.Feature = step.supported
			l.Current.Members.Set(m.ID, m)
			l.Mu.Unlock()

			time.Sleep(step.after)
			l.raiseFeatureLevel(t.Context())
			if got := l.Latest().Feature; got != step.want {
				t.Errorf("%s: level = %d, want %d", step.what, got, step.want)
			}
		}
	})
}

func TestRampKeepsToItsDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(1)
		s.Feature = feature.Latest
		ramp := policy.EvenRamp(10, units.Duration(10*time.Second))
		ramp.Done, ramp.At = 1, s.Clock
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/web", Action: policy.Share, Share: 10, Phase: policy.Ramping, Ramp: &ramp})

		l := newTestLeader(t, s)
		l.Term.Propose = func(ctx context.Context, c change.Change) (policy.Outcome, error) {
			time.Sleep(10 * time.Millisecond) // so that other duties run during a commit
			return l.Apply(ctx, c)
		}
		defer l.start(t)()

		time.Sleep(12 * time.Second)
		synctest.Wait()
		if c := l.Latest().Controls.Ref("c1"); c.Phase != policy.InForce {
			t.Errorf("a ramp over 10 s is %s after 12 s: %+v", c.Phase, c.Ramp)
		}
		if got, want := len(l.Proposals()), len(ramp.Steps)-1; got != want {
			t.Errorf("%d steps took %d proposals", want, got)
		}
	})
}

// Measurements are removed when they expire, and nothing is proposed earlier.
func TestMeasurementsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(1)
		s.Feature = feature.Latest
		s.Loads.Set("pool/web", feed.Load{Target: "pool/web", At: s.Clock, MaxAge: units.Duration(30 * time.Second)})
		s.Latencies.Set("asn/1", feed.Latency{Subject: "asn/1", Regions: []feed.RTT{
			{Region: "eu", Ms: 1, At: s.Clock, MaxAge: units.Duration(40 * time.Second)}, {Region: "us", Ms: 1, At: s.Clock - int64(23*time.Hour+55*time.Minute)}}})
		l := newTestLeader(t, s)
		defer l.start(t)()

		for _, step := range []struct {
			until          time.Duration
			loads, regions int
			calls          int
		}{{29 * time.Second, 1, 2, 0}, {31 * time.Second, 0, 2, 1}, {39 * time.Second, 0, 2, 1}, {41 * time.Second, 0, 1, 2}, {299 * time.Second, 0, 1, 2}, {301 * time.Second, 0, 0, 3}} {
			time.Sleep(step.until - time.Duration(l.Clock()-s.Clock))
			synctest.Wait()
			asn, _ := l.Latest().Latencies.Get("asn/1")
			if l.Latest().Loads.Len() != step.loads || len(asn.Regions) != step.regions || len(l.Proposals()) != step.calls {
				t.Errorf("after %v: %d loads, %+v, %s", step.until, l.Latest().Loads.Len(), asn, l.Summary())
			}
		}
	})
}

// The leader decides signals even without any reports, and marks a stale one only once.
func TestDutiesSignals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.StateWithSignal(3)
		l := newTestLeader(t, s)
		defer l.start(t)()

		l.Mu.Lock()
		l.Current = l.Current.Clone()
		l.Current.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: l.Clock(), MaxAge: units.Duration(10 * time.Second)})
		l.Mu.Unlock()

		for _, step := range []struct {
			until  time.Duration
			status policy.Status
			stale  bool
		}{{time.Second, policy.Up, false}, {9 * time.Second, policy.Up, false}, {12 * time.Second, policy.Down, true}, {time.Minute, policy.Down, true}} {
			time.Sleep(step.until - time.Duration(l.Clock()-s.Clock))
			synctest.Wait()
			v, _ := l.Latest().Verdicts.Get("web/a@billing")
			signal, _ := l.Latest().Signals.Get("ok")
			if v.Status != step.status || signal.Stale != step.stale {
				t.Errorf("after %v: %+v, %+v", step.until, v, signal)
			}
		}

		if kinds := l.Summary(); strings.Count(kinds, "measured.expire") != 1 {
			t.Errorf("proposed %s", kinds)
		}
	})
}

// A new leader allows time to refresh a signal that became stale while there was no leader.
func TestNewLeaderWaitsForStaleSignals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.WithVerdicts(nodetest.StateWithSignal(1), map[string]policy.Status{"web/a@billing": policy.Up})
		s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: s.Clock - int64(time.Hour), MaxAge: units.Duration(time.Minute)})
		l := newTestLeader(t, s)
		defer l.start(t)()

		for _, step := range []struct {
			until  time.Duration
			status policy.Status
		}{{29 * time.Second, policy.Up}, {31 * time.Second, policy.Down}} {
			time.Sleep(step.until - time.Duration(l.Clock()-s.Clock))
			synctest.Wait()
			if v, _ := l.Latest().Verdicts.Get("web/a@billing"); v.Status != step.status {
				t.Errorf("after %v: %+v", step.until, v)
			}
		}
	})
}

func TestVerdictsDoNotWaitForSlowDuties(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(3)
		l := newTestLeader(t, s)
		l.RollCookies = func(ctx context.Context) { <-ctx.Done() }
		defer l.start(t)()

		time.Sleep(2 * SlowTick)
		l.addReports(s, 1, policy.Up, policy.Up, policy.Up)
		time.Sleep(VerdictSlot)
		synctest.Wait()
		if l.Latest().Verdicts.Len() == 0 {
			t.Errorf("there is no verdict: %s", l.Summary())
		}
	})
}

// A leader without its checks can neither decide verdicts nor confirm that an endpoint is still down.
func TestLeaderWithPostponedChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": policy.Down, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up})
		s.Feature = feature.Latest
		s.Services.Delete("www.example.com") // it has no zone
		pool, _ := s.Pools.Get("web")
		pool.Spec.Endpoints[0].RemoveAfter = units.Duration(time.Minute)
		s.Pools.Set("web", pool)

		l := newTestLeader(t, s)
		l.Checks = (&vantage.Vantage{Postponed: func() bool { return true }}).Checks
		successors := make(chan string, 1000)
		l.HandOver = func(_ context.Context, id string) error {
			successors <- id
			return nil
		}
		defer l.start(t)()

		l.Reports.Add(policy.Report{Vantage: "m1", Seq: 1, Abstaining: true})
		l.Reports.Add(policy.Report{Vantage: "m2", Seq: 1})
		time.Sleep(2 * time.Minute)
		for len(successors) > 0 { // m2 has been silent for long by now
			<-successors
		}

		l.Reports.Add(policy.Report{Vantage: "m1", Seq: 2, Abstaining: true})
		l.Reports.Add(policy.Report{Vantage: "m3", Seq: 1})
		if got := <-successors; got != "m3" {
			t.Errorf("it hands over to %s, want m3, which alone votes", got)
		}
		if l.Latest().Pools.Ref("web").Spec.EndpointIndex("a") < 0 {
			t.Error("it has removed an endpoint on a verdict that nothing confirms")
		}
	})
}
