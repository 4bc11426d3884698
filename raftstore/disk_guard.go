package raftstore

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// diskGuard wraps Raft's disk, to keep disk errors from reaching Raft, which would panic. The first error poisons the
// guard permanently. The Raft goroutine that hit it ends with runtime.Goexit, as does every later one that uses
// the guard. Raft can then be shut down, which it could not be if those goroutines were parked, and the process
// survives.
//
// There is one exception. A goroutine that replicates in a pipeline would leave a second one behind, for which Shutdown
// would wait forever. It can handle an error, so it gets one.
type diskGuard struct {
	disk
	present  func() error            // returns an error if the file is no longer in its directory
	checkCut func(from uint64) error // returns an error if the log must keep the entries from an index on; may be nil

	failed chan struct{} // closed when poisoned
	once   sync.Once
	err    error // set before failed is closed

	mu      sync.Mutex
	pending map[*diskOp]struct{}
}

// diskOp is a disk operation in progress.
type diskOp struct {
	name  string
	since time.Time
}

func newDiskGuard(d disk) *diskGuard {
	return &diskGuard{disk: d, present: func() error { return nil }, failed: make(chan struct{}), pending: map[*diskOp]struct{}{}}
}

// poison marks the guard as failed. Only the first error is kept.
func (g *diskGuard) poison(err error) {
	g.once.Do(func() {
		g.err = err
		close(g.failed)
	})
}

// poisoned returns the error that poisoned the guard, or nil.
func (g *diskGuard) poisoned() error {
	select {
	case <-g.failed:
		return g.err
	default:
		return nil
	}
}

// describeHang describes the longest operation in progress if it has taken longer than limit, and otherwise returns "".
func (g *diskGuard) describeHang(limit time.Duration) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	worst, took := "", limit
	for op := range g.pending {
		if d := time.Since(op.since); d > took {
			worst = fmt.Sprintf("the disk hangs: %s has taken %v so far", op.name, d.Round(time.Second))
			took = d
		}
	}
	return worst
}

// do runs one disk operation. An error that benign accepts is returned. Any other poisons the guard and ends the
// calling goroutine; see exitOrReturn.
func (g *diskGuard) do(name string, benign func(error) bool, fn func() error) error {
	if err := g.poisoned(); err != nil {
		return exitOrReturn(err)
	}

	op := &diskOp{name, time.Now()}

	g.mu.Lock()
	g.pending[op] = struct{}{}
	g.mu.Unlock()

	err := catchPanic(fn)

	g.mu.Lock()
	delete(g.pending, op)
	g.mu.Unlock()

	if err != nil && (benign == nil || !benign(err)) {
		g.poison(fmt.Errorf("the Raft store failed in %s: %w", name, err))
	}
	if err := g.poisoned(); err != nil { // also if the guard was poisoned while this operation hung
		return exitOrReturn(err)
	}
	return err
}

// write is like do for an entry or a vote, which must not be acknowledged if it went to a deleted file.
func (g *diskGuard) write(name string, fn func() error) error {
	return g.do(name, nil, func() error {
		err := fn()
		if err := g.present(); err != nil {
			g.poison(err)
		}
		return err
	})
}

// exitOrReturn ends the calling goroutine, unless that is Raft's pipeline replication, to which it returns err.
func exitOrReturn(err error) error {
	pcs := make([]uintptr, 32)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	for {
		frame, more := frames.Next()
		if strings.HasSuffix(frame.Function, "/raft.(*Raft).pipelineReplicate") {
			return err
		}
		if !more {
			runtime.Goexit()
		}
	}
}

// catchPanic calls fn, and converts a panic into an error: bbolt's panic on a damaged page, or the fault on a mapped
// page that the disk cannot read.
func catchPanic(fn func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	return fn()
}

// FirstIndex and the methods below implement raft.LogStore and raft.StableStore.
func (g *diskGuard) FirstIndex() (n uint64, err error) {
	err = g.do("FirstIndex", nil, func() (err error) {
		n, err = g.disk.FirstIndex()
		return
	})
	return n, err
}

func (g *diskGuard) LastIndex() (n uint64, err error) {
	err = g.do("LastIndex", nil, func() (err error) {
		n, err = g.disk.LastIndex()
		return
	})
	return n, err
}

// GetLog returns raft.ErrLogNotFound for an index beyond the ends of the log, which is how Raft learns that a follower
// needs a snapshot. A gap within the log is damage, and poisons the guard.
func (g *diskGuard) GetLog(index uint64, log *raft.Log) error {
	outside := func(err error) bool {
		if !errors.Is(err, raft.ErrLogNotFound) {
			return false
		}

		var first, last uint64
		if catchPanic(func() (err error) {
			first, err = g.disk.FirstIndex()
			return
		}) != nil ||
			catchPanic(func() (err error) {
				last, err = g.disk.LastIndex()
				return
			}) != nil {
			return false
		}

		return index < first || index > last
	}
	return g.do("GetLog", outside, func() error { return g.disk.GetLog(index, log) })
}

func (g *diskGuard) StoreLog(log *raft.Log) error { return g.StoreLogs([]*raft.Log{log}) }

func (g *diskGuard) StoreLogs(logs []*raft.Log) error {
	return g.write("StoreLogs", func() error { return g.disk.StoreLogs(logs) })
}

func (g *diskGuard) DeleteRange(from, to uint64) error {
	return g.do("DeleteRange", nil, func() error {
		first, err := g.disk.FirstIndex()
		if err != nil {
			return err
		}

		if isCut := first > 0 && from > first; isCut && g.checkCut != nil { // compaction begins at the first entry
			if err := g.checkCut(from); err != nil {
				g.poison(err)
				return err
			}
		}
		return g.disk.DeleteRange(from, to)
	})
}

func (g *diskGuard) Set(key, value []byte) error {
	return g.write("Set", func() error { return g.disk.Set(key, value) })
}

func (g *diskGuard) SetUint64(key []byte, value uint64) error {
	return g.write("Set", func() error { return g.disk.SetUint64(key, value) })
}

// isKeyNotFound reports whether err means that a key was never set. It compares the text, as Raft does.
func isKeyNotFound(err error) bool { return err.Error() == "not found" }

func (g *diskGuard) Get(key []byte) (value []byte, err error) {
	err = g.do("Get", isKeyNotFound, func() (err error) {
		value, err = g.disk.Get(key)
		return
	})
	return value, err
}

func (g *diskGuard) GetUint64(key []byte) (value uint64, err error) {
	err = g.do("Get", isKeyNotFound, func() (err error) {
		value, err = g.disk.GetUint64(key)
		return
	})
	return value, err
}

// guardedSnapshots wraps Raft's snapshot store. A snapshot whose fsync failed may or may not be on disk, so that
// poisons the guard. A failure to create or write one, as on a full disk, is harmless and is returned to Raft.
type guardedSnapshots struct {
	raft.SnapshotStore
	guard   *diskGuard
	unsaved func(error) // called when a snapshot cannot be saved
}

// Create implements raft.SnapshotStore.
func (s guardedSnapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(v, index, term, c, ci, t)
	if err != nil {
		s.unsaved(err)
		return nil, err
	}
	return guardedSink{sink, s}, nil
}

// guardedSink is the raft.SnapshotSink of guardedSnapshots.
type guardedSink struct {
	raft.SnapshotSink
	store guardedSnapshots
}

// Write writes part of the raft snapshot, and records a failure for a retry.
func (s guardedSink) Write(b []byte) (int, error) {
	n, err := s.SnapshotSink.Write(b)
	if err != nil {
		s.store.unsaved(err)
	}
	return n, err
}

// Close makes the raft snapshot durable.
func (s guardedSink) Close() error {
	return s.store.guard.do("closing a raft snapshot", nil, func() error {
		err := s.SnapshotSink.Close()
		if err != nil {
			s.store.unsaved(err)
		}
		return err
	})
}
