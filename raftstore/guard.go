package raftstore

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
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
type guard struct {
	disk
	failed chan struct{} // closed when poisoned
	once   sync.Once
	err    error // set before failed is closed

	mu      sync.Mutex
	pending map[*operation]struct{}
}

// diskOp is a disk operation in progress.
type operation struct {
	name  string
	since time.Time
}

func newGuard(d disk) *guard {
	return &guard{disk: d, failed: make(chan struct{}), pending: map[*operation]struct{}{}}
}

// poison marks the guard as failed. Only the first error is kept.
func (g *guard) poison(err error) {
	g.once.Do(func() {
		g.err = err
		close(g.failed)
	})
}

// poisoned returns the error that poisoned the guard, or nil.
func (g *guard) poisoned() error {
	select {
	case <-g.failed:
		return g.err
	default:
		return nil
	}
}

// describeHang describes the longest operation in progress if it has taken longer than limit, and otherwise returns "".
func (g *guard) hanging(limit time.Duration) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	worst, took := "", limit
	for op := range g.pending {
		if d := time.Since(op.since); d > took {
			worst, took = fmt.Sprintf("the disk hangs: %s has taken %v so far", op.name, d.Round(time.Second)), d
		}
	}
	return worst
}

// do runs one disk operation. An error that benign accepts is returned. Any other poisons the guard and ends the
// calling goroutine; see exitOrReturn.
func (g *guard) do(name string, benign func(error) bool, fn func() error) error {
	if err := g.poisoned(); err != nil {
		return leave(err)
	}
	op := &operation{name, time.Now()}
	g.mu.Lock()
	g.pending[op] = struct{}{}
	g.mu.Unlock()
	err := survive(fn)
	g.mu.Lock()
	delete(g.pending, op)
	g.mu.Unlock()
	if err != nil && (benign == nil || !benign(err)) {
		g.poison(fmt.Errorf("the Raft store failed in %s: %w", name, err))
	}
	if err := g.poisoned(); err != nil { // also if the guard was poisoned while this operation hung
		return leave(err)
	}
	return err
}

// exitOrReturn ends the calling goroutine, unless that is Raft's pipeline replication, to which it returns err.
func leave(err error) error {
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
func survive(fn func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	return fn()
}

// FirstIndex and the methods below implement raft.LogStore and raft.StableStore.
func (g *guard) FirstIndex() (n uint64, err error) {
	err = g.do("FirstIndex", nil, func() (err error) { n, err = g.disk.FirstIndex(); return })
	return n, err
}

func (g *guard) LastIndex() (n uint64, err error) {
	err = g.do("LastIndex", nil, func() (err error) { n, err = g.disk.LastIndex(); return })
	return n, err
}

// GetLog returns raft.ErrLogNotFound for an index beyond the ends of the log, which is how Raft learns that a follower
// needs a snapshot. A gap within the log is damage, and poisons the guard.
func (g *guard) GetLog(index uint64, log *raft.Log) error {
	outside := func(err error) bool {
		if !errors.Is(err, raft.ErrLogNotFound) {
			return false
		}
		var first, last uint64
		if survive(func() (err error) { first, err = g.disk.FirstIndex(); return }) != nil ||
			survive(func() (err error) { last, err = g.disk.LastIndex(); return }) != nil {
			return false
		}
		return index < first || index > last
	}
	return g.do("GetLog", outside, func() error { return g.disk.GetLog(index, log) })
}

func (g *guard) StoreLog(log *raft.Log) error { return g.StoreLogs([]*raft.Log{log}) }

func (g *guard) StoreLogs(logs []*raft.Log) error {
	return g.do("StoreLogs", nil, func() error { return g.disk.StoreLogs(logs) })
}

func (g *guard) DeleteRange(from, to uint64) error {
	return g.do("DeleteRange", nil, func() error { return g.disk.DeleteRange(from, to) })
}

func (g *guard) Set(key, value []byte) error {
	return g.do("Set", nil, func() error { return g.disk.Set(key, value) })
}

func (g *guard) SetUint64(key []byte, value uint64) error {
	return g.do("Set", nil, func() error { return g.disk.SetUint64(key, value) })
}

// isKeyNotFound reports whether err means that a key was never set. It compares the text, as Raft does.
func absent(err error) bool { return err.Error() == "not found" }

func (g *guard) Get(key []byte) (value []byte, err error) {
	err = g.do("Get", absent, func() (err error) { value, err = g.disk.Get(key); return })
	return value, err
}

func (g *guard) GetUint64(key []byte) (value uint64, err error) {
	err = g.do("Get", absent, func() (err error) { value, err = g.disk.GetUint64(key); return })
	return value, err
}

// guardedSnapshots wraps Raft's snapshot store. A snapshot whose fsync failed may or may not be on disk, so that
// poisons the guard. A failure to create or write one, as on a full disk, is harmless and is returned to Raft.
type snapshots struct {
	raft.SnapshotStore
	guard   *guard
	unsaved *atomic.Bool // set when a snapshot cannot be saved
}

// Create implements raft.SnapshotStore.
func (s snapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, ci uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(v, index, term, c, ci, t)
	if err != nil {
		s.unsaved.Store(true)
		return nil, err
	}
	return guardedSink{sink, s}, nil
}

// guardedSink is the raft.SnapshotSink of guardedSnapshots.
type guardedSink struct {
	raft.SnapshotSink
	of snapshots
}

// Write writes part of the raft snapshot, and records a failure for a retry.
func (s guardedSink) Write(b []byte) (int, error) {
	n, err := s.SnapshotSink.Write(b)
	if err != nil {
		s.of.unsaved.Store(true)
	}
	return n, err
}

// Close makes the raft snapshot durable.
func (s guardedSink) Close() error {
	return s.of.guard.do("closing a raft snapshot", nil, func() error {
		err := s.SnapshotSink.Close()
		if err != nil {
			s.of.unsaved.Store(true)
		}
		return err
	})
}
