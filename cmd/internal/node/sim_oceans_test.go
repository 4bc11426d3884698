package node

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
)

// newSimOceans starts three nodes that are all 300 ms apart, with 3% loss. A lost packet is sent again after a round
// trip and 200 ms, and after twice as long each further time.
func newSimOceans(t *testing.T) *simWorld {
	w := newSimWorld(t, uint64(simSetting("MERIDIAN_SIM_SEED", 1)), slog.New(slog.DiscardHandler))
	t.Cleanup(w.close)
	w.machines = w.machines[:3]
	w.net.latency = func(r *rand.Rand) time.Duration {
		took := 150*time.Millisecond + simDuration(r, 5*time.Millisecond)
		for wait := 500 * time.Millisecond; r.Float64() < 0.03; wait *= 2 {
			took += wait
		}
		return took
	}

	w.machines[0].start(true)
	w.write(t.Context(), rand.New(rand.NewPCG(1, 0)), "first") // the others join a cluster that exists
	for _, m := range w.machines[1:] {
		m.start(false)
	}
	if err := w.repair(); err != nil {
		t.Fatal(err)
	}
	return w
}

// store returns the store of a machine's running node.
func (m *simMachine) store() *raftstore.Store { return m.node.Load().store.Load() }

// The default timeouts hold across oceans: a cluster at rest has no election.
func TestSimulationOceansAtRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newSimOceans(t).machines[0].store()
		before := store.Status().Term
		time.Sleep(time.Duration(simSetting("MERIDIAN_SIM", 50)) * 4 * time.Second) // over an hour in `make sim`
		if elections := store.Status().Term - before; elections != 0 {
			t.Errorf("%d elections", elections)
		}
	})
}

// When the leader vanishes, the two others elect one of them at the first attempt, and a write made at that moment is
// committed.
func TestSimulationOceansLeaderVanishes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSimOceans(t)
		runs := 10 + simSetting("MERIDIAN_SIM", 50)/5
		var took []time.Duration
		extra, failed := 0, 0
		for run := range runs {
			time.Sleep(5*time.Second + simDuration(w.net.chance.stream("run", run), time.Second))
			before := w.machines[0].store().Status()
			survivor := w.machines[slices.IndexFunc(w.machines, func(m *simMachine) bool { return m.name != before.LeaderAddr })].store()
			w.net.setLinks(func(from, to string) bool { return from == before.LeaderAddr || to == before.LeaderAddr })

			began := time.Now()
			write := change.Change{Request: fmt.Sprint("run-", run), Actor: "test", Body: change.ExpireControls{}}
			if _, err := survivor.Propose(t.Context(), write); err != nil {
				failed++
			}
			took = append(took, time.Since(began))
			time.Sleep(10 * time.Second)
			extra += int(survivor.Status().Term-before.Term) - 1

			if err := w.repair(); err != nil {
				t.Fatal(err)
			}
		}

		// Several lost packets in a row can spoil any election.
		slices.Sort(took)
		t.Logf("%d runs: %d extra elections and %d failed writes; the median write took %v", runs, extra, failed, took[runs/2])
		if extra > runs/5 || failed > runs/4 {
			t.Error("that is too many")
		}
	})
}
