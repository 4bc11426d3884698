package node

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// simChance is the source of a simulation's random numbers. Each depends only on the seed and on a name, and so not on
// the order in which goroutines draw.
type simChance struct {
	seed uint64

	mu       sync.Mutex
	injected []string // the faults that happens has decided on
}

// stream returns the random numbers of a name. Only one goroutine should draw from them.
func (c *simChance) stream(name ...any) *rand.Rand {
	h := fnv.New64a()
	fmt.Fprintln(h, name...)
	return rand.New(rand.NewPCG(c.seed, h.Sum64()))
}

// now returns the random numbers of a name at the present time. They start again with each call.
func (c *simChance) now(name ...any) *rand.Rand { return c.stream(append(name, int64(simNow()))...) }

// happens reports whether the named fault, which has the given probability, happens at the present time.
func (c *simChance) happens(probability float64, name ...any) bool {
	if probability == 0 || c.now(name...).Float64() >= probability {
		return false
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.injected = append(c.injected, fmt.Sprint(simNow(), name))
	return true
}

// simDuration draws a duration below limit.
func simDuration(r *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(r.Int64N(int64(limit)))
}

// A seed decides which probes are lost or fail, and what happens to the world.
func TestSeedDecidesFaults(t *testing.T) {
	schedule := func(j *simJudge) {
		j.alter(func(t *simTruth) { t.lossy[0], t.failing[len(j.endpoints)-1] = 0.5, 0.5 }, "probes fail by chance")
		for range 10 {
			j.tick()
		}
		j.failOne(0)
	}

	faults := func(seed uint64) (list []string) {
		synctest.Test(t, func(t *testing.T) {
			withJudge(t, seed, drawBrownoutConfig, func(j *simJudge) {
				schedule(j)
				list = slices.Concat(j.story, slices.Sorted(slices.Values(j.chance.injected)))
			})
		})
		return list
	}

	first, again := faults(1), faults(1)
	if len(first) < 20 {
		t.Errorf("the faults are %q, want at least 20", first)
	}
	for i := range min(len(first), len(again)) {
		if first[i] != again[i] {
			t.Fatalf("fault %d of one seed is %q, and then %q", i, first[i], again[i])
		}
	}
	if len(first) != len(again) {
		t.Errorf("one seed gave %d faults, and then %d", len(first), len(again))
	}
}

// A seed decides which fault hits which machine, and when, however Raft reacts.
func TestSimulationRepeatsItsFaults(t *testing.T) {
	tier.LongWithRace(t, "a simulation, which mostly computes; make test runs it without the detector")
	const seed = 1 // its schedule is long, with restarts, removals and flipped bits

	var first, again []string
	synctest.Test(t, func(t *testing.T) { first = simulate(t, seed) })
	synctest.Test(t, func(t *testing.T) { again = simulate(t, seed) })
	if len(first) == 0 || !slices.Equal(first, again) {
		t.Errorf("one seed gave the faults\n%s\nand then\n%s", strings.Join(first, "\n"), strings.Join(again, "\n"))
	}
}

// A seed decides the delays on a link, whatever the other links carry.
func TestSeedDecidesDelays(t *testing.T) {
	delays := func(seed uint64, others int) (list []time.Duration) {
		n := newSimNet(seed)
		for range 10 {
			for range others {
				n.delay("ns2", "ns1")
			}
			list = append(list, n.delay("ns1", "ns2"))
		}
		return list
	}

	first := delays(1, 0)
	if again := delays(1, 3); !slices.Equal(first, again) {
		t.Errorf("one seed gave the delays %v, and then %v", first, again)
	}
	if slices.Equal(first, delays(2, 0)) {
		t.Errorf("two seeds gave the same delays, %v", first)
	}
}
