// Package journal keeps a node's own record of the committed state, separate from Raft's directory. A node reads it
// before Raft opens, and so can answer as before without a leader or peers. Raft alone cannot do that: it applies
// nothing after its snapshot until it reaches a quorum.
//
// Each generation of the journal has two files: base-N, the state at index N as written by change.WriteState, and
// log-N, the changes after it. Three generations are kept, and reading starts at the newest one with an intact base.
// While the newest state cannot be compiled, the file fallback holds the last one that can.
//
// The package knows nothing of Raft itself. Start reading at [Open] and [Journal.Run].
package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	keepGenerations = 3
	maxQueueBytes   = 64 << 20 // a longer queue is dropped in favour of a new generation
	retryAfter      = time.Second
)

// Journal persists committed changes in the background. Only Run writes to the disk, so callers of Append never wait
// for it.
type Journal struct {
	dir string
	log *slog.Logger

	mu        sync.Mutex
	queue     []entry
	queued    int           // bytes in queue
	state     *policy.State // newest committed
	rebase    bool          // the queue has a gap: write a new base
	discard   bool          // the files are wrong and must be deleted
	wake      chan struct{}
	durable   policy.Position
	durableAt time.Time // when durable was written
	err       error
	advanced  chan struct{} // closed when durable or err changes

	fallback      *policy.State // see KeepFallback
	fallbackKnown bool          // KeepFallback has been called; until then, the file of an earlier process stays
	fallbackSaved bool          // the disk matches fallback

	highestIndex uint64 // the highest index found at Open, even in damaged files
	logLost      bool   // the newest log was lost, with an unknown number of changes

	progressAt time.Time // when Open began, or last logged its progress

	file   *logFile                             // nil if none is open
	encode func(io.Writer, *policy.State) error // change.WriteState, except in tests
}

// Open reads the journal in dir, creating the directory if needed. The state is nil if none is stored or readable; see
// [Journal.HighestIndex].
func Open(dir string, log *slog.Logger) (*Journal, *policy.State, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, fmt.Errorf("journal: %w", err)
	}

	j := &Journal{
		dir: dir, log: log, wake: make(chan struct{}, 1), advanced: make(chan struct{}), rebase: true,
		progressAt: time.Now(), encode: change.WriteState,
	}
	s, err := j.read()
	if err != nil {
		return nil, nil, err
	}
	if s != nil {
		j.state = s
		j.durable, j.durableAt = s.Position(), time.Now()
	}
	return j, s, nil
}

// Write creates a journal in dir that holds s.
func Write(dir string, s *policy.State, log *slog.Logger) error {
	j, _, err := Open(dir, log)
	if err != nil {
		return err
	}
	if err := j.startGeneration(s); err != nil {
		return err
	}
	return j.file.Close()
}

// generations returns the indexes of the base files, newest first.
func (j *Journal) generations() ([]uint64, error) {
	names, err := os.ReadDir(j.dir)
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}

	var list []uint64
	for _, n := range names {
		var index uint64
		if _, err := fmt.Sscanf(n.Name(), "base-%016x", &index); err == nil && !strings.HasSuffix(n.Name(), ".new") {
			list = append(list, index)
		}
	}

	slices.Sort(list)
	slices.Reverse(list)
	return list, nil
}

// path returns the name of the journal file of the given kind at a log index.
func (j *Journal) path(kind string, index uint64) string {
	return filepath.Join(j.dir, fmt.Sprintf("%s-%016x", kind, index))
}

// Append queues a committed change, given with the state after it and the time that it took to apply. It does not
// wait for the disk.
func (j *Journal) Append(index uint64, data []byte, s *policy.State, took time.Duration) {
	j.mu.Lock()
	if j.state == nil || j.state.Epoch < s.Epoch || (j.state.Epoch == s.Epoch && j.state.Index < index) {
		j.state = s
		j.queue = append(j.queue, entry{index, data, took})
		j.queued += len(data)
		if j.queued > maxQueueBytes {
			j.queue = nil
			j.queued = 0
			j.rebase = true
		}
	}
	j.mu.Unlock()
	j.wakeWriter()
}

// Replace queues a state that did not result from single changes, such as a raft snapshot. It ignores a state that is
// not newer than the journal's.
func (j *Journal) Replace(s *policy.State) {
	j.mu.Lock()
	if j.state == nil || j.state.Position().Before(s.Position()) {
		j.state = s
		j.queue = nil
		j.queued = 0
		j.rebase = true
	}
	j.mu.Unlock()
	j.wakeWriter()
}

// Discard discards the whole journal, because its contents are wrong. The next Append or Replace starts a new one.
func (j *Journal) Discard() {
	j.KeepFallback(nil)

	j.mu.Lock()
	j.state = nil
	j.queue = nil
	j.queued = 0
	j.rebase = true
	j.discard = true
	j.mu.Unlock()
	j.wakeWriter()
}

// Rewrite has the whole state written again, because the files may have been deleted. It does not wait for the disk.
func (j *Journal) Rewrite() {
	j.mu.Lock()
	j.rebase = true
	j.mu.Unlock()
	j.wakeWriter()
}

// wakeWriter tells Run that there is work, without blocking.
func (j *Journal) wakeWriter() {
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// Run writes queued changes until ctx ends, and then flushes the queue.
func (j *Journal) Run(ctx context.Context) error {
	defer j.closeLog()

	for {
		var retry <-chan time.Time
		if err := errors.Join(j.flushFallback(), j.flush()); err != nil {
			j.log.Error("the journal cannot be written; DNS is still served, but a restart without peers would serve older data", "error", err)
			retry = time.After(retryAfter)
		}

		select {
		case <-ctx.Done():
			return errors.Join(j.flushFallback(), j.flush())
		case <-j.wake:
		case <-retry:
		}
	}
}

// flush writes and syncs the queue. After any error, the next flush starts a new generation.
func (j *Journal) flush() error {
	j.mu.Lock()
	queue := j.queue
	state := j.state
	rebase := j.rebase
	forget := j.discard
	j.queue = nil
	j.queued = 0
	j.discard = false

	if !forget && (state == nil || (!rebase && len(queue) == 0)) {
		j.mu.Unlock()
		return nil
	}
	j.rebase = false
	j.mu.Unlock()

	if rebase {
		j.closeLog()
		if err := os.MkdirAll(j.dir, 0o700); err != nil { // it may have been deleted
			return j.recordFailure(err, forget)
		}
	}
	if forget {
		if err := errors.Join(j.prune(0), atomicfile.SyncDir(j.dir)); err != nil { // a power cut must not bring it back
			return j.recordFailure(err, true)
		}
	}

	var err error
	if j.file != nil {
		err = j.file.append(queue)
	} else if state != nil {
		err = j.startGeneration(state)
	}
	if err != nil {
		return j.recordFailure(err, forget)
	}

	j.recordDurable(state)
	if j.file != nil && j.file.full() {
		if err := j.startGeneration(state); err != nil {
			return j.recordFailure(err, false)
		}
	}
	return nil
}

// takeUnbroken empties the queue, and returns it with the state after it. It leaves a queue that has a gap.
func (j *Journal) takeUnbroken() ([]entry, *policy.State) {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.rebase {
		return nil, nil
	}

	queue := j.queue
	j.queue = nil
	j.queued = 0
	return queue, j.state
}

// recordDurable records that the disk holds s, which is nil for an empty journal.
func (j *Journal) recordDurable(s *policy.State) {
	j.mu.Lock()
	defer j.mu.Unlock()

	j.durable, j.durableAt = policy.Position{}, time.Now()
	if s != nil {
		j.durable = s.Position()
	}
	j.announce(nil)
}

// recordFailure makes the next flush start a new generation, after deleting the files if discard is set. It returns err.
func (j *Journal) recordFailure(err error, discard bool) error {
	j.mu.Lock()
	defer j.mu.Unlock()

	j.rebase = true
	j.discard = j.discard || discard
	j.announce(err)
	return err
}

// announce passes the result of a write to the callers of Wait. The caller must hold j.mu.
func (j *Journal) announce(err error) {
	j.err = err
	close(j.advanced)
	j.advanced = make(chan struct{})
}

func removeIfExists(name string) error {
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// Durable returns the newest position on disk, when it was written, and the error of the last write.
func (j *Journal) Durable() (policy.Position, time.Time, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.durable, j.durableAt, j.err
}

// Wait blocks until the change at index is on disk, and returns the time of the last successful write.
func (j *Journal) Wait(ctx context.Context, index uint64) (time.Time, error) {
	for {
		j.mu.Lock()
		durable := j.durable
		at := j.durableAt
		err := j.err
		advanced := j.advanced
		j.mu.Unlock()
		if durable.Index >= index {
			return at, nil
		}

		select {
		case <-ctx.Done():
			return time.Time{}, errors.Join(err, ctx.Err())
		case <-advanced:
		}
	}
}
