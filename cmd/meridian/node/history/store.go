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
	// Span is how far back the history reaches.
	Span = 90 * 24 * time.Hour
	// Finest is the history's finest resolution.
	Finest = 10 * time.Second
	// MaxPoints limits how many points Read returns for a step from Step.
	MaxPoints = 1000
)

// Store holds a node's health history on disk. It is safe for concurrent use.
type Store struct {
	dir string
	log *slog.Logger

	mu      sync.Mutex
	pages   []*page
	places  map[string]place
	checks  []string
	failed  bool // a write failure has been logged
	full    bool // there are too many checks, which has been logged
	rolled  int64
	edges   edgeLog
	queue   chan policy.VerdictEdge
	samples sync.Mutex
	sums    map[string]*sum
}

// location identifies the page and column of a check.
type place struct{ page, col int }

// sampleTotals accumulates a check's samples in the current slot.
type sum struct {
	sent, lost int
	took, most time.Duration
}

// Open returns a Store for dir, with any history already there. It never fails: unusable files are logged and moved
// aside.
func Open(dir string, log *slog.Logger) *Store {
	s := &Store{dir: dir, log: log, places: map[string]place{}, sums: map[string]*sum{}, queue: make(chan policy.VerdictEdge, maxQueue)}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		s.complain(err)
	}
	for i := range MaxChecks / columns {
		if _, err := os.Stat(s.path(i)); err != nil || !s.add() {
			break
		}
	}
	s.edges.dir = dir
	return s
}

func (s *Store) path(i int) string { return filepath.Join(s.dir, fmt.Sprintf("page-%03d", i)) }

// openNextPage opens or creates the next page, and reports whether it succeeded.
func (s *Store) add() bool {
	i := len(s.pages)
	p, err := openPage(s.path(i))
	if errors.Is(err, errDamaged) {
		aside := s.path(i) + ".damaged"
		s.log.Error("a health history page is damaged; moved it aside and started a new history for its checks", "page", s.path(i), "aside", aside, "error", err)
		if err = os.Rename(s.path(i), aside); err == nil {
			p, err = openPage(s.path(i))
		}
	}
	if err != nil {
		s.complain(err)
		return false
	}
	s.pages = append(s.pages, p)
	for col, check := range p.names {
		if check != "" {
			s.places[check] = place{i, col}
		}
	}
	return true
}

// logWriteFailure logs a disk error, once until writing succeeds again.
func (s *Store) complain(err error) {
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
	s.house()
}

// placeChecks assigns a column to each check that has none. It uses free columns first, then new pages, and last the
// columns of removed checks.
func (s *Store) house() {
	wanted := make(map[string]bool, len(s.checks))
	for _, id := range s.checks {
		wanted[id] = true
	}
	homeless := s.without()
	for i := 0; len(homeless) > 0 && (i < len(s.pages) || (i+1)*columns <= MaxChecks); i++ {
		if i == len(s.pages) {
			if !s.add() {
				break
			}
			homeless = s.without()
		}
		homeless = s.settle(i, func(name string) bool { return name == "" }, homeless)
	}
	for i := 0; len(homeless) > 0 && i < len(s.pages); i++ {
		homeless = s.settle(i, func(name string) bool { return !wanted[name] }, homeless)
	}
	if len(homeless) > 0 && len(s.pages) == MaxChecks/columns && !s.full {
		s.log.Warn("too many checks: some have no health history", "most", MaxChecks/columns*columns, "without", len(homeless))
	}
	s.full = len(homeless) > 0 && len(s.pages) == MaxChecks/columns
	s.samples.Lock()
	for id := range s.sums {
		if !wanted[id] {
			delete(s.sums, id)
		}
	}
	s.samples.Unlock()
}

// unplacedChecks returns the checks that have no column.
func (s *Store) without() (list []string) {
	for _, id := range s.checks {
		if _, ok := s.places[id]; !ok {
			list = append(list, id)
		}
	}
	return list
}

// placeInPage assigns checks to the columns of page i for which free returns true, and returns the remaining checks.
func (s *Store) settle(i int, free func(name string) bool, checks []string) []string {
	p := s.pages[i]
	of := map[int]string{}
	for col, name := range p.names {
		if len(of) < len(checks) && free(name) {
			of[col] = checks[len(of)]
		}
	}
	if len(of) == 0 {
		return checks
	}
	was := p.names
	if err := p.name(of); err != nil {
		s.complain(err)
		return checks
	}
	for col, check := range of {
		delete(s.places, was[col])
		s.places[check] = place{i, col}
	}
	return checks[len(of):]
}

// Sample adds a sample to the current slot. It never waits for the disk.
func (s *Store) Sample(check string, ok bool, took time.Duration) {
	s.samples.Lock()
	defer s.samples.Unlock()
	a := s.sums[check]
	if a == nil {
		a = &sum{}
		s.sums[check] = a
	}
	a.sent++
	if !ok {
		a.lost++
		return
	}
	a.took += took
	a.most = max(a.most, took)
}

// Run records a slot every 10 seconds, and verdict changes as they arrive, until ctx ends. It calls current before each
// slot. That returns the check IDs, or nil if they are unchanged, and a function that looks up the node's verdict on a
// check, if it has one.
func (s *Store) Run(ctx context.Context, look func() (checks []string, verdict func(check string) (policy.Status, bool))) error {
	defer s.close()
	for {
		next := time.Now().Truncate(Finest).Add(Finest)
		timer := time.NewTimer(time.Until(next))
		for waiting := true; waiting; {
			select {
			case <-ctx.Done():
				timer.Stop()
				return nil
			case e := <-s.queue:
				s.keepEdge(e)
			case <-timer.C:
				waiting = false
			}
		}
		checks, verdict := look()
		if checks != nil {
			s.SetChecks(checks)
		}
		s.Tick(next, verdict)
	}
}

// Tick records the slot that ended at end.
func (s *Store) Tick(end time.Time, verdict func(check string) (policy.Status, bool)) {
	s.samples.Lock()
	sums := s.sums
	s.sums = make(map[string]*sum, len(sums))
	s.samples.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	slot := rings[0].slot(end) - 1
	minute := floorDiv(slot, int64(rings[1].every/rings[0].every))
	var trouble error
	for i, p := range s.pages {
		err := s.keep(p, slot, sums, verdict)
		err = errors.Join(err, p.flush(0))
		if minute != s.rolled { // the previous minute is complete
			err = errors.Join(err, p.flush(1), p.flush(2))
		}
		if err != nil && trouble == nil {
			trouble = fmt.Errorf("page %d: %w", i, err)
		}
	}
	if s.rolled = minute; len(s.without()) > 0 && !s.full {
		s.house() // retry after an earlier failure
	}
	if trouble != nil {
		s.complain(trouble)
	} else if s.failed && len(s.without()) == 0 {
		s.log.Info("saving the health history again", "dir", s.dir)
		s.failed = false
	}
}

// recordSlot stores a slot's cell for each check of a page, and updates the coarser rings.
func (s *Store) keep(p *page, slot int64, sums map[string]*sum, verdict func(check string) (policy.Status, bool)) error {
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
			c.Probed, c.Loss, c.Max = true, float64(a.lost)/float64(a.sent), a.most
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
		if err := errors.Join(p.roll(0, col, slot), p.roll(1, col, floorDiv(slot, 6))); err != nil {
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
	s.pages, s.places = nil, map[string]place{}
}
