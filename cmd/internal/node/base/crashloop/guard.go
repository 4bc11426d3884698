// Package crashloop detects that a process keeps crashing soon after it starts, and then delays the work that reads
// replies from other servers. Those replies are the likeliest cause, and without them the process can keep serving DNS
// and its API while an operator removes the cause.
//
// A process cannot record its own out-of-memory kill. Each start therefore records itself as a crash in advance, and
// withdraws that record when it stops by itself or has run for long enough.
//
// The package knows nothing of the work that it delays. Start reading at [Guard.Run].
package crashloop

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
)

// File is the name of the crash counter in the data directory.
const File = "crashes"

const (
	loopThreshold = 3               // early crashes in a row that make a loop
	stableAfter   = 5 * time.Minute // of unpaused work, after which a crash is not early
	firstPause    = 30 * time.Second
	maxPause      = 15 * time.Minute
)

// A Guard counts the early crashes of one data directory and pauses work after too many.
type Guard struct {
	path    string
	log     *slog.Logger
	crashes int // before this start
	begin   sync.Once

	pausedUntil atomic.Pointer[time.Time] // nil unless work is paused
	released    chan struct{}             // closed when work may start
}

// New reads the crash counter in dir. A missing or damaged counter counts as zero.
func New(dir string, log *slog.Logger) *Guard {
	g := &Guard{path: filepath.Join(dir, File), log: log, released: make(chan struct{})}
	text, _ := os.ReadFile(g.path)
	if n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 30); err == nil {
		g.crashes = int(n)
	}
	if g.crashes >= loopThreshold {
		g.pausedUntil.Store(new(time.Now().Add(pauseDuration(g.crashes))))
	}
	return g
}

// pauseDuration returns how long work waits after the given number of crashes. It doubles with each one.
func pauseDuration(crashes int) time.Duration {
	d := firstPause
	for n := loopThreshold; n < crashes && d < maxPause; n++ {
		d *= 2
	}
	return min(d, maxPause)
}

// Begin records this start as a crash. Call it before any work that might crash, if that comes before Run.
func (g *Guard) Begin() {
	g.begin.Do(func() {
		if err := g.record(g.crashes + 1); err != nil {
			g.log.Warn("cannot record this start, so a crash loop would go unnoticed", "error", err)
		}
	})
}

// Run records this start and releases the work, after a pause if there is a crash loop. It clears the counter and
// returns when the work has run for long enough, or when ctx ends and clean reports that the stop was asked for.
//
// A stop for an error leaves the counter as it was before this start. Clearing it would hide a loop in which crashes and
// errors alternate. Counting the error would pause probes for a cause that has nothing to do with them, such as a
// refused join.
func (g *Guard) Run(ctx context.Context, clean func() bool) {
	g.Begin()
	if until := g.pausedUntil.Load(); until != nil {
		g.log.Error(g.Err().Error())
		if timing.Sleep(ctx, time.Until(*until)) {
			g.pausedUntil.Store(nil)
			g.log.Warn("resuming probes and incoming transfers after a crash loop")
		}
	}

	stable := false
	if ctx.Err() == nil {
		close(g.released)
		stable = timing.Sleep(ctx, stableAfter)
	}

	crashes := g.crashes
	if stable || clean() {
		crashes = 0
	}
	if err := g.record(crashes); err != nil {
		g.log.Warn("cannot reset the crash counter", "error", err)
	}
}

// record stores the counter. It does not sync: the page cache outlives a crashed process, and a power cut need not count.
func (g *Guard) record(crashes int) error {
	if crashes > 0 {
		return os.WriteFile(g.path, fmt.Appendln(nil, crashes), 0o600)
	}
	if err := os.Remove(g.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Do calls work once it is released, and returns its result. It returns nil if ctx ends first.
func (g *Guard) Do(ctx context.Context, work func(context.Context) error) error {
	select {
	case <-g.released:
		return work(ctx)
	case <-ctx.Done():
		return nil
	}
}

// Paused reports whether work is held back because of a crash loop.
func (g *Guard) Paused() bool { return g.pausedUntil.Load() != nil }

// Err describes the crash loop for an operator. It returns nil unless work is paused.
func (g *Guard) Err() error {
	until := g.pausedUntil.Load()
	if until == nil {
		return nil
	}
	return fmt.Errorf("crashed %d times in a row soon after starting, so probes, health votes and incoming transfers are paused until %s; "+
		"look in its log for a panic or an out-of-memory kill, and remove the monitor, pool or secondary zone that causes it",
		g.crashes, until.UTC().Format("15:04:05Z"))
}
