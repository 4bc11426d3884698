package incidents

import (
	"encoding/json"
	"os"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
)

const (
	maxRecords = 2000
	maxBytes   = 16 << 20
	// saveInterval is how often an open incident is saved while only its duration changes. A young one is saved sooner.
	saveInterval = time.Minute
)

// load reads the incidents of earlier runs. It removes files that a crash has left incomplete.
func (r *Recorder) load() {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.logFailure(os.MkdirAll(r.path(""), 0o700))
	files, err := os.ReadDir(r.path("")) // sorted by name, and so by time
	r.logFailure(err)

	for _, file := range files {
		path := r.path(file.Name())
		data, err := os.ReadFile(path)
		if err != nil {
			r.logFailure(err)
			continue
		}

		one := &record{size: len(data)}
		if json.Unmarshal(data, one) != nil || one.fileName() != file.Name() || len(one.Effects) == 0 {
			r.Log.Warn("removing the damaged record of an incident", "file", path)
			r.logFailure(os.Remove(path))
			continue
		}

		r.tracker.records = append(r.tracker.records, one)
		if one.Open {
			r.tracker.interrupt(one)
		}
	}
}

func (r *record) fileName() string { return r.ID + ".json" }

// save writes the incidents that have changed, and the open ones that were saved more than maxAge ago. It drops the oldest
// that exceed the limits.
func (r *Recorder) save(maxAge time.Duration) {
	count, size := 0, 0
	for _, one := range slices.Backward(r.tracker.records) {
		if one.changed || (one.Open && one.Until.Sub(one.saved) > min(maxAge, one.saved.Sub(one.Began))) {
			data, _ := json.Marshal(one) // it holds nothing that could fail
			one.changed, one.saved, one.size = false, one.Until, len(data)
			r.logFailure(atomicfile.WriteBytes(r.path(one.fileName()), atomicfile.Options{}, data))
		}

		count, size = count+1, size+one.size
		if !one.Open && (count > maxRecords || size > maxBytes || r.observed.Sub(one.Until) > history.Retention) {
			one.dropped = true
			r.logFailure(os.Remove(r.path(one.fileName())))
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.tracker.records = slices.DeleteFunc(r.tracker.records, func(one *record) bool { return one.dropped })
}
