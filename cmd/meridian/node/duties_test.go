package node

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// fakeLog stands in for Raft: it applies a leader's proposals to a state immediately.
type fakeLog struct {
	mu              sync.Mutex // guards the fields, since tests read them while duties run
	current         *policy.State
	fail            error // if set, every proposal fails with it
	allowRejections bool  // a rejected change is not a test failure

	t     *testing.T
	began time.Time
	base  int64
	calls []proposal
}

// newFakeLog returns a log that starts at s.
func newFakeLog(t *testing.T, s *policy.State) *fakeLog {
	return &fakeLog{t: t, current: s, began: time.Now(), base: s.Clock}
}

// stateClock returns the state's clock.
func (l *fakeLog) stateClock() int64 { return l.base + int64(time.Since(l.began)) }

// apply records and applies a change, whose actor must be "node/ns1".
func (l *fakeLog) apply(_ context.Context, c change.Change) (policy.Outcome, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls = append(l.calls, proposal{string(change.KindOf(c.Body)), time.Since(l.began)})
	if l.fail != nil {
		return policy.Outcome{}, l.fail
	}
	if c.Actor != "node/ns1" {
		l.t.Errorf("the actor is %q", c.Actor)
	}
	c.Clock = l.stateClock()
	next, out, err := change.Apply(l.current, l.current.Index+1, c)
	if err != nil || out.Refused != nil && !l.allowRejections {
		l.t.Errorf("%s: %v, %v", change.KindOf(c.Body), err, out.Refused)
	}
	l.current = next
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return out, err
}

// testLeader runs a leader's duties on a fake log.
type testLeader struct {
	duties
	*fakeLog
	promotions int // calls of promote
}

// proposal records the kind and time of a proposal.
type proposal struct {
	kind string
	at   time.Duration
}

func newTestLeader(t *testing.T, s *policy.State) *testLeader {
	l := &testLeader{fakeLog: newFakeLog(t, s)}
	l.duties = duties{
		leaderTerm: &leaderTerm{actor: "node/ns1", state: l.latest, clock: l.stateClock, propose: l.apply, log: discardLog()},
		reports:    newReportTable(), checks: new(checkCache).get, upgrade: &upgradeTimer{}, rollCookies: func(context.Context) {},
		promote: func(context.Context) error {
			l.mu.Lock()
			defer l.mu.Unlock()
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
	go func() { l.run(ctx); close(done) }()
	return func() { cancel(); <-done }
}

// addReports stores a report with the given statuses from every member of s.
func (l *testLeader) addReports(s *policy.State, seq uint64, statuses ...policy.Status) {
	for id := range s.Members.All {
		l.reports.add(reportOf(s, id, seq, statuses...))
	}
}

// latest returns the current state.
func (l *fakeLog) latest() *policy.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

// proposals returns the proposals so far.
func (l *fakeLog) proposals() []proposal {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.calls)
}

// summary formats the proposals so far, for failure messages.
func (l *fakeLog) summary() string { return fmt.Sprint(l.proposals()) }

// No slot has more than one log entry. A verdict change is written at once, and later ones in the same slot wait for
// the next. An idle cluster writes nothing.
func TestDutiesWriteOncePerSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(3)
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
		if len(l.proposals()) != 0 {
			t.Fatalf("nothing was heard, and it proposed %s", l.summary())
		}
		time.Sleep(10*verdictSlot + 30*time.Millisecond)
		synctest.Wait()
		if len(l.proposals()) != 0 {
			t.Fatalf("nothing happened, and it proposed %s", l.summary())
		}
		statuses := make([]policy.Status, storm)
		statuses[0] = up
		l.addReports(s, 1, statuses...)
		synctest.Wait()
		if len(l.proposals()) != 1 || l.proposals()[0].at != 10*verdictSlot+30*time.Millisecond {
			t.Fatalf("the first edge waits: %s", l.summary())
		}
		for i := 1; i < storm; i++ { // a verdict change every 5 ms for a second
			time.Sleep(5 * time.Millisecond)
			statuses[i] = up
			l.addReports(s, uint64(i+1), statuses...)
		}
		time.Sleep(10 * verdictSlot)
		synctest.Wait()
		if l.latest().Verdicts.Len() != storm {
			t.Errorf("%d verdicts of %d: %s", l.latest().Verdicts.Len(), storm, l.summary())
		}
		inSlot := map[time.Duration]int{}
		for _, c := range l.proposals() {
			inSlot[c.at/verdictSlot]++
		}
		first, last := time.Duration(10), (10*verdictSlot+30*time.Millisecond+(storm-1)*5*time.Millisecond)/verdictSlot
		for i, n := range inSlot {
			if n > 1 || i < first || i > last+1 {
				t.Errorf("%d entries in slot %d: %v", n, i, l.summary())
			}
		}
		if n := time.Duration(len(inSlot)); n < last-first {
			t.Errorf("a storm over %d slots was written in %d", last-first, n)
		}
	})
}

// However many ballots the verdict changes carry, an entry stays small enough not to be split.
func TestVerdictChangesFitOneEntry(t *testing.T) {
	edges := make([]policy.Edge, maxVerdictChanges)
	for i := range edges {
		e := &edges[i]
		e.Verdict = policy.Verdict{Check: fmt.Sprintf("%s/%03d@%s", strings.Repeat("p", 60), i, strings.Repeat("m", 60)), Status: down, Since: math.MaxInt64, Revision: math.MaxUint64, Penalty: math.MaxInt64, PenaltyAt: math.MaxInt64, Waits: policy.WaitsForOperator}
		for range i % 40 {
			e.Ballots = append(e.Ballots, policy.Ballot{Vantage: strings.Repeat("v", 63), Status: down, Absent: "abstains", Error: strings.Repeat("e", 120)})
		}
	}
	part := limitToOneEntry(edges)
	body, err := change.EncodeBody(change.RecordVerdicts{Edges: part})
	if err != nil || len(body) > 256<<10 || len(part) == 0 || len(part) == len(edges) {
		t.Errorf("%d of %d edges are %d octets, %v", len(part), len(edges), len(body), err)
	}
	if few := limitToOneEntry(edges[:3]); len(few) != 3 {
		t.Errorf("%d of 3 edges", len(few))
	}
}

// A mass failure is written in entries of bounded size, failures before recoveries.
func TestDutiesWriteInBoundedEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(1)
		p, _ := s.Pools.Get("web")
		p.Spec.Endpoints = nil
		statuses := make([]policy.Status, 3*maxVerdictChanges/2)
		for i := range statuses {
			p.Spec.Endpoints = append(p.Spec.Endpoints, policy.Endpoint{Name: fmt.Sprintf("e%04d", i), Address: netip.AddrFrom4([4]byte{203, 0, byte(i >> 8), byte(i)})})
			statuses[i] = up
			if i >= maxVerdictChanges {
				statuses[i] = down
			}
		}
		s.Pools.Set("web", p)
		l := newTestLeader(t, s)
		l.addReports(s, 1, statuses...)
		l.decideVerdicts(t.Context())
		if n := l.latest().Verdicts.Len(); n != maxVerdictChanges {
			t.Fatalf("%d edges in one entry", n)
		}
		for i := maxVerdictChanges; i < len(statuses); i++ {
			if v, _ := l.latest().Verdicts.Get(fmt.Sprintf("web/e%04d@tcp", i)); v.Status != down {
				t.Fatalf("e%04d is %s after the first entry", i, v.Status)
			}
		}
		if l.decideVerdicts(t.Context()); l.latest().Verdicts.Len() != len(statuses) {
			t.Errorf("%d verdicts after the second entry", l.latest().Verdicts.Len())
		}
	})
}

func TestDecideVerdicts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLeader(t, newTestState(3))
		v := func() policy.Status { v, _ := l.latest().Verdicts.Get("web/a@tcp"); return v.Status }
		two := func(seq uint64, s policy.Status) {
			for _, id := range []string{"m1", "m2"} {
				l.reports.add(reportOf(l.current, id, seq, s, up, up))
			}
		}
		two(1, down)
		if !l.decideVerdicts(t.Context()) || v() != down {
			t.Errorf("two of three found it down: %s", v())
		}
		if l.decideVerdicts(t.Context()) {
			t.Error("it judged again without a change")
		}
		cut := newTestLeader(t, newTestState(3)) // the leader's own report abstains
		own := reportOf(cut.latest(), "m1", 1, down, down, down)
		own.Abstaining = true
		cut.reports.add(own)
		cut.reports.add(reportOf(cut.latest(), "m2", 1, down, up, up))
		if cut.decideVerdicts(t.Context()) {
			t.Error("one decided with a leader that is cut off")
		}
		cut.reports.add(reportOf(cut.latest(), "m3", 1, down, up, up))
		if !cut.decideVerdicts(t.Context()) || cut.latest().Verdicts.Len() != 3 {
			t.Errorf("a leader that is cut off does not go by the two that are not: %s", cut.summary())
		}
		one := newTestLeader(t, newTestState(3))
		one.reports.add(reportOf(one.latest(), "m1", 1, down, down, down))
		if one.decideVerdicts(t.Context()) {
			t.Error("one decided for three")
		}
		one.fail = errors.New("not the leader any more")
		one.addReports(one.latest(), 2, down, up, up)
		if !one.decideVerdicts(t.Context()) || len(one.proposals()) != 1 {
			t.Errorf("a failed proposal: %s", one.summary())
		}
		one.fail = nil
		if !one.decideVerdicts(t.Context()) {
			t.Error("a failed proposal is not tried again")
		}
	})
}

func TestDutiesExpireAndRaise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(2)
		s.Feature, s.Cluster.ID = policy.FeatureLevel, "c"
		s.Cluster.Cookies = &policy.Cookies{Due: math.MaxInt64} // nothing else is due
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/web", Action: policy.Drain, ExpiresAt: s.Clock + int64(90*time.Second)})
		s.Controls.Set("c2", policy.Control{ID: "c2", Target: "pool/web", Action: policy.Drain})
		l := newTestLeader(t, s)
		defer l.start(t)()
		time.Sleep(90*time.Second - 1)
		synctest.Wait()
		if len(l.proposals()) != 0 || l.latest().Controls.Len() != 2 {
			t.Fatalf("before its time: %s", l.summary())
		}
		time.Sleep(slowTick)
		synctest.Wait()
		if l.latest().Controls.Has("c1") || !l.latest().Controls.Has("c2") || len(l.proposals()) != 1 {
			t.Errorf("after it: %s", l.summary())
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.promotions < 80 {
			t.Errorf("nodes were looked at for promotion %d times in 90 s", l.promotions)
		}
	})
	for name, c := range map[string]struct {
		feature, member int
		cluster         string
		want            int
	}{
		"at the level":          {policy.FeatureLevel, policy.FeatureLevel, "c", 0},
		"all can":               {policy.FeatureLevel - 1, policy.FeatureLevel, "c", 1},
		"one cannot":            {policy.FeatureLevel - 1, policy.FeatureLevel - 1, "c", 0},
		"no cluster yet":        {policy.FeatureLevel - 1, policy.FeatureLevel, "", 0},
		"one can do still more": {policy.FeatureLevel - 1, policy.FeatureLevel + 1, "c", 1},
	} {
		s := newTestState(2)
		s.Feature, s.Cluster.ID = c.feature, c.cluster
		s.Members.Set("m2", policy.Member{ID: "m2", Node: "ns2", Feature: c.member})
		l := newTestLeader(t, s)
		l.raiseFeatureLevel(t.Context())
		if len(l.proposals()) != c.want || c.want == 1 && l.latest().Feature != policy.FeatureLevel {
			t.Errorf("%s: proposed %s", name, l.summary())
		}
	}
}

// A feature level is raised only after every member has supported it for a day.
func TestFeatureLevelIsRaisedAfterDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(2)
		s.Feature, s.Cluster.ID = policy.FeatureLevel-1, "c"
		s.Cluster.Cookies = &policy.Cookies{Due: math.MaxInt64} // nothing else is due
		l := newTestLeader(t, s)
		l.upgrade = &upgradeTimer{delay: 24 * time.Hour}
		can := func(level int) {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.current = l.current.Clone()
			m, _ := l.current.Members.Get("m2")
			m.Feature = level
			l.current.Members.Set(m.ID, m)
		}
		at := func(now time.Duration, what string, level int, in *policy.Duration) {
			t.Helper()
			time.Sleep(now)
			l.raiseFeatureLevel(t.Context())
			if got := l.upgrade.raisedIn(l.latest(), time.Now()); l.latest().Feature != level || (got == nil) != (in == nil) || got != nil && *got != *in {
				t.Errorf("%s: feature level %d, raised in %v", what, l.latest().Feature, got)
			}
		}
		hours := func(n int) *policy.Duration { return new(policy.Duration(time.Duration(n) * time.Hour)) }
		can(policy.FeatureLevel - 1)
		at(0, "one cannot", policy.FeatureLevel-1, nil)
		can(policy.FeatureLevel)
		at(30*time.Hour, "it was upgraded just now", policy.FeatureLevel-1, hours(24))
		at(23*time.Hour, "an hour before", policy.FeatureLevel-1, hours(1))
		can(policy.FeatureLevel - 1)
		at(0, "it has gone back", policy.FeatureLevel-1, nil)
		can(policy.FeatureLevel)
		at(0, "it is upgraded again", policy.FeatureLevel-1, hours(24))
		at(24*time.Hour, "a day later", policy.FeatureLevel, nil)
	})
}

// Measurements are removed when they expire, and nothing is proposed earlier.
func TestMeasurementsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(1)
		s.Feature = policy.FeatureLevel
		s.Loads.Set("pool/web", policy.Load{Target: "pool/web", At: s.Clock, MaxAge: policy.Duration(30 * time.Second)})
		s.Latencies.Set("asn/1", policy.Latency{Subject: "asn/1", Regions: []policy.RTT{
			{Region: "eu", Ms: 1, At: s.Clock, MaxAge: policy.Duration(40 * time.Second)}, {Region: "us", Ms: 1, At: s.Clock - int64(23*time.Hour+55*time.Minute)}}})
		l := newTestLeader(t, s)
		defer l.start(t)()
		for _, step := range []struct {
			until          time.Duration
			loads, regions int
			calls          int
		}{{29 * time.Second, 1, 2, 0}, {31 * time.Second, 0, 2, 1}, {39 * time.Second, 0, 2, 1}, {41 * time.Second, 0, 1, 2}, {299 * time.Second, 0, 1, 2}, {301 * time.Second, 0, 0, 3}} {
			time.Sleep(step.until - time.Duration(l.clock()-s.Clock))
			synctest.Wait()
			asn, _ := l.latest().Latencies.Get("asn/1")
			if l.latest().Loads.Len() != step.loads || len(asn.Regions) != step.regions || len(l.proposals()) != step.calls {
				t.Errorf("after %v: %d loads, %+v, %s", step.until, l.latest().Loads.Len(), asn, l.summary())
			}
		}
	})
}
