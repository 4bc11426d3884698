package journal

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// fallbackPath returns the name of the file that holds the state given to KeepFallback.
func fallbackPath(dir string) string { return filepath.Join(dir, "fallback") }

// KeepFallback stores s apart from the generations, so that Search finds it however many follow. nil deletes it. It does
// not wait for the disk.
func (j *Journal) KeepFallback(s *policy.State) {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.fallbackKnown && j.fallback == s {
		return
	}

	j.fallback = s
	j.fallbackKnown = true
	j.fallbackSaved = false
	j.wakeWriter()
}

// Fallback returns the state that KeepFallback has stored, or nil if there is none that can be read.
func (j *Journal) Fallback() *policy.State {
	s, err := readState(fallbackPath(j.dir))
	if err != nil {
		return nil
	}
	return s
}

// flushFallback carries out the last call of KeepFallback, unless that has been done.
func (j *Journal) flushFallback() (err error) {
	j.mu.Lock()
	s := j.fallback
	due := j.fallbackKnown && !j.fallbackSaved
	j.mu.Unlock()

	switch {
	case !due:
		return nil
	case s == nil:
		err = removeIfExists(fallbackPath(j.dir))
	default:
		err = writeFallback(j.dir, s)
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.fallbackSaved = err == nil && j.fallback == s
	return err
}

// writeFallback writes s as the fallback of the journal in dir.
func writeFallback(dir string, s *policy.State) error {
	err := atomicfile.Write(fallbackPath(dir), atomicfile.Options{}, func(f *os.File) error {
		return errors.Join(change.WriteState(f, s), f.Sync())
	})
	return errors.Join(err, atomicfile.SyncDir(dir))
}

// CopyFallback copies the fallback of the journal in the directory from, if it has a readable one, to the journal in to.
func CopyFallback(from, to string) error {
	if s, err := readState(fallbackPath(from)); err == nil {
		return writeFallback(to, s)
	}
	return nil
}

// Search narrows down the change that made the state unusable. Given a usable state, or nil, and a later one that is
// not, it returns the closest such pair that it finds on disk. It skips files that it cannot read, and may be called
// while the journal runs.
func (j *Journal) Search(good, bad *policy.State, usable func(*policy.State) bool) (lastGood, firstBad *policy.State) {
	// precedesFault narrows the pair by s, and reports whether the change comes after s.
	precedesFault := func(s *policy.State) bool {
		switch {
		case !s.Position().Before(bad.Position()):
			return false
		case good != nil && !good.Position().Before(s.Position()):
			return true
		case usable(s):
			good = s
			return true
		}
		bad = s
		return false
	}

	if s := j.Fallback(); s != nil {
		precedesFault(s)
	}

	bases, _ := j.generations()
	for _, base := range bases {
		if s, err := readState(j.path("base", base)); err == nil && precedesFault(s) {
			bisect(s, j.intactEntries(base), precedesFault)
			break
		}
	}
	return good, bad
}

// intactEntries returns the entries of a generation's log, up to the first damaged one.
func (j *Journal) intactEntries(base uint64) (list []entry) {
	b, _ := os.ReadFile(j.path("log", base))
	for {
		e, rest, err := parseEntry(b)
		if err != nil {
			return list
		}
		list = append(list, e)
		b = rest
	}
}

// bisect calls accept for the states of a binary search among those that entries lead to from s. It goes on with later
// states if accept returns true. In all, it applies no more entries than there are, plus one for each call.
func bisect(s *policy.State, entries []entry, accept func(*policy.State) bool) {
	var validated change.ValidationCache
	for len(entries) > 0 {
		middle := len(entries) / 2
		next := s
		var err error
		for i := 0; i <= middle && err == nil; i++ {
			next, err = entries[i].apply(&validated, next)
		}

		if err == nil && accept(next) {
			s = next
			entries = entries[middle+1:]
		} else {
			entries = entries[:middle]
		}
	}
}
