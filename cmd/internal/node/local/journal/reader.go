package journal

import (
	"errors"
	"fmt"
	"os"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// HighestIndex returns the index of the last change that the journal held when it was opened. If it is higher than the index
// of the state from Open, changes were lost to damage.
func (j *Journal) HighestIndex() uint64 { return j.highestIndex }

// LogLost reports whether the newest log was missing or empty when the journal was opened. The journal may then have
// held changes beyond [Journal.HighestIndex].
func (j *Journal) LogLost() bool { return j.logLost }

// read returns the newest state that can be recovered, or nil, and records how much was lost.
func (j *Journal) read() (*policy.State, error) {
	bases, err := j.generations()
	if err != nil {
		return nil, err
	}

	var newest uint64
	if len(bases) > 0 {
		newest = bases[0]
	}
	if j.highestIndex, err = j.highestOrphanedIndex(newest); err != nil {
		return nil, err
	}

	j.highestIndex = max(j.highestIndex, newest)
	for i, base := range bases {
		s, err := j.readBase(base)
		if err != nil {
			j.log.Error("a journal base file cannot be read; using the previous one", "file", j.path("base", base), "error", err)
			j.highestIndex = max(j.highestIndex, j.highestLoggedIndex(base))
			continue
		}

		for k := i; k >= 0; k-- { // replay its log, then later logs while there is no gap
			if s.Index < bases[k] {
				break
			}
			if s, err = j.readLog(s, bases[k]); err != nil {
				j.log.Warn("the journal ends early", "file", j.path("log", bases[k]), "index", s.Index, "error", err)
			}
		}

		j.highestIndex = max(j.highestIndex, s.Index)
		if s.Index == newest {
			info, err := os.Stat(j.path("log", newest))
			j.logLost = errors.Is(err, os.ErrNotExist) || (err == nil && info.Size() == 0)
		}
		return s, nil
	}

	return nil, nil
}

// highestOrphanedIndex returns the last index in logs that are newer than the newest base and so have lost their own,
// or 0 if there are none.
func (j *Journal) highestOrphanedIndex(newest uint64) (reached uint64, _ error) {
	names, err := os.ReadDir(j.dir)
	if err != nil {
		return 0, fmt.Errorf("journal: %w", err)
	}

	for _, n := range names {
		var base uint64
		if _, err := fmt.Sscanf(n.Name(), "log-%016x", &base); err != nil || base <= newest {
			continue
		}
		if last := j.highestLoggedIndex(base); last > base { // otherwise a crash preceded the base's rename, and nothing is lost
			reached = max(reached, last)
		}
	}
	return reached, nil
}

// highestLoggedIndex returns the highest intact index in a generation's log, even after a damaged entry.
func (j *Journal) highestLoggedIndex(base uint64) uint64 {
	b, err := os.ReadFile(j.path("log", base))
	if err != nil {
		return 0
	}
	return highestIntactIndex(b)
}

// readBase reads the full state that was saved at index, and logs its progress.
func (j *Journal) readBase(index uint64) (*policy.State, error) {
	f, err := os.Open(j.path("base", index))
	if err != nil {
		return nil, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return change.ReadOwnState(&countingReader{Reader: f, note: func(done int64) { j.noteProgress(f.Name(), done, info.Size()) }})
}

// readState reads a file that holds a full state.
func readState(path string) (*policy.State, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return change.ReadOwnState(f)
}

// readLog applies a log's changes to s. At a bad entry, such as one torn by a crash, it returns the state so far with
// the error.
func (j *Journal) readLog(s *policy.State, base uint64) (*policy.State, error) {
	file := j.path("log", base)
	b, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return s, err
	}

	var validated change.ValidationCache
	size := int64(len(b))
	for len(b) > 0 {
		j.noteProgress(file, size-int64(len(b)), size)

		e, rest, err := parseEntry(b)
		if err != nil {
			j.highestIndex = max(j.highestIndex, highestIntactIndex(b), s.Index+1) // there was at least one more
			return s, err
		}

		b = rest
		next, err := e.apply(&validated, s)
		if err != nil {
			return s, err
		}
		s = next
	}

	return s, nil
}

// apply returns the state that e leads to from s, or s if that includes e. It returns a panic as an error, because
// another version may have written the entry, and the node must start all the same.
func (e entry) apply(validated *change.ValidationCache, s *policy.State) (next *policy.State, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("applying entry %d panicked, which is a bug: %v", e.index, r)
		}
	}()

	if e.index <= s.Index {
		return s, nil
	}

	c, err := change.Decode(e.data)
	if err != nil {
		return nil, err
	}

	next, _, err = validated.Apply(s, e.index, c)
	return next, err
}
