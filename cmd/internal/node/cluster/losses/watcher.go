package losses

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

const (
	// file holds a report, beside the data that was set aside. It exists for as long as the alarm lasts.
	file = "losses.json"

	minAlarm = 10 * time.Minute // long enough for a page, even if no drain or revocation was lost
	maxNamed = 10               // losses in an alarm; the log and the file have all
)

// A report is the content of file.
type report struct {
	Revision   uint64    `json:"revision"`            // of the state that was set aside
	ComparedAt time.Time `json:"comparedAt,omitzero"` // until then, Losses has only candidates
	Losses     []loss    `json:"losses"`
}

// Save records what may be lost with a state, in the directory that will keep its data.
func Save(kept *datadir.Dir, s *policy.State) error {
	r := report{Revision: s.Revision, Losses: candidates(s)}
	return r.save(kept)
}

func (r *report) save(kept *datadir.Dir) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return kept.Write(file, data)
}

// describe returns the text of the alarm, which names a limited number of losses.
func (r *report) describe(kept *datadir.Dir, limit int) string {
	var names []string
	for _, l := range r.Losses[:min(len(r.Losses), limit)] {
		names = append(names, l.Text)
	}
	if more := len(r.Losses) - limit; more > 0 {
		names = append(names, fmt.Sprintf("%d more in %s", more, kept.Path(file)))
	}

	lost := "It knows of no drain or revocation to repeat, but other changes may be missing"
	if len(names) > 0 {
		lost = "Repeat what was lost: " + strings.Join(names, ", ") + ". Other changes may be missing too"
	}

	return fmt.Sprintf("had diverged from the cluster, as after nodes are restored from disk snapshots, so it gave up its changes and rejoined. "+
		"%s; see meridian history. Its former data, up to revision %d, is in %s; deleting that ends this alarm", lost, r.Revision, kept.Root())
}

// A Watcher raises an alarm for each report in a data directory, until its losses are settled.
type Watcher struct {
	Clock   timing.ClusterClock
	Dir     *datadir.Dir
	State   func() *policy.State
	Current func() bool // reports whether the node is up to date
	Log     *slog.Logger

	reports map[*datadir.Dir]*report // owned by Run
	alarms  atomic.Pointer[[]string]
}

// AddAlarms raises the alarms. It does not wait for the disk.
func (w *Watcher) AddAlarms(a *policy.Alarms) {
	if texts := w.alarms.Load(); texts != nil {
		for _, text := range *texts {
			alarm.ChangesLost.Raise(a, "%s", text)
		}
	}
}

// Run follows the reports that exist at the start, until ctx is done. It always returns nil.
func (w *Watcher) Run(ctx context.Context) error {
	w.load()
	for len(w.reports) > 0 && timing.Sleep(ctx, time.Second) {
		w.update(time.Now())
	}
	return nil
}

// load reads the reports.
func (w *Watcher) load() {
	w.reports = map[*datadir.Dir]*report{}
	entries, _ := os.ReadDir(w.Dir.Root()) // the node has just opened it
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), datadir.KeptPrefix) {
			continue
		}

		kept, r := datadir.New(w.Dir.Path(e.Name())), new(report)
		data, err := kept.Read(file)
		if data != nil {
			err = json.Unmarshal(data, r)
		}

		if err != nil {
			w.Log.Error("cannot read which changes this node has lost", "file", kept.Path(file), "error", err)
		} else if data != nil {
			w.reports[kept] = r
		}
	}
}

// update brings the reports and their alarms up to date.
func (w *Watcher) update(now time.Time) {
	var texts []string
	for kept, r := range w.reports {
		if _, err := os.Stat(kept.Path(file)); errors.Is(err, os.ErrNotExist) {
			delete(w.reports, kept)
			continue
		}

		if w.Current() {
			w.review(kept, r, now)
		}
		if w.reports[kept] != nil && !r.ComparedAt.IsZero() {
			texts = append(texts, r.describe(kept, maxNamed))
		}
	}

	slices.Sort(texts)
	w.alarms.Store(&texts)
}

// review compares a report with the cluster's state, and ends it once nothing is left to do.
func (w *Watcher) review(kept *datadir.Dir, r *report, now time.Time) {
	s, first, before := w.State(), r.ComparedAt.IsZero(), len(r.Losses)
	if first {
		r.Losses, r.ComparedAt = confirm(r.Losses, s), now
	}

	clock := w.Clock.At(s, now)
	r.Losses = slices.DeleteFunc(r.Losses, func(l loss) bool { return l.settled(s, clock) })
	if first {
		w.Log.Error("this node " + r.describe(kept, len(r.Losses)))
	}

	var err error
	switch {
	case len(r.Losses) == 0 && now.Sub(r.ComparedAt) >= minAlarm:
		delete(w.reports, kept)
		err = kept.Remove(file)
	case first || len(r.Losses) != before:
		err = r.save(kept)
	}
	if err != nil {
		w.Log.Warn("cannot update the list of lost changes; after a restart, it may name too many", "error", err)
	}
}
