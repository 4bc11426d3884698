package reload

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// filePoll is how often watched files are checked for changes.
const filePoll = 2 * time.Second

// watcher reloads a set of files when one of them changes. While they are invalid, the old content stays in use.
type watcher struct {
	setting string // the key in the node's configuration, such as "geo.database"
	files   []string
	load    func() (changed bool, err error)
	effect  func() (*alarm.Kind, string) // returns what follows from the files being broken
	log     *slog.Logger

	seen    []os.FileInfo         // file information at the last load; nil for a missing file
	failure atomic.Pointer[error] // of the last load; nil if it succeeded
}

// loadFirst loads the files for the first time.
func (w *watcher) loadFirst() {
	w.seen = w.stat()
	if _, err := w.load(); err != nil {
		err = host.Explain(err)
		w.failure.Store(&err)
	}
}

// err returns the error of the last load, or nil.
func (w *watcher) err() error {
	if err := w.failure.Load(); err != nil {
		return fmt.Errorf("%s: %w", w.setting, *err)
	}
	return nil
}

// logFailure logs the error of the last load, if there is one.
func (w *watcher) logFailure() {
	if err := w.err(); err != nil {
		_, effect := w.effect()
		w.log.Error("a file cannot be loaded, so "+effect, "file", strings.Join(w.files, " "), "error", err)
	}
}

// stat returns the metadata of each watched file, with nil where that is unavailable.
func (w *watcher) stat() []os.FileInfo {
	list := make([]os.FileInfo, len(w.files))
	for i, f := range w.files {
		list[i], _ = os.Stat(f) // load reports any error
	}
	return list
}

// reloadIfChanged reloads the files if any has changed or could not be read. A new owner, for example, makes a file
// readable without changing it. Each broken version is logged once.
func (w *watcher) reloadIfChanged() {
	now := w.stat()
	same := slices.EqualFunc(now, w.seen, sameFile)
	if same && !errors.As(w.err(), new(*fs.PathError)) {
		return
	}

	w.seen = now
	changed, err := w.load()
	if err != nil {
		err = host.Explain(err)
		w.failure.Store(&err)
		if !same {
			w.logFailure()
		}
		return
	}

	w.failure.Store(nil)
	if changed {
		w.log.Info(w.setting+" was reloaded", "file", strings.Join(w.files, " "))
	}
}

// sameFile reports whether a and b describe the same, unmodified file. Either may be nil.
func sameFile(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && a.Mode() == b.Mode()
}
