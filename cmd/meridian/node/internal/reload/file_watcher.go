package reload

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
)

// filePoll is how often watched files are checked for changes.
const filePoll = 2 * time.Second

// Watcher reloads a set of files when one of them changes. If the new content is invalid, it logs the error once and
// the old content stays in use.
type Watcher struct {
	description string // for the log, such as "the geographic database"
	files       []string
	load        func() (changed bool, err error)
	log         *slog.Logger

	seen []os.FileInfo // file information at the last load; nil for a missing file
}

// loadFirst loads the files for the first time. Only here is a missing or invalid file returned as an error.
func (w *Watcher) loadFirst() error {
	w.seen = w.stat()
	_, err := w.load()
	return err
}

// stat returns the metadata of each watched file, with nil where that is unavailable.
func (w *Watcher) stat() []os.FileInfo {
	list := make([]os.FileInfo, len(w.files))
	for i, f := range w.files {
		list[i], _ = os.Stat(f) // load reports any error
	}
	return list
}

// Run watches the files until ctx is done.
func (w *Watcher) Run(ctx context.Context) error {
	return timing.Every(ctx, filePoll, w.reloadIfChanged)
}

// reloadIfChanged reloads the files if any has changed.
func (w *Watcher) reloadIfChanged() {
	now := w.stat()
	if slices.EqualFunc(now, w.seen, sameFile) {
		return
	}

	w.seen = now
	switch changed, err := w.load(); {
	case err != nil:
		w.log.Error(w.description+" cannot be read; keeping the previous version", "file", strings.Join(w.files, " "), "error", err)
	case changed:
		w.log.Info(w.description+" was reloaded", "file", strings.Join(w.files, " "))
	}
}

// sameFile reports whether a and b describe the same, unmodified file. Either may be nil.
func sameFile(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && a.Mode() == b.Mode()
}
