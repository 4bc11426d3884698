// Package budget shares a node's memory among concurrent jobs, such as API requests or zone transfers, whose size is
// not known until they have been read.
//
// A job estimates what it is about to allocate and adds that to its Lease. Jobs share a sixteenth of the node's memory.
// One job at a time, in order of arrival, may go beyond that share, so jobs can neither deadlock nor starve.
// No job may take more than half of the memory that the heap leaves free.
//
// Unlike the rest of policy, this package depends on the running process. change.Apply must never use it.
// Start reading at [Lease.Grow].
package budget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
)

const (
	// Small is the size up to which a job is never delayed or refused.
	Small = 256 << 10
	// defaultMemory is assumed where the system does not report its memory.
	defaultMemory = 4 << 30
)

// ErrBusy means that a lease can grow only after Wait.
var ErrBusy = errors.New("this job must wait for other large jobs to finish, because they are using the memory that this node sets aside for large jobs")

// LimitError means that a job is too large for this node, even if it runs alone.
type LimitError struct{ Limit, Memory int64 }

func (e *LimitError) Error() string {
	return fmt.Sprintf("over the limit of %d MiB of memory, which is what this node can spare of its %d MiB", e.Limit>>20, e.Memory>>20)
}

// Pool is the budget of one kind of job.
type Pool struct {
	memory  int64
	heap    func(collect bool) int64
	shared  atomic.Int64
	turn    chan struct{} // full while a lease may exceed the shared budget
	waiting atomic.Int32
}

// New returns a pool for a process that may use memory bytes in total. Zero means unknown.
func New(memory int64) *Pool {
	return &Pool{memory: cmp.Or(memory, defaultMemory), heap: liveHeap, turn: make(chan struct{}, 1)}
}

// liveHeap returns the size of the live heap after the last garbage collection. If collect is set, it runs a collection
// first.
func liveHeap(collect bool) int64 {
	if collect {
		runtime.GC()
	}
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// jobLimit returns the most memory that one job may take. Even a full node accepts moderate jobs, so that it can be
// repaired.
func (p *Pool) jobLimit(collect bool) int64 { return max((p.memory-p.heap(collect))/2, p.memory/64) }

// Lease is one job's part of a pool. It is not safe for concurrent use.
type Lease struct {
	pool      *Pool
	size      int64
	shared    int64 // the part of size that is counted in pool.shared
	limit     int64 // 0 until measured
	collected bool
	hasTurn   bool
}

// Lease starts a job. The caller must call Release.
func (p *Pool) Lease() *Lease { return &Lease{pool: p} }

// Grow adds n bytes without waiting. If it returns ErrBusy or a *LimitError, it has added nothing.
func (l *Lease) Grow(n int64) error {
	p, size := l.pool, l.size+n
	if size > Small && size > l.limit {
		if l.limit == 0 {
			l.limit = p.jobLimit(false)
		}
		if size > l.limit && n <= p.memory/2 && !l.collected { // the last collection may have seen a job that has ended
			l.limit, l.collected = max(l.limit, p.jobLimit(true)), true
		}
		if size > l.limit {
			return &LimitError{l.limit, p.memory}
		}
	}

	return l.Share(n)
}

// Share is like Grow, but has no limit. It is for jobs whose size depends on the state and not on their input.
func (l *Lease) Share(n int64) error {
	p, size := l.pool, l.size+n
	if size > Small && !l.hasTurn {
		more := size - l.shared
		if p.shared.Add(more) <= p.memory/16 {
			l.shared = size
		} else {
			p.shared.Add(-more)
			select {
			case p.turn <- struct{}{}:
				l.takeTurn()
			default:
				return ErrBusy
			}
		}
	}

	l.size = size
	return nil
}

// Wait returns when it is the lease's turn. From then until Release, the lease never gets ErrBusy.
func (l *Lease) Wait(ctx context.Context) error {
	if l.hasTurn {
		return nil
	}

	l.pool.waiting.Add(1)
	defer l.pool.waiting.Add(-1)

	select {
	case l.pool.turn <- struct{}{}:
		l.takeTurn()
		l.limit, l.collected = 0, false // earlier jobs may have added to the state
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// takeTurn records that the lease may exceed the shared budget, and returns its part of that budget.
func (l *Lease) takeTurn() {
	l.pool.shared.Add(-l.shared)
	l.shared, l.hasTurn = 0, true
}

// Size returns the bytes that the lease holds.
func (l *Lease) Size() int64 { return l.size }

// Blocking reports whether other jobs are waiting for this one.
func (l *Lease) Blocking() bool { return l.hasTurn && l.pool.waiting.Load() > 0 }

// Reset empties the lease for another attempt, but keeps its turn.
func (l *Lease) Reset() {
	l.pool.shared.Add(-l.shared)
	*l = Lease{pool: l.pool, hasTurn: l.hasTurn}
}

// Release empties the lease and gives up its turn.
func (l *Lease) Release() {
	l.Reset()
	if l.hasTurn {
		l.hasTurn = false
		<-l.pool.turn
	}
}
