package scenarios

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
)

// evaluationInterval is the time between the leader's evaluations while an endpoint flaps.
const evaluationInterval = 500 * time.Millisecond

// nodeClock is a simulated node's view of the State clock, and the offset of its wall clock.
type nodeClock struct {
	keeper *raftstore.Timekeeper
	offset time.Duration
}

// leadership holds the simulated leader and the nodes' clocks.
type leadership struct {
	nodeClocks    map[string]*nodeClock
	elapsed       time.Duration // true time since the start
	leader        string
	base          int64           // the State clock when the leader took over
	began         time.Duration   // elapsed at that moment
	reported      map[string]bool // vantages that the leader has reports from; nil means all
	edges         map[string]int  // verdict changes by check since the last "edges" step
	cachedChecks  []policy.Check  // cached for the configuration at revision, as they are costly to build
	revision      uint64
	changeLeaders bool // change the leader after each step that advances time or takes samples
}

func newLeadership(start int64, each bool) leadership {
	l := leadership{nodeClocks: map[string]*nodeClock{}, leader: vantages[0], base: start, edges: map[string]int{}, changeLeaders: each}
	for _, v := range vantages {
		l.nodeClocks[v] = &nodeClock{keeper: raftstore.NewTimekeeper(raftstore.ClockReading{Wall: start})}
	}
	return l
}

// allChecks returns all checks of the current configuration.
func (s *scenario) allChecks() []policy.Check {
	if s.cachedChecks == nil || s.revision != s.state.ConfigRevision {
		s.cachedChecks, s.revision = s.state.AllChecks(), s.state.ConfigRevision
	}
	return s.cachedChecks
}

// clockReading returns a node's wall and monotonic clocks.
func (s *scenario) clockReading(node string) raftstore.ClockReading {
	return raftstore.ClockReading{Wall: s.start + int64(s.elapsed+s.nodeClocks[node].offset), Mono: s.elapsed}
}

// observeClock shows the State clock to every node's Timekeeper.
func (s *scenario) observeClock() {
	for node, m := range s.nodeClocks {
		m.keeper.Observe(s.state.Clock, s.clockReading(node))
	}
}

// advance moves time forward, including the leader's clock.
func (s *scenario) advance(d time.Duration) {
	s.elapsed += d
	s.now = s.base + int64(s.elapsed-s.began)
}

// leaderStep runs the step "leader [NODE] [clock +1h]".
func (s *scenario) leaderStep(args []string) {
	next := s.nextLeader()
	if len(args) > 0 && args[0] != "clock" {
		next, args = args[0], args[1:]
	}
	if s.nodeClocks[next] == nil || len(args)%2 != 0 {
		s.Fatalf("%q: no such node, or no such setting", args)
	}
	if len(args) > 0 {
		s.nodeClocks[next].offset += time.Duration(s.parseDuration(args[1]))
	}
	s.changeLeader(next)
}

// nextLeader returns the next node that is not silent, or "".
func (s *scenario) nextLeader() string {
	at := slices.Index(vantages, s.leader)
	for i := range vantages {
		v := vantages[(at+1+i)%len(vantages)]
		if s.nonVoting[v] != health.Silent {
			return v
		}
	}
	return ""
}

// maybeChangeLeader hands leadership to the next node, in the variants that change leaders.
func (s *scenario) maybeChangeLeader() {
	if next := s.nextLeader(); s.changeLeaders && next != "" && s.down == nil {
		s.changeLeader(next)
	}
}

// changeLeader makes next the leader. It restores the State from a Raft snapshot, starts without reports, and then gets
// them one by one.
func (s *scenario) changeLeader(next string) {
	var image bytes.Buffer
	if err := change.WriteState(&image, s.state); err != nil {
		s.Fatal(err)
	}

	state, err := change.ReadState(&image)
	if err != nil {
		s.Fatal(err)
	}
	if state.Hash() != s.state.Hash() {
		s.Fatal("the state is another one after its snapshot")
	}

	s.state = state
	s.leader, s.began = next, s.elapsed
	s.base = s.nodeClocks[next].keeper.StartTerm(s.clockReading(next))
	if s.base < s.state.Clock {
		s.Fatalf("%s leads by a clock that goes back by %v", next, time.Duration(s.state.Clock-s.base))
	}

	s.advance(0)
	s.expire()
	s.reported = map[string]bool{}

	index := s.state.Index
	s.evaluate()
	if s.state.Index != index {
		s.Fatalf("%s has no reports, and changes verdicts", next)
	}

	for _, v := range vantages {
		s.reported[v] = true
		s.evaluate()
	}
	s.reported = nil
}

// countEdges counts the verdicts that change between up and down.
func (s *scenario) countEdges(edges []policy.VerdictChange) {
	for _, e := range edges {
		if e.Was != policy.Unknown && e.Was != e.Status {
			s.edges[e.Check]++
		}
	}
}

// edgesStep runs the step "edges TARGET <= 6", which checks how often verdicts have changed since the last such step.
func (s *scenario) edgesStep(args []string) {
	if len(args) != 3 {
		s.Fatal("write edges TARGET <= 6, or = 6")
	}

	want, err := strconv.Atoi(args[2])
	if err != nil {
		s.Fatal(err)
	}

	for _, c := range s.checksOf(args[0]) {
		got := s.edges[c.ID]
		if ok := got == want || (args[1] == "<=" && got < want); !ok {
			s.Errorf("%s changed %d times, want %s %d", c.ID, got, args[1], want)
		}
		delete(s.edges, c.ID)
	}
}

// sample has a vantage take one sample, as its prober does.
func (s *scenario) sample(vantage string, c policy.Check, ok bool) {
	key := trackKey(vantage, c)
	s.tracks[key] = s.tracks[key].Next(policy.Sample{OK: ok, Blind: s.nonVoting[vantage] == health.Abstains, Error: "no answer"}, c.Monitor)
}

// parseOutcome parses "ok", "fail" or "lose 30%". It returns a function that draws a sample's result, and the remaining
// arguments.
func (s *scenario) parseOutcome(args []string) (draw func(*rand.Rand) bool, rest []string) {
	switch {
	case args[0] == "ok" || args[0] == "fail":
		return func(*rand.Rand) bool { return args[0] == "ok" }, args[1:]
	case args[0] == "lose" && len(args) > 1:
		lost, err := strconv.ParseFloat(strings.TrimSuffix(args[1], "%"), 64)
		if err != nil {
			s.Fatal(err)
		}
		return func(r *rand.Rand) bool { return 100*r.Float64() >= lost }, args[2:]
	}

	s.Fatalf("samples are ok, fail or lose 30%%, not %q", args)
	return nil, nil
}

// parseVantages parses "all" or a comma-separated list of vantages.
func parseVantages(list string) []string {
	if list == "all" {
		return vantages
	}
	return strings.Split(list, ",")
}

// parseSeed returns a generator for the optional "seed 7" at the end of a step.
func (s *scenario) parseSeed(args []string) *rand.Rand {
	seed := uint64(1)
	if len(args) == 2 && args[0] == "seed" {
		var err error
		if seed, err = strconv.ParseUint(args[1], 10, 64); err != nil {
			s.Fatal(err)
		}
	} else if len(args) > 0 {
		s.Fatalf("%q is too much", args)
	}
	return rand.New(rand.NewPCG(seed, seed))
}

// probe has vantages take samples, one interval apart, and evaluates the reports after each round.
func (s *scenario) probe(args []string) {
	draw, rest := s.parseOutcome(args[2:])
	rounds := 1
	if len(rest) > 0 && strings.HasPrefix(rest[0], "x") {
		var err error
		if rounds, err = strconv.Atoi(rest[0][1:]); err != nil {
			s.Fatal(err)
		}
		rest = rest[1:]
	}

	r := s.parseSeed(rest)
	checks := s.checksOf(args[1])
	for range rounds {
		s.advance(time.Duration(checks[0].Monitor.Interval))
		for _, c := range checks {
			for _, v := range parseVantages(args[0]) {
				s.sample(v, c, draw(r))
			}
		}
		s.evaluate()
		s.maybeChangeLeader()
	}
}

// flap runs the step "flap VANTAGES TARGET every 0.5 for 10m [seed 7]". The target alternates between failing and
// healthy, each for that many intervals. Each vantage samples it once per interval, at its own offset.
func (s *scenario) flap(args []string) {
	if len(args) < 6 || args[2] != "every" || args[4] != "for" {
		s.Fatal("write flap VANTAGES TARGET every 0.5 for 10m")
	}

	checks := s.checksOf(args[1])
	interval := time.Duration(checks[0].Monitor.Interval)
	intervals, err := strconv.ParseFloat(args[3], 64)
	if err != nil {
		s.Fatal(err)
	}

	spell := time.Duration(intervals * float64(interval))
	r := s.parseSeed(args[6:])
	next, samples := map[string]time.Duration{}, 0
	for _, v := range parseVantages(args[0]) {
		next[v] = time.Duration(r.Float64() * float64(interval))
	}

	for at := time.Duration(0); at < time.Duration(s.parseDuration(args[5])); at += evaluationInterval {
		s.advance(evaluationInterval)
		before := samples
		for _, v := range parseVantages(args[0]) {
			if next[v] > at {
				continue
			}
			for _, c := range checks {
				s.sample(v, c, next[v]/spell%2 == 1)
			}
			next[v] += interval
			samples++
		}

		s.evaluate()
		if samples/4 > before/4 { // after each vantage in turn, and in each phase of the flapping
			s.maybeChangeLeader()
		}
	}
}

// variants returns the ways to run the scenarios of a group: by Explain and over UDP, and for the health group also
// with a leader change in each step, except in the quick suite.
func variants(group string) (list []string) {
	for _, by := range []string{"explain", "udp"} {
		list = append(list, by)
		if group == "health" && !testing.Short() {
			list = append(list, fmt.Sprint(by, "/leaders"))
		}
	}
	return list
}
