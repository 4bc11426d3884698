package node

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestSimulation puts five machines through random schedules of faults while clients write, and checks the guarantees
// listed at simLedger. The Raft store, journal and catch-up logic are the product's. Disks are directories in memory,
// and the network and all clocks are simulated.
//
// The seed determines which fault hits which machine, when, and the delay of the nth packet on each link. The nodes'
// reactions vary, because synctest does not control goroutine order, select or Raft's random timers. So does the content
// of a disk, in which a bit is flipped. A failing seed may need several runs to fail again.
//
//	MERIDIAN_SIM       how many schedules; 50 if it is not set, 10 with the race detector, and 5 in the quick suite
//	MERIDIAN_SIM_SEED  the first seed; 1 if it is not set
//	MERIDIAN_SIM_LOG   a directory for the logs of what failed
func TestSimulation(t *testing.T) {
	tier.LongWithRace(t, "a simulation, which mostly computes; make test runs it without the detector")
	first := simSetting("MERIDIAN_SIM_SEED", 1)
	for seed := first; seed < first+simSeeds(); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { simulate(t, uint64(seed)) })
		})
	}
}

// defaultSimSeeds is how many schedules run outside the quick suite.
var defaultSimSeeds = 50

// simSeeds returns how many schedules to run.
func simSeeds() int {
	if testing.Short() {
		return simSetting("MERIDIAN_SIM", 5)
	}
	return simSetting("MERIDIAN_SIM", defaultSimSeeds)
}

// simSetting returns the number in an environment variable, or otherwise if it is not set.
func simSetting(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return otherwise
}

// simFormed is when the clients start and the first fault comes. The cluster has formed by then.
const simFormed = 10 * time.Second

// simulate runs and checks the schedule of one seed, and returns its faults.
func simulate(t *testing.T, seed uint64) (steps []string) {
	log, kept := slog.DiscardHandler, new(bytes.Buffer)
	dir := os.Getenv("MERIDIAN_SIM_LOG")
	if dir != "" {
		log = slog.NewTextHandler(kept, &slog.HandlerOptions{Level: slog.LevelDebug})
	}
	w := newSimWorld(t, seed, slog.New(log))
	r := rand.New(rand.NewPCG(seed, 0))
	w.compacts = r.IntN(2) == 0
	defer func() {
		if !t.Failed() {
			return
		}
		t.Logf("again: MERIDIAN_SIM_SEED=%d MERIDIAN_SIM=1 go test -count 20 -failfast -run 'TestSimulation$' ./cmd/internal/node\n%s", seed, strings.Join(steps, "\n"))
		if dir != "" {
			if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("seed-%d.log", seed)), kept.Bytes(), 0o600); err != nil {
				t.Error(err)
			}
		}
	}()
	defer w.close()
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()

	w.machines[0].start(true)
	w.write(ctx, w.net.chance.stream("first"), "first") // how much it draws depends on Raft
	for _, m := range w.machines[1:] {
		m.start(false)
	}
	if err := w.repair(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(simFormed - simNow())

	pause := 200 * time.Millisecond << r.IntN(5)
	for c := range 2 {
		own := rand.New(rand.NewPCG(seed, uint64(1+c)))
		clients.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				w.write(ctx, own, fmt.Sprintf("c%d-%d", c, i))
				simSleep(ctx, time.Duration(own.Int64N(int64(pause))))
			}
		})
	}
	many := 3 + r.IntN(7)
	if r.IntN(10) == 0 {
		many = 40
	}
	for range many {
		steps = append(steps, w.step(rand.New(rand.NewPCG(r.Uint64(), 0))))
		time.Sleep(simDuration(r, time.Second))
	}
	if err := w.repair(); err != nil {
		t.Error(err)
		return steps
	}
	cancel()
	clients.Wait()
	if err := w.repair(); err != nil {
		t.Error(err)
		return steps
	}
	last := w.machines[0].node.Load().state()
	w.ledger.checkNoneLost(last)
	for _, n := range w.running() {
		if s := n.state(); s.Hash() != last.Hash() {
			t.Errorf("%s and %s have different states at the end: %x and %x", n.m.name, w.machines[0].name, s.Hash(), last.Hash())
		}
	}
	return steps
}
