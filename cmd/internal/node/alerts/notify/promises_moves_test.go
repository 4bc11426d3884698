package notify

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A move leaves a target a percentage of its clients.
type move struct {
	kind    string // "share", "step" or "ramp"
	target  string
	percent int
}

const (
	networks = 256 // in the range of a question

	// sampleError is four standard errors of a share among so many networks.
	sampleError = 0.125
)

// TestGradualMoves holds the rule for shares, steps and ramps against DNS and explanations: each part of the clients gets the
// answers of a full drain of the targets whose percentages it has reached, unless those answers are worse.
func TestGradualMoves(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(worldCount()) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			seen["world"]++
			w, _, ok := newWorld(t, seed)
			if !ok {
				return
			}

			for range w.IntN(3) {
				w = w.stop(w.target())
			}
			w = w.shedding()

			moves := w.drawMoves()
			w.checkMixture(moves, seen)
			if w.state.Services.Ref(www).Spec.Sticky != nil {
				w.checkMovesOnce(moves[0], seen)
			}
		})
	}

	t.Log(seen)
	for _, situation := range []string{"share", "step", "ramp", "overlap", "stuck", "sticky"} {
		if seen[situation] == 0 && seen["world"] >= worlds {
			t.Errorf("no world has the situation %q", situation)
		}
	}
}

// shedding returns the world in which the first pool with a capacity sheds half of its clients.
func (w world) shedding() world {
	i := slices.IndexFunc(w.pools, func(name string) bool { return w.state.Pools.Ref(name).Spec.Capacity != nil })
	if i < 0 {
		return w
	}

	s, target := w.state.Clone(), "pool/"+w.pools[i]
	s.Sheds.Set(target, policy.Shedding{Target: target, Share: 0.5})
	return w.tell("shed from " + target).with(s)
}

// drawMoves draws up to three moves, in the order of their percentages. At most one is a share, because shares replace each
// other.
func (w world) drawMoves() (list []move) {
	for _, i := range w.Perm(3)[:1+w.IntN(3)] {
		kind := oneOf(w.generator, "step", "ramp")
		if list == nil && w.oneIn(3) {
			kind = "share"
		}
		list = append(list, move{kind, w.target(), 20 + 30*i})
	}

	slices.SortFunc(list, func(a, b move) int { return a.percent - b.percent })
	return list
}

// upChecks returns the checks of a target's endpoints that are up, by endpoint. It leaves out those that take over at once.
func (w world) upChecks(target string) map[string][]string {
	t, _ := policy.ParseTarget(target)
	checks := map[string][]string{}
	for pool, e := range w.state.CoveredEndpoints(t) {
		takesOver := w.selectsOne(pool.Name) && (pool.Name != w.database || e.Name == "a")
		if h := w.state.Health(pool, e, nil); h.Status == policy.Up && !takesOver {
			checks[policy.EndpointID(pool.Name, e.Name)] = h.Checks
		}
	}
	return checks
}

// moving returns the world with some moves under way.
func (w world) moving(moves ...move) world {
	s := w.state.Clone()
	for i, m := range slices.Backward(moves) { // the lowest ramp wins, and the share is the oldest control
		c := policy.Control{ID: fmt.Sprint("c", i), Target: m.target, CreatedAt: s.Clock + 1}
		switch m.kind {
		case "share":
			c.Action, c.Share, c.Phase, c.CreatedAt = policy.Share, m.percent, policy.InForce, s.Clock
			s.Controls.Set(c.ID, c)
		case "step":
			c.Action, c.Phase, c.Ramp = policy.Drain, policy.Ramping, &policy.Ramp{Steps: []int{m.percent, 0}, Done: 1}
			s.Controls.Set(c.ID, c)
		default:
			for _, check := range slices.Concat(slices.Collect(maps.Values(w.upChecks(m.target)))...) {
				v, _ := s.Verdicts.Get(check)
				v.Ramp = m.percent
				s.Verdicts.Set(check, v)
			}
		}
	}
	return w.tell(fmt.Sprint(moves)).with(s)
}

// without returns the world with full drains in place of some moves, and the servers that those drain.
func (w world) without(moves ...move) (world, map[string]int) {
	var targets []string
	for _, m := range moves {
		if m.kind == "ramp" {
			targets = slices.AppendSeq(targets, maps.Keys(w.upChecks(m.target)))
		} else {
			targets = append(targets, m.target)
		}
	}

	var drains []policy.Control
	drained := map[string]int{}
	for i, target := range targets {
		drains = append(drains, policy.Control{ID: fmt.Sprint("d", i), Target: target, Action: policy.Drain, CreatedAt: w.state.Clock + 1})
		maps.Copy(drained, w.covered(target))
	}
	return w.with(w.state.WithControls(drains)), drained
}

// shares holds the share of the answers to a question that has each server. Server 0 stands for an empty answer.
type shares map[int]float64

func sharesIn(answers [][]int) shares {
	s := shares{}
	for _, servers := range answers {
		for _, server := range servers {
			s[server] += 1 / float64(len(answers))
		}
	}
	return s
}

func (s shares) add(other shares, part float64) {
	for server, share := range other {
		s[server] += part * share
	}
}

func (s shares) near(other shares, tolerance float64) bool {
	difference := maps.Clone(s)
	difference.add(other, -1)
	return !slices.ContainsFunc(slices.Collect(maps.Values(difference)), func(d float64) bool { return math.Abs(d) > tolerance })
}

func (s shares) of(match func(server int) bool) (sum float64) {
	for server, share := range s {
		if match(server) {
			sum += share
		}
	}
	return sum
}

// explained returns the shares in the explanation for the first network of a question, and whether they come from a last resort.
func (w world) explained(q question) (s shares, lastResort bool) {
	x, err := w.snap.Explain(snapshot.ExplainQuery{Name: dnszone.MustName(www), Type: q.typ, Client: netip.PrefixFrom(q.from.Addr(), 32)})
	if err != nil {
		w.Fatal(err)
	}

	s = shares{}
	for _, share := range x.Distribution {
		for _, text := range share.Answers {
			s[serverOf(strings.Trim(text, `"`))] += share.Probability
		}
	}
	return s, strings.HasPrefix(x.Tier, "last resort")
}

// An expectation is what the rule says that the clients of a question get.
type expectation struct {
	dns, explained shares
	stuck          bool // a full drain of some targets would make the answers worse
}

// expectations applies the rule to the answers of full drains. usual holds the answers without any move.
func (w world) expectations(moves []move, usual map[question][][]int) map[question]*expectation {
	want := map[question]*expectation{}
	for q := range usual {
		want[q] = &expectation{dns: shares{}, explained: shares{}}
	}

	for n := range len(moves) + 1 {
		from, to := 0, 100
		if n > 0 {
			from = moves[n-1].percent
		}
		if n < len(moves) {
			to = moves[n].percent
		}

		// Controls do not wait for ramps, so they must also be harmless by themselves.
		controls := slices.DeleteFunc(slices.Clone(moves[:n]), func(m move) bool { return m.kind == "ramp" })
		sets := [][]move{moves[:n]}
		if len(controls) < n {
			sets = append(sets, controls)
		}

		for i, some := range sets {
			band, drained := w.without(some...)
			for q, answers := range w.sample(band.snap, networks) {
				got := sharesIn(answers)
				explained, lastResort := band.explained(q)
				unfit := func(server int) bool { return w.dead[server] || among(drained)(server) }
				harmful := got.of(unfit) > 0 || got[0] > sharesIn(usual[q])[0] || (lastResort && len(some) > len(controls))

				want[q].stuck = want[q].stuck || (harmful && len(some) > 0)
				if i == 0 {
					want[q].dns.add(got, float64(to-from)/100)
					want[q].explained.add(explained, float64(to-from)/100)
				}
			}
		}
	}
	return want
}

// checkMixture checks the answers while some moves are under way.
func (w world) checkMixture(moves []move, seen map[string]int) {
	before := w.sample(w.snap, networks)
	want, during := w.expectations(moves, before), w.moving(moves...)
	for q, answers := range w.sample(during.snap, networks) {
		got, usual := sharesIn(answers), sharesIn(before[q])
		about := fmt.Sprintf(" (%v got %v, and usually %v)", q, got, usual)

		// All types agree on who gets a hostname, and the others may get addresses that lack the type.
		a, aaaa := question{q.from, dns.TypeA}, question{q.from, dns.TypeAAAA}
		hasAddress := w.hostnames && (during.got[a][0] == 0 || during.got[aaaa][0] == 0)
		during.require(got[0] == 0 || usual[0] > 0 || hasAddress, "a move gives nobody an empty answer"+about)
		during.require(got.of(w.isKnownDead) == 0 || usual.of(w.isKnownDead) > 0, "a move gives nobody a dead server"+about)

		if want[q].stuck || (w.hostnames && (want[a].stuck || want[aaaa].stuck)) {
			seen["stuck"]++
			continue
		}

		explained, _ := during.explained(q)
		during.require(got.near(want[q].dns, sampleError), fmt.Sprint("moves give the mixture of full drains, ", want[q].dns, about))
		during.require(explained.near(want[q].explained, 1e-6), fmt.Sprint("explain shows the mixture ", want[q].explained, ", not ", explained, about))

		if !got.near(usual, sampleError) {
			seen[moves[0].kind]++
			seen["overlap"] += min(1, len(moves)-1)
		}
	}
}

// checkMovesOnce takes a move through its percentages to its end, and counts how often each network of a sticky service moves.
func (w world) checkMovesOnce(m move, seen map[string]int) {
	stages := []world{w}
	for _, m.percent = range []int{80, 50, 20} {
		stages = append(stages, w.moving(m))
	}
	if m.kind != "ramp" {
		end, _ := w.without(m)
		stages = append(stages, end)
	}

	type client struct {
		question
		network int
	}
	last, changes := map[client][]int{}, map[client]int{}
	for i, stage := range stages {
		for q, answers := range w.sample(stage.snap, networks) {
			for network, servers := range answers {
				c := client{q, network}
				if i > 0 && !slices.Equal(last[c], servers) {
					changes[c]++
				}
				last[c] = servers
			}
		}
	}

	seen["sticky"] += len(changes)
	w.require(slices.Max(append(slices.Collect(maps.Values(changes)), 0)) <= 1, fmt.Sprint("a sticky client moves once during a ", m.kind, " of ", m.target))
}
