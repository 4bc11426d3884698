package island

import (
	"encoding/json"
	"maps"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

// savedWriters is what a node that misses verdicts must still know of database pools after a restart. Both maps are by pool.
type savedWriters struct {
	Moves    map[string]move  `json:"moves,omitempty"`
	Writable map[string]int64 `json:"writable,omitempty"` // until when the replicated primary took this node's writers
}

// writablePrecision rounds the times in savedWriters.Writable down, so that the file changes only this often.
const writablePrecision = int64(10 * time.Second)

// saveWait is how long writers wait for a disk that fails or hangs.
const saveWait = time.Second

// awaitsDisk reports whether a move has yet to be saved before writers follow it, so that a crash cannot send them back. A
// cluster manager would name its primary again.
func (g *writerGuard) awaitsDisk(in *inputs, m move) bool {
	return !m.Standing.Decided && g.saved.Moves[m.Pool].Endpoint != m.Endpoint && time.Duration(in.clock-m.Since).Abs() < saveWait
}

// loadMoves restores the promotions that the previous process followed. stored is the state that it left, or nil.
func (w *Watcher) loadMoves(stored *policy.State) {
	var saved savedWriters
	data, err := w.Dir.Read(datadir.PromotionsFile)
	if data != nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		saved = savedWriters{}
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
		g.pools[pool] = &rolePool{move: saved.Moves[pool]}
		g.storedWritable[pool] = saved.Writable[pool]
		if primary.Lost == 0 { // a cluster that went on committing would have recorded its loss
			g.storedWritable[pool] = max(saved.Writable[pool], stored.Clock)
		}
	}
}

// saveMoves writes the promotions that this node follows to disk if they have changed.
func (w *Watcher) saveMoves() {
	next, changed := w.writersToSave()
	if !changed {
		return
	}

	err := w.writeList(datadir.PromotionsFile, next, len(next.Moves)+len(next.Writable))
	if err == nil {
		w.mu.Lock()
		w.view.writers.saved = next
		w.mu.Unlock()
	} else if !w.movesFailed {
		w.Log.Error("cannot save the promotions that this node follows without a leader; a restart may send writers back", "error", err)
	}
	w.movesFailed = err != nil
}

// writersToSave returns what belongs on disk, and whether that differs from what is there.
func (w *Watcher) writersToSave() (next savedWriters, changed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.last == nil {
		return next, false
	}

	g := &w.view.writers
	next = savedWriters{Moves: map[string]move{}, Writable: map[string]int64{}}
	for pool, p := range g.pools {
		switch {
		case p.move.Endpoint != "":
			next.Moves[pool] = p.move
		case g.isolated(w.last) || w.last.lag.Starting:
			next.Writable[pool] = max(g.storedWritable[pool], p.writable.lasting/writablePrecision*writablePrecision)
		}
	}
	return next, !maps.Equal(next.Moves, g.saved.Moves) || !maps.Equal(next.Writable, g.saved.Writable)
}
