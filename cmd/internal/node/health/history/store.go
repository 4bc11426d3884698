package history

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	// MaxChecks limits how many checks have a history, which takes 922 MB at the limit.
	MaxChecks = 20_000
	// Retention is how far back the history reaches.
	Retention = 90 * 24 * time.Hour
	// Resolution is the history's finest resolution.
	Resolution = 10 * time.Second
	// MaxPoints limits how many points Read returns for a step from Step.
	MaxPoints = 1000
)

// spareColumns is how many removed checks new pages are added for. An autoscaler removes checks every day, and would
// otherwise fill the disk with the history of MaxChecks servers that never return.
const spareColumns = 1024

// Store holds a node's health history on disk. It is safe for concurrent use.
type Store struct {
	dir string
	log *slog.Logger

	mu         sync.Mutex
	pages      []*page
	locations  map[string]location
	checks     []string
	reusing    int  // the page whose removed checks give way next
	failed     bool // a write failure has been logged
	full       bool // there are too many checks, which has been logged
	lastMinute int64
	verdicts   lineLog // changes of verdicts, as JSON
	queue      chan policy.VerdictEvent
	totalsMu   sync.Mutex
	totals     map[string]*sampleTotals
}

// location identifies the page and column of a check.
type location struct{ page, col int }

// sampleTotals accumulates a check's samples in the current slot.
type sampleTotals struct {
	sent, lost    int
	took, longest time.Duration
}

// Open returns a Store for dir, with any history already there. It never fails: unusable files are logged and moved
// aside.
func Open(dir string, log *slog.Logger) *Store {
	s := &Store{dir: dir, log: log, locations: map[string]location{}, totals: map[string]*sampleTotals{}, queue: make(chan policy.VerdictEvent, maxQueue)}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		s.logWriteFailure(err)
	}

	for i := range MaxChecks / columns {
		if _, err := os.Stat(s.path(i)); err != nil || !s.openNextPage() {
			break
		}
	}

	s.verdicts = lineLog{dir: dir, name: "edges", limit: maxVerdictLogBytes}
	return s
}

// path returns the file name of page i.
func (s *Store) path(i int) string { return filepath.Join(s.dir, fmt.Sprintf("page-%03d", i)) }

// openNextPage opens or creates the next page, and reports whether it succeeded.
func (s *Store) openNextPage() bool {
	i := len(s.pages)
	p, err := openPage(s.path(i))
	if errors.Is(err, errDamaged) {
		damagedPath := s.path(i) + ".damaged"
		s.log.Error("a health history page is damaged; moved it aside and started a new history for its checks", "page", s.path(i), "aside", damagedPath, "error", err)
		if err = os.Rename(s.path(i), damagedPath); err == nil {
			p, err = openPage(s.path(i))
		}
	}

	if err != nil {
		s.logWriteFailure(err)
		return false
	}

	s.pages = append(s.pages, p)
	for col, check := range p.names {
		if check != "" {
			s.locations[check] = location{i, col}
		}
	}
	return true
}

// logWriteFailure logs a disk error, once until writing succeeds again.
func (s *Store) logWriteFailure(err error) {
	if !s.failed {
		s.log.Error("cannot save the health history; nothing else is affected", "dir", s.dir, "error", err)
	}
	s.failed = true
}

// SetChecks sets the IDs of the current checks. A removed check keeps its history until its column is needed.
func (s *Store) SetChecks(ids []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checks = slices.Clone(ids)
	s.placeChecks()
}

// placeChecks assigns a column to each check that has none. It uses free columns first, then new pages, and last the
// columns of removed checks.
func (s *Store) placeChecks() {
	wanted := make(map[string]bool, len(s.checks))
	for _, id := range s.checks {
		wanted[id] = true
	}

	unplaced := s.unplacedChecks()
	limit := min(len(s.checks)+spareColumns, MaxChecks)
	for i := 0; len(unplaced) > 0 && (i < len(s.pages) || (i+1)*columns <= limit); i++ {
		if i == len(s.pages) {
			if !s.openNextPage() {
				break
			}
			unplaced = s.unplacedChecks()
		}
		unplaced = s.placeInPage(i, func(name string) bool { return name == "" }, unplaced)
	}

	for i := 0; len(unplaced) > 0 && i < len(s.pages); i++ {
		unplaced = s.placeInPage(s.reusing, func(name string) bool { return !wanted[name] }, unplaced)
		if len(unplaced) > 0 { // in turn, so that the checks that were removed last tend to stay
			s.reusing = (s.reusing + 1) % len(s.pages)
		}
	}

	if len(unplaced) > 0 && len(s.pages) == MaxChecks/columns && !s.full {
		s.log.Warn("too many checks: some have no health history", "most", MaxChecks/columns*columns, "without", len(unplaced))
	}

	s.full = len(unplaced) > 0 && len(s.pages) == MaxChecks/columns

	s.totalsMu.Lock()
	for id := range s.totals {
		if !wanted[id] {
			delete(s.totals, id)
		}
	}
	s.totalsMu.Unlock()
}

// unplacedChecks returns the checks that have no column.
func (s *Store) unplacedChecks() (list []string) {
	for _, id := range s.checks {
		if _, ok := s.locations[id]; !ok {
			list = append(list, id)
		}
	}
	return list
}

// placeInPage assigns checks to the columns of page i for which free returns true, and returns the remaining checks.
func (s *Store) placeInPage(i int, free func(name string) bool, checks []string) []string {
	p := s.pages[i]
	assigned := map[int]string{}
	for col, name := range p.names {
		if len(assigned) < len(checks) && free(name) {
			assigned[col] = checks[len(assigned)]
		}
	}

	if len(assigned) == 0 {
		return checks
	}

	was := p.names
	if err := p.assignColumns(assigned); err != nil {
		s.logWriteFailure(err)
		return checks
	}

	for col, check := range assigned {
		delete(s.locations, was[col])
		s.locations[check] = location{i, col}
	}
	return checks[len(assigned):]
}

// AddSample adds a sample to the current slot. It never waits for the disk.
func (s *Store) AddSample(check string, ok bool, took time.Duration) {
	s.totalsMu.Lock()
	defer s.totalsMu.Unlock()

	a := s.totals[check]
	if a == nil {
		a = &sampleTotals{}
		s.totals[check] = a
	}

	a.sent++
	if !ok {
		a.lost++
		return
	}

	a.took += took
	a.longest = max(a.longest, took)
}

// Run records a slot every 10 seconds, and verdict changes as they arrive, until ctx ends. It calls current before each
// slot. That returns the check IDs, or nil if they are unchanged, and a function that looks up the node's verdict on a
// check, if it has one.
func (s *Store) Run(ctx context.Context, current func() (checks []string, verdict func(check string) (policy.Status, bool))) error {
	defer s.close()

	for {
		next := time.Now().Truncate(Resolution).Add(Resolution)
		timer := time.NewTimer(time.Until(next))
		for waiting := true; waiting; {
			select {
			case <-ctx.Done():
				timer.Stop()
				return nil
			case e := <-s.queue:
				s.writeVerdictChange(e)
			case <-timer.C:
				waiting = false
			}
		}

		checks, verdict := current()
		if checks != nil {
			s.SetChecks(checks)
		}
		s.Tick(next, verdict)
	}
}

// Tick records the slot that ended at end.
func (s *Store) Tick(end time.Time, verdict func(check string) (policy.Status, bool)) {
	s.totalsMu.Lock()
	sums := s.totals
	s.totals = make(map[string]*sampleTotals, len(sums))
	s.totalsMu.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()

	slot := rings[0].slot(end) - 1
	minute := floorDiv(slot, int64(rings[1].resolution/rings[0].resolution))
	var failure error
	for i, p := range s.pages {
		err := s.recordSlot(p, slot, sums, verdict)
		err = errors.Join(err, p.flush(0))
		if minute != s.lastMinute { // the previous minute is complete
			err = errors.Join(err, p.flush(1), p.flush(2))
		}
		if err != nil && failure == nil {
			failure = fmt.Errorf("page %d: %w", i, err)
		}
	}

	s.lastMinute = minute
	if len(s.unplacedChecks()) > 0 && !s.full {
		s.placeChecks() // retry after an earlier failure
	}

	if failure != nil {
		s.logWriteFailure(failure)
	} else if s.failed && len(s.unplacedChecks()) == 0 {
		s.log.Info("saving the health history again", "dir", s.dir)
		s.failed = false
	}
}

// recordSlot stores a slot's cell for each check of a page, and updates the coarser rings.
func (s *Store) recordSlot(p *page, slot int64, sums map[string]*sampleTotals, verdict func(check string) (policy.Status, bool)) error {
	for col, check := range p.names {
		if check == "" {
			continue
		}

		var c Cell
		if status, ok := verdict(check); ok {
			c.Judged, c.Unknown = true, status == policy.Unknown
			if status == policy.Down {
				c.Down = 1
			}
		}

		if a := sums[check]; a != nil {
			c.Probed = true
			c.Loss = float64(a.lost) / float64(a.sent)
			c.Max = a.longest

			if n := a.sent - a.lost; n > 0 {
				c.Latency = max(time.Microsecond, a.took/time.Duration(n)) // 0 means no success
			}
		}

		if c == (Cell{}) {
			continue
		}
		if err := p.put(0, col, slot, c); err != nil {
			return err
		}
		if err := errors.Join(p.rollUp(0, col, slot), p.rollUp(1, col, floorDiv(slot, 6))); err != nil {
			return err
		}
	}

	return nil
}

func (s *Store) close() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, p := range s.pages {
		for level := range rings {
			_ = p.flush(level) // losing history is harmless
		}
		p.file.Close()
	}

	s.pages, s.locations = nil, map[string]location{}
	s.verdicts.close()
}
