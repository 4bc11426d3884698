package island

import (
	"encoding/json"
	"maps"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

// saveWait is how long writers wait for a disk that fails or hangs.
const saveWait = time.Second

// awaitsDisk reports whether a move has yet to be saved before writers follow it, so that a crash cannot send them back. A
// cluster manager would name its primary again.
func (g *writerGuard) awaitsDisk(in *inputs, m move) bool {
	return !m.Standing.Decided && g.saved[m.Pool].Endpoint != m.Endpoint && time.Duration(in.clock-m.Since).Abs() < saveWait
}

// loadMoves restores the promotions that the previous process followed. stored is the state that it left, or nil.
func (w *Watcher) loadMoves(stored *policy.State) {
	var saved map[string]move
	data, err := w.Dir.Read(datadir.PromotionsFile)
	if data != nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		saved = nil
		w.Log.Error("cannot read the promotions that this node followed without a leader; check where it sends writers with meridian get primaries",
			"file", w.Dir.Path(datadir.PromotionsFile), "error", err)
	}

	if stored == nil {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	g := &w.view.writers
	g.saved = saved
	g.pools = map[string]*rolePool{}
	g.storedWritable = map[string]int64{}
	for pool, primary := range stored.Primaries.Refs {
		g.pools[pool] = &rolePool{move: saved[pool]}
		if primary.Lost == 0 {
			g.storedWritable[pool] = stored.Clock
		}
	}
}

// saveMoves writes the promotions that this node follows to disk if they have changed.
func (w *Watcher) saveMoves() {
	moves, changed := w.currentMoves()
	if !changed {
		return
	}

	err := w.writeList(datadir.PromotionsFile, moves, len(moves))
	if err == nil {
		w.mu.Lock()
		w.view.writers.saved = moves
		w.mu.Unlock()
	} else if !w.movesFailed {
		w.Log.Error("cannot save the promotions that this node follows without a leader; a restart may send writers back", "error", err)
	}
	w.movesFailed = err != nil
}

// currentMoves returns this node's moves, by pool, and whether they differ from those on disk.
func (w *Watcher) currentMoves() (moves map[string]move, changed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	moves = map[string]move{}
	for pool, p := range w.view.writers.pools {
		if p.move.Endpoint != "" {
			moves[pool] = p.move
		}
	}
	return moves, !maps.Equal(moves, w.view.writers.saved)
}
