package probes

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sort"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A simOutcome is the result of a simulated probe.
type simOutcome int

const (
	simPass simOutcome = iota
	simRefuse
	simHang
)

// simulation drives three Probers and the leader's vote on a clock of its own, without goroutines. Every report takes the
// longest time that a node's reporter allows a small table.
type simulation struct {
	probers []*Prober
	checks  []policy.Check
	rule    health.Rule
	state   *policy.State
	outcome func(vantage int, c *policy.Check) simOutcome
	sent    func(vantage int, c *policy.Check) // may be nil

	now       time.Time
	events    []simEvent // latest first
	reports   []policy.Report
	reporting []bool
	probes    int
	downVotes int // opinions that changed to down
	downs     int // verdicts that changed to down
}

type simEvent struct {
	at time.Time
	do func()
}

const (
	simRoundTrip = 40 * time.Millisecond
	simReport    = 220 * time.Millisecond
)

// newSimulation starts healthy endpoints with interval 10s, timeout 1s and fall 3. It must run in a synctest bubble.
func newSimulation(t *testing.T, regions, perRegion int, confirm time.Duration) *simulation {
	s := &simulation{state: policy.NewState(), now: time.Now(), reports: make([]policy.Report, 3), reporting: make([]bool, 3)}
	s.outcome = func(int, *policy.Check) simOutcome { return simPass }
	s.checks = makeChecks(regions * perRegion)
	for i := range s.checks {
		c := &s.checks[i]
		c.Region = fmt.Sprint("r", i/perRegion)
		c.Monitor.Interval = units.Duration(10 * time.Second)
		c.Monitor.Timeout = units.Duration(time.Second)
		c.Monitor.Confirm = units.Duration(confirm)
	}

	s.rule = health.Rule{Assigned: []health.Vantage{{ID: "0"}, {ID: "1"}, {ID: "2"}}, Of: make([][]int32, len(s.checks)), Reachable: true}
	for i, v := range s.rule.Assigned {
		p, err := New(Config{Vantage: v.ID, Boot: uint64(i + 1), Rand: rand.New(rand.NewPCG(1, uint64(i))).Float64})
		if err != nil {
			t.Fatal(err)
		}
		p.SetChecks(health.Workload(s.checks, s.rule, v.ID, nil))
		s.probers = append(s.probers, p)
	}

	s.run(20 * time.Second)
	if up := s.count(policy.Up); up != len(s.checks) {
		t.Fatalf("%d of %d endpoints are up at the start", up, len(s.checks))
	}

	s.probes = 0
	return s
}

// count returns how many verdicts have the given status.
func (s *simulation) count(status policy.Status) (n int) {
	for _, v := range s.state.Verdicts.All {
		if v.Status == status {
			n++
		}
	}
	return n
}

// after schedules do to run after d of simulated time.
func (s *simulation) after(d time.Duration, do func()) {
	at := s.now.Add(d)
	i := sort.Search(len(s.events), func(i int) bool { return !s.events[i].at.After(at) })
	s.events = slices.Insert(s.events, i, simEvent{at, do})
}

// run advances the simulation by d.
func (s *simulation) run(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); {
		for n := len(s.events); n > 0 && !s.events[n-1].at.After(s.now); n = len(s.events) {
			e := s.events[n-1]
			s.events = s.events[:n-1]
			e.do()
		}

		wait := end.Sub(s.now)
		for v, p := range s.probers {
			due, next := p.takeDue(s.now)
			for _, d := range due {
				s.probe(v, d)
			}
			wait = min(wait, next)
		}

		if n := len(s.events); n > 0 {
			wait = min(wait, s.events[n-1].at.Sub(s.now))
		}
		s.now = s.now.Add(wait)
	}
}

// probe simulates a probe from vantage v, and schedules its result.
func (s *simulation) probe(v int, d dueProbe) {
	s.probes++
	if s.sent != nil {
		s.sent(v, &d.check)
	}

	f, took := s.outcome(v, &d.check), simRoundTrip
	if f == simHang {
		took = time.Duration(d.check.Monitor.Timeout)
	}

	s.after(took, func() {
		p := s.probers[v]
		p.applySample(d, policy.Sample{OK: f == simPass}, s.now)
		if len(p.changed) > 0 && !s.reporting[v] {
			s.reporting[v] = true
			s.after(simReport, func() { s.report(v) })
		}
	})
}

// report delivers vantage v's report to the other vantages and the leader.
func (s *simulation) report(v int) {
	<-s.probers[v].changed
	r := s.probers[v].Report()
	keys := health.Suspicions(&s.reports[v], &r)
	changed := !slices.EqualFunc(s.reports[v].Opinions, r.Opinions, func(a, b policy.Opinion) bool { return a.Status == b.Status })
	for i, before := range s.reports[v].Opinions {
		if before.Status != policy.Down && r.Opinions[i].Status == policy.Down {
			s.downVotes++
		}
	}

	s.reports[v], s.reporting[v] = r, false
	var reports []health.VantageReport
	for other, p := range s.probers {
		if other != v {
			p.suspect(keys, s.now)
		}
		reports = append(reports, health.VantageReport{Vantage: p.cfg.Vantage, Opinions: s.reports[other].Opinions})
	}

	if !changed {
		return
	}

	for _, e := range health.Step(s.state, s.checks, reports, s.rule, s.now.UnixNano()) {
		s.state.Verdicts.Set(e.Check, e.Verdict)
		if e.Status == policy.Down {
			s.downs++
		}
	}
}

// runUntil runs the simulation until n endpoints have a status, and returns how long that took.
func (s *simulation) runUntil(t *testing.T, n int, status policy.Status) time.Duration {
	t.Helper()
	began := s.now
	for s.count(status) != n {
		s.run(10 * time.Millisecond)
		if s.now.Sub(began) > time.Minute {
			t.Fatalf("%d endpoints are %v after a minute, want %d", s.count(status), status, n)
		}
	}
	return s.now.Sub(began)
}

func TestConfirmFindsFailuresQuickly(t *testing.T) {
	for _, c := range []struct {
		name    string
		servers int
		fate    simOutcome
		within  time.Duration
	}{
		{"region hangs", 10, simHang, 3500 * time.Millisecond},
		{"region refuses", 10, simRefuse, 1500 * time.Millisecond},
		{"server hangs", 1, simHang, 6500 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			for offset := time.Duration(0); offset < 10*time.Second; offset += 470 * time.Millisecond {
				s := newSimulation(t, 2, 10, 250*time.Millisecond)
				s.run(offset)
				s.outcome = func(_ int, check *policy.Check) simOutcome {
					if check.Key <= uint64(c.servers) {
						return c.fate
					}
					return simPass
				}

				if took := s.runUntil(t, c.servers, policy.Down); took > c.within {
					t.Errorf("%s at %v: down after %v, want at most %v", c.name, offset, took, c.within)
				}

				s.run(3 * time.Second)
				s.outcome = func(int, *policy.Check) simOutcome { return simPass }
				if took := s.runUntil(t, 20, policy.Up); took < 10*time.Second {
					t.Errorf("%s at %v: up again after %v, in less than rise allows", c.name, offset, took)
				}
			}
		})
	}
}

func TestConfirmSendsNoExtraProbesWhenHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, confirm := range []time.Duration{0, 250 * time.Millisecond} {
			s := newSimulation(t, 2, 10, confirm)
			s.run(10 * time.Minute)
			if s.probes != 3*20*60 {
				t.Errorf("confirm %v: %d probes in ten minutes, want %d", confirm, s.probes, 3*20*60)
			}
		}
	})
}

// Vantages take turns at equal distances, also after a failure has caused extra probes.
func TestConfirmKeepsVantagesEvenlySpaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, 1, 4, 250*time.Millisecond)
		s.outcome = func(int, *policy.Check) simOutcome { return simHang }
		s.run(12 * time.Second)
		s.outcome = func(int, *policy.Check) simOutcome { return simPass }
		s.run(30 * time.Second)
		last := map[uint64]time.Time{}
		s.sent = func(_ int, c *policy.Check) {
			if at, ok := last[c.Key]; ok && (s.now.Sub(at)-10*time.Second/3).Abs() > time.Millisecond {
				t.Errorf("%s was probed after %v", c.ID, s.now.Sub(at))
			}
			last[c.Key] = s.now
		}
		s.run(time.Minute)
	})
}

func TestConfirmIgnoresOneBadVantage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, 2, 10, 250*time.Millisecond)
		s.outcome = func(v int, _ *policy.Check) simOutcome {
			if v == 0 && s.now.Unix()%60 < 30 {
				return simRefuse
			}
			return simPass
		}

		s.run(5 * time.Minute)
		if s.downs > 0 {
			t.Errorf("%d false failovers", s.downs)
		}
	})
}

// With fall 3 and confirm 1s, failures must span 2 s.
func TestConfirmToleratesShortRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, 1, 10, time.Second)
		for range 40 {
			s.outcome = func(int, *policy.Check) simOutcome { return simRefuse }
			s.run(1900 * time.Millisecond)
			s.outcome = func(int, *policy.Check) simOutcome { return simPass }
			s.run(20130 * time.Millisecond)
		}

		if s.downs > 0 {
			t.Errorf("%d failovers", s.downs)
		}
	})
}

// A vantage votes down when it happens to lose three probes in a row, and an endpoint fails over when two vantages do so
// at about the same time. At this loss that happens once in eight days, so the test allows what chance explains and does
// not depend on its seed. It covers a whole day if MERIDIAN_SIM is set.
func TestConfirmSurvivesPacketLoss(t *testing.T) {
	const packetLoss = 0.02 // in each direction, without retransmission
	const probeLoss = 1 - (1-packetLoss)*(1-packetLoss)

	length, maxFailovers := 15*time.Minute, 0
	if os.Getenv("MERIDIAN_SIM") != "" {
		length, maxFailovers = 24*time.Hour, 2
	}

	synctest.Test(t, func(t *testing.T) {
		s, random := newSimulation(t, 4, 25, 250*time.Millisecond), rand.New(rand.NewPCG(2, 100))
		s.outcome = func(int, *policy.Check) simOutcome {
			if request, reply := random.Float64(), random.Float64(); min(request, reply) < packetLoss {
				return simHang
			}
			return simPass
		}

		s.run(length)
		t.Logf("%d probes in %v, %.2f times as many as at rest", s.probes, length, float64(s.probes)/(30*length.Seconds()))
		t.Logf("%d false votes, %d false failovers", s.downVotes, s.downs)

		expected := float64(s.probes) * math.Pow(probeLoss, 3)
		if limit := expected + 4*math.Sqrt(expected); float64(s.downVotes) > limit {
			t.Errorf("%d false votes, want at most %.0f", s.downVotes, limit)
		}
		if s.downs > maxFailovers {
			t.Errorf("%d false failovers, want at most %d", s.downs, maxFailovers)
		}
	})
}

func TestConfirmBoundsProbesPerEndpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, n := newSimulation(t, 1, 5, 50*time.Millisecond), [3]int{}
		s.outcome = func(v int, c *policy.Check) simOutcome { // never three failures in a row
			if c.Key != 1 {
				return simPass
			}

			n[v]++
			if n[v]%3 != 0 {
				return simRefuse
			}
			return simPass
		}

		s.after(0, func() { keepSuspecting(s) })
		sent := map[uint64]int{}
		s.sent = func(_ int, c *policy.Check) { sent[c.Key]++ }
		s.run(100 * time.Second)

		const turns = 3 * 11
		if sent[1] > turns*(1+2*3) || sent[1] < turns*3 {
			t.Errorf("the flapping server got %d probes in %d turns", sent[1], turns)
		}
		if sent[2] > turns*(1+2) || sent[2] <= turns {
			t.Errorf("its neighbour got %d probes in %d turns", sent[2], turns)
		}
	})
}

// keepSuspecting tells every vantage ten times a second that the first check is failing.
func keepSuspecting(s *simulation) {
	for _, p := range s.probers {
		p.suspect([]uint64{1}, s.now)
	}
	s.after(100*time.Millisecond, func() { keepSuspecting(s) })
}

func TestConfirmBoundsProbesPerVantage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, 1, 1000, 250*time.Millisecond)
		s.outcome = func(int, *policy.Check) simOutcome { return simRefuse }
		s.run(5 * time.Second)
		if extra := s.probes/3 - 500; extra > 6*health.MaxExtraRate || extra < 4*health.MaxExtraRate {
			t.Errorf("%d extra probes per vantage in 5 s", extra)
		}
		if took := s.runUntil(t, 1000, policy.Down); took > 15*time.Second {
			t.Errorf("the rest took %v, no less than without confirm", took)
		}
	})
}
