package journal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy"
)

// cost measures a log: its size, and the time that its entries took to apply, which a start spends again.
type cost struct {
	bytes int64
	work  time.Duration
}

const (
	minLogBytes = 1 << 20
	maxLogBytes = 64 << 20

	minLogWork = 250 * time.Millisecond

	// For each byte of the base. Audit entries are stored as they are, and so are cheaper to write than the rest.
	workPerByte      = 48 * time.Nanosecond
	workPerAuditByte = 12 * time.Nanosecond
)

// logLimit returns the cost at which a new generation starts, given the state in the base and its size. The limit grows
// with that, so that a large state is rewritten seldom, and a start stays in proportion to the state.
func logLimit(s *policy.State, size int64) cost {
	var audit int64
	if s.AuditHead != nil {
		audit = int64(s.AuditHead.Size)
	}

	return cost{
		bytes: min(max(size/2, minLogBytes), maxLogBytes),
		work:  max(minLogWork, time.Duration(size-audit)*workPerByte+time.Duration(audit)*workPerAuditByte),
	}
}

// logFile is a log that is open for appending.
type logFile struct {
	*os.File
	used, limit cost
}

// append writes entries to the log and syncs it.
func (l *logFile) append(entries []entry) error {
	var b []byte
	for _, e := range entries {
		b = appendEntry(b, e)
		l.used.work += e.took
	}

	l.used.bytes += int64(len(b))
	if _, err := l.Write(b); err != nil {
		return err
	}
	return errors.Join(l.Sync(), l.checkPresent())
}

// checkPresent returns an error if the log has been deleted or replaced, after which writes to it still succeed.
func (l *logFile) checkPresent() error {
	open, err := l.Stat()
	if err != nil {
		return err
	}

	if found, err := os.Stat(l.Name()); errors.Is(err, os.ErrNotExist) || (err == nil && !os.SameFile(open, found)) {
		return fmt.Errorf("%s was deleted or replaced", l.Name())
	}
	return nil
}

// full reports whether a new generation is due.
func (l *logFile) full() bool { return l.used.bytes > l.limit.bytes || l.used.work > l.limit.work }

// closeLog closes the current log, if there is one.
func (j *Journal) closeLog() {
	if j.file != nil {
		j.file.Close()
		j.file = nil
	}
}

// startGeneration writes s as a new base, opens its log, and deletes old generations. The log starts with an empty
// entry, so that a log that has lost its contents can be distinguished from a new one.
//
// If a log is open, it must end at s. It takes the changes that arrive meanwhile, so that they need not wait for a large
// base, and they then move to the new log.
func (j *Journal) startGeneration(s *policy.State) error {
	var oldEnd int64
	if j.file != nil {
		oldEnd = j.file.used.bytes
	}

	log := new(logFile)
	err := atomicfile.Write(j.path("base", s.Index), atomicfile.Options{}, func(base *os.File) error {
		later, err := j.appendDuring(func() (err error) {
			log.limit, err = j.writeBase(base, s)
			return err
		})
		if err != nil {
			return err
		}

		// The log must be on disk before the base gets its name.
		if log.File, err = os.OpenFile(j.path("log", s.Index), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600); err != nil {
			return err
		}
		return log.append(append([]entry{{index: s.Index}}, later...))
	})
	if err == nil {
		err = atomicfile.SyncDir(j.dir)
	}
	if err == nil && j.file != nil {
		err = j.file.Truncate(oldEnd) // the later changes have moved to the new log
	}

	j.closeLog()
	if err != nil {
		log.Close()
		return err
	}

	j.file = log
	return j.prune(keepGenerations)
}

// writeBase writes s to a file and syncs it. It returns the limit of the log that follows.
func (j *Journal) writeBase(base *os.File, s *policy.State) (cost, error) {
	if err := errors.Join(j.encode(base, s), base.Sync()); err != nil {
		return cost{}, err
	}

	size, err := base.Seek(0, io.SeekCurrent)
	return logLimit(s, size), err
}

// appendDuring calls task, and meanwhile writes queued changes to the open log, if there is one. It returns those.
func (j *Journal) appendDuring(task func() error) (appended []entry, err error) {
	if j.file == nil {
		return nil, task()
	}

	done := make(chan error, 1)
	go func() { done <- task() }()
	defer j.wakeWriter() // a signal may have been for other work

	for {
		select {
		case err := <-done:
			return appended, err
		case <-j.wake:
		}

		queue, state := j.takeUnbroken()
		if len(queue) == 0 {
			continue
		}
		if err := j.file.append(queue); err != nil {
			return nil, errors.Join(err, <-done)
		}

		appended = append(appended, queue...)
		j.recordDurable(state)
	}
}

// prune deletes all but the newest keep generations, and what a crash has left of unfinished ones.
func (j *Journal) prune(keep int) error {
	bases, err := j.generations()
	if err != nil {
		return err
	}
	bases = bases[:min(len(bases), keep)]

	files, err := os.ReadDir(j.dir)
	if err != nil {
		return err
	}

	for _, f := range files {
		var index uint64
		kind, number, _ := strings.Cut(f.Name(), "-")
		if _, err := fmt.Sscanf(number, "%016x", &index); err != nil || (kind != "base" && kind != "log") {
			continue
		}

		if len(bases) == 0 || index < bases[len(bases)-1] || strings.HasSuffix(number, ".new") {
			if err := removeIfExists(filepath.Join(j.dir, f.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}
