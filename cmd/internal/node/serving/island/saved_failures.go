package island

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

// loadFailures restores the failures that the previous process had found. stored is the state that it left, or nil.
func (w *Watcher) loadFailures(stored *policy.State) {
	var saved []ownVerdict
	data, err := w.Dir.Read(datadir.IslandFile)
	if data != nil {
		err = json.Unmarshal(data, &saved)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	i := w.view.island
	if stored != nil {
		i.uptimes.storedClock = stored.Clock
	}

	i.unsaved = data != nil
	if err != nil {
		w.Log.Error("cannot read the failures that this node found in island mode; its probes will find them again",
			"file", w.Dir.Path(datadir.IslandFile), "error", err)
		return
	}

	for _, v := range saved {
		if v.Status == policy.Down {
			i.verdicts[v.Check] = &v
		}
	}
}

// saveFailures writes this node's failures to disk if they have changed.
func (w *Watcher) saveFailures() {
	list, changed := w.takeUnsaved()
	if !changed {
		return
	}

	err := w.writeList(datadir.IslandFile, list, len(list))
	if err != nil && !w.saveFailed {
		w.Log.Error("cannot save the failures that this node found in island mode; a restart would forget them", "error", err)
	}
	w.saveFailed = err != nil
}

// takeUnsaved returns a copy of this node's failures, if they need saving.
func (w *Watcher) takeUnsaved() (list []ownVerdict, changed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	i := w.view.island
	if w.last == nil || (!i.unsaved && !w.saveFailed) {
		return nil, false
	}

	i.unsaved = false
	for id, v := range i.verdicts {
		if v.Status == policy.Down && i.result.Down[id] {
			list = append(list, *v)
		}
	}
	return list, true
}
