package split

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

// Load restores the places that earlier processes have reached. A node that starts during a split would otherwise take
// them for servers that were never open to it.
func (w *Watcher) Load() {
	var saved []place
	data, err := w.Dir.Read(datadir.ReachedFile)
	if data != nil {
		err = json.Unmarshal(data, &saved)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	for _, at := range saved {
		w.remember(at)
	}

	w.unsaved = err != nil
	if err != nil {
		w.Log.Warn("cannot read which pools this node has reached; its probes will find them again", "file", w.Dir.Path(datadir.ReachedFile), "error", err)
	}
}

// remember records that a place has replied. The lock must be held.
func (w *Watcher) remember(at place) {
	if w.reached == nil {
		w.reached = map[place]bool{}
	}

	w.unsaved = w.unsaved || !w.reached[at]
	w.reached[at] = true
}

// forgetDeleted drops the places of the pools that no longer exist. The lock must be held.
func (w *Watcher) forgetDeleted(s *policy.State) {
	if s.Index == 0 { // the node has no state yet
		return
	}

	for at := range w.reached {
		if !s.Pools.Has(at.Pool) {
			delete(w.reached, at)
			w.unsaved = true
		}
	}
}

// save writes the places that have replied to disk, if they have changed.
func (w *Watcher) save(context.Context) {
	list, changed := w.takeUnsaved()
	if !changed {
		return
	}

	data, err := json.Marshal(list)
	if err == nil {
		err = w.Dir.Write(datadir.ReachedFile, data)
	}

	if err != nil && !w.saveFailed {
		w.Log.Warn("cannot save which pools this node has reached; after a restart, it would not report a cut link to them", "error", err)
	}
	w.saveFailed = err != nil
}

// takeUnsaved returns the places that have replied, if they need saving.
func (w *Watcher) takeUnsaved() (list []place, changed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if !w.unsaved && !w.saveFailed {
		return nil, false
	}

	w.unsaved = false
	return slices.SortedFunc(maps.Keys(w.reached), byName), true
}
