package node

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/cadence"
)

// filePoll is how often watched files are checked for changes.
const filePoll = 2 * time.Second

// fileWatcher reloads a set of files when one of them changes. If the new content is invalid, it logs the error once and
// the old content stays in use.
type fileWatcher struct {
	description string // for the log, such as "the geographic database"
	files       []string
	load        func() (changed bool, err error)
	log         *slog.Logger

	seen []os.FileInfo // file information at the last load; nil for a missing file
}

// loadFirst loads the files for the first time. Only here is a missing or invalid file returned as an error.
func (w *fileWatcher) loadFirst() error {
	w.seen = w.stat()
	_, err := w.load()
	return err
}

func (w *fileWatcher) stat() []os.FileInfo {
	list := make([]os.FileInfo, len(w.files))
	for i, f := range w.files {
		list[i], _ = os.Stat(f) // load reports any error
	}
	return list
}

// Run watches the files until ctx is done.
func (w *fileWatcher) Run(ctx context.Context) error {
	return every(ctx, filePoll, w.reloadIfChanged)
}

// every calls do once per interval until ctx is done, aligned with the process's other periodic tasks. The first call
// comes within one interval. It always returns nil.
func every(ctx context.Context, interval time.Duration, do func()) error {
	tick := time.NewTimer(cadence.Next(interval))
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		tick.Reset(cadence.Next(interval))
		do()
	}
}

// reloadIfChanged reloads the files if any has changed.
func (w *fileWatcher) reloadIfChanged() {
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
