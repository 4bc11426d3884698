package node

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// TestSimulationOfBrownouts is the judge of the guarantee for partial failures. It takes the same environment variables
// as TestSimulation, and runs a fifth as many seeds.
func TestSimulationOfBrownouts(t *testing.T) {
	tier.LongWithRace(t, "a simulation, which mostly computes; make test runs it without the detector")
	schedules := []func(*simJudge){(*simJudge).partialFailures, (*simJudge).lossyLink, (*simJudge).partialFailures, (*simJudge).overload}
	first := simSetting("MERIDIAN_SIM_SEED", 1)
	for seed := first; seed < first+max(1, simSeeds()/5); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				withJudge(t, uint64(seed), drawBrownoutConfig, schedules[int(seed)%len(schedules)])
			})
		})
	}
}

// simBrownoutBound is how long the clients may take to leave. The measured times are far shorter, and chance must not
// fail the test.
const simBrownoutBound = 90 * time.Second

// drawBrownoutConfig draws one service with a pool in each region. The last pool may be unmonitored, or a last resort.
func drawBrownoutConfig(r *rand.Rand) *simConfig {
	c := &simConfig{regions: simPick(r, 3, 3, 4), nodes: []int{0, 1, 2}, references: true, grace: 10 * time.Second, probing: 7 * time.Second}
	d := simDraw{c, r, map[string][]string{}}
	m := &simMonitor{name: "m"}
	d.add("monitors", "name: m, tcp: {port: 80}, interval: 2s, timeout: 900ms, confirm: 400ms, maxFailureRate: 20%%%s", d.sometimes(3, "ramp: 10s"))

	svc := &simService{name: "www.example.com"}
	form := simPick(r, "4", "46")
	last := simPick(r, "monitored", "monitored", "unmonitored", "resort")
	var branches []string
	options := ""
	for i, airport := range []string{"IAD", "FRA", "SIN", "GRU"}[:c.regions] {
		c.providers, c.downWhen = append(c.providers, i), append(c.downWhen, false)
		d.add("regions", "name: r%d, provider: p%[1]d, place: {iata: %s}", i, airport)
		d.add("places", "cidr: %s, place: {iata: %s}", netip.PrefixFrom(simClient(i), 24).Masked(), airport)

		p := &simPool{name: fmt.Sprint("p", i)}
		var endpoints []string
		for range simPick(r, 1, 2, 4) {
			endpoints = append(endpoints, d.endpoint(p, i, form))
		}

		monitored := ""
		if i < c.regions-1 || last != "unmonitored" {
			p.monitors, monitored = []*simMonitor{m}, ", monitor: m"
		}
		d.add("pools", "name: %s%s, endpoints: [%s]", p.name, monitored, strings.Join(endpoints, ", "))

		d.pools, svc.all = append(d.pools, p), append(svc.all, p)
		if i == c.regions-1 && last == "resort" {
			svc.resort, options = p, ", lastResort: {pool: "+p.name+"}"
			continue
		}
		svc.tree, branches = append(svc.tree, p), append(branches, "{pool: "+p.name+"}")
	}

	d.addService(svc, simPick(r, "failover", "nearest", "nearest", "weighted")+": ["+strings.Join(branches, ", ")+"]", options)
	d.writeDocument()
	return c
}

// A simBrownout follows the pools that clients get while some of them fail a share of the requests.
type simBrownout struct {
	*simJudge
	home [simMaxRegions][]*simPool // what each region's clients get while all is well
}

// settle runs a healthy world, and returns a simBrownout that knows its answers.
func (j *simJudge) settle() *simBrownout {
	b := &simBrownout{simJudge: j}
	for range 30 {
		j.tick()
	}

	for region := range j.regions {
		b.home[region] = b.poolsOf(region)
		if strings.Contains(j.document, "weighted") { // samples miss some
			b.home[region] = j.services[0].tree
		}
	}
	return b
}

// poolsOf returns the pools that any node gives to a region's clients.
func (b *simBrownout) poolsOf(region int) (list []*simPool) {
	for _, answers := range b.history[len(b.history)-1].answers {
		for _, e := range b.endpoints {
			if ((*answers)[0][region][0].has(e) || (*answers)[0][region][1].has(e)) && !slices.Contains(list, e.pool) {
				list = append(list, e.pool)
			}
		}
	}
	return list
}

// serves reports whether the leader gives any client an endpoint of the pool.
func (b *simBrownout) serves(p *simPool) bool {
	withheld := b.history[len(b.history)-1].withheld[0]
	return slices.ContainsFunc(p.endpoints, func(e *simEndpoint) bool { return withheld&(1<<e.index) == 0 })
}

// rate returns the share of clients' requests that a pool really fails.
func (b *simBrownout) rate(p *simPool) float64 {
	t, e := b.truth.Load(), p.endpoints[0]
	return max(t.failing[e.index], t.lossy[e.region])
}

func (b *simBrownout) setRate(p *simPool, rate float64) {
	b.alter(func(t *simTruth) {
		for _, e := range p.endpoints {
			t.failing[e.index] = rate
		}
	}, "%s fails %v of its requests", p.name, rate)
}

// markedDown reports whether consecutive failures keep an endpoint out, whatever its failure rate.
func (b *simBrownout) markedDown() bool {
	for _, v := range b.state().Verdicts.Refs {
		if v.Status == policy.Down || v.Ramp < 100 {
			return true
		}
	}
	return false
}

// run lets time pass, and checks every tick.
func (b *simBrownout) run(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		b.tick()
		if !b.markedDown() {
			b.checkNotWorse()
		}
		if time.Since(b.changed) > simBrownoutBound {
			b.checkBetter()
		}
	}
}

// checkNotWorse checks that no client was moved to a pool that is unmonitored, a last resort, or worse than its own.
func (b *simBrownout) checkNotWorse() {
	for region := range b.regions {
		for _, p := range b.poolsOf(region) {
			if slices.Contains(b.home[region], p) {
				continue
			}

			from := b.home[region][0]
			if p.monitors == nil || p == b.services[0].resort || b.rate(p) > max(b.rate(from), 0.02) {
				b.fault("worse", "the clients of r%d were moved from %s (%v) to %s (%v)", region, from.name, b.rate(from), p.name, b.rate(p))
			}
		}
	}
}

// checkBetter checks that no client gets a failing pool while a good one stands by, and that at most half of the pools
// have lost their clients.
func (b *simBrownout) checkBetter() {
	tree := b.services[0].tree
	var bad, out []*simPool
	good := false
	for _, p := range tree {
		if b.rate(p) > 0.2 {
			bad = append(bad, p)
		} else if p.monitors != nil {
			good = true
		}
		if !b.serves(p) && slices.ContainsFunc(b.home[:], func(home []*simPool) bool { return slices.Contains(home, p) }) {
			out = append(out, p)
		}
	}

	if 2*len(out) > len(tree) && !b.markedDown() {
		b.fault("cascade", "%d of %d pools are out", len(out), len(tree))
	}
	for _, p := range bad {
		if good && 2*len(bad) <= len(tree) && b.serves(p) {
			b.fault("stayed", "%s fails %v of its requests and still gets clients", p.name, b.rate(p))
		}
	}
}

// recover ends all failures, and checks that the clients come home.
func (b *simBrownout) recover(wait time.Duration) {
	b.alter(func(t *simTruth) { t.failing, t.lossy = simTruth{}.failing, simTruth{}.lossy }, "all is well")
	for range wait / simTick {
		b.tick()
	}

	for _, home := range b.home {
		if i := slices.IndexFunc(home, func(p *simPool) bool { return !b.serves(p) }); i >= 0 {
			b.fault("kept out", "%s has not returned", home[i].name)
		}
	}
}

// partialFailures makes some or all of the monitored pools fail alike, and the others a little.
func (j *simJudge) partialFailures() {
	b := j.settle()
	rate, all := simPick(j.rand, 0.4, 0.5, 0.6), j.rand.IntN(4) == 0
	for i, p := range j.pools {
		switch {
		case p.monitors == nil:
		case all || i == 0 || j.rand.IntN(4) == 0:
			b.setRate(p, rate)
		default:
			b.setRate(p, simPick(j.rand, 0, 0.02))
		}
	}

	b.run(simBrownoutBound + time.Minute)
	b.recover(3 * time.Minute)
}

// lossyLink makes a region's link lose connections. Its own vantage then sees all other regions fail.
func (j *simJudge) lossyLink() {
	b := j.settle()
	j.alter(func(t *simTruth) { t.lossy[0] = 0.5 }, "r0 loses half of its connections")
	b.run(simBrownoutBound + time.Minute)
	b.recover(3 * time.Minute)
}

// overload makes a pool fail for as long as it has clients. It must stay out longer each time, with one report in all.
func (j *simJudge) overload() {
	b := j.settle()
	p := j.pools[0]

	served := 0
	const ticks = 600
	for range ticks {
		rate := 0.0
		if b.serves(p) {
			rate = 0.5
			served++
		}
		b.setRate(p, rate)
		b.tick()
	}

	if served > ticks/3 {
		j.fault("flapping", "%s had clients for %d of %d s", p.name, served, ticks)
	}

	b.recover(16 * time.Minute)

	reports := 0 // it may have been down and up once before it was found unreliable, which has its own report
	for _, v := range j.state().Reports.Refs {
		if slices.ContainsFunc(v.Checks, func(c policy.DrillCheck) bool { return c.Name == drill.CheckFailureRate }) {
			reports++
		}
	}
	if all := j.state().Reports.Len(); reports != 1 || all > 3 {
		j.fault("reports", "one incident has %d reports, of %d in all", reports, all)
	}
}
