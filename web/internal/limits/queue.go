package limits

import (
	"context"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
)

// A Queue shares an amount of memory among requests whose cost is known before they start. It admits them while their
// costs fit into its size. No caller gets more than [Queue.MaxCost], so other callers never wait behind more than that of
// a burst. Likewise, a caller's burst on one route waits behind its other routes.
type Queue struct {
	size    int64
	all     *semaphore.Weighted
	waiting atomic.Int32

	mu    sync.Mutex
	gates map[gateKey]*gate
}

// A gateKey names the requests of a caller on one route, or on all if route is empty.
type gateKey struct{ caller, route string }

// A gate limits the requests with one key that run, or wait at the next gate.
type gate struct {
	*semaphore.Weighted
	users int // requests that hold it or wait for it
}

// NewQueue returns a queue of size bytes.
func NewQueue(size int64) *Queue {
	return &Queue{size: size, all: semaphore.NewWeighted(size), gates: map[gateKey]*gate{}}
}

// MaxCost returns the most that one caller may hold. A request that costs more is counted as this much.
func (q *Queue) MaxCost() int64 { return q.size / 4 * 3 }

// Waiting returns the number of requests that wait.
func (q *Queue) Waiting() int { return int(q.waiting.Load()) }

// Enter waits until a request may run, or ctx is done. A request that need not wait runs in any case. Unless
// Enter fails, the caller must call leave once.
func (q *Queue) Enter(ctx context.Context, caller, route string, cost int64) (leave func(), err error) {
	cost = min(cost, q.MaxCost())
	routeKey := gateKey{caller, route}
	callerKey := gateKey{caller: caller}
	steps := []*semaphore.Weighted{q.useGate(routeKey), q.useGate(callerKey), q.all}

	passed := 0
	leave = func() {
		for i := passed - 1; i >= 0; i-- {
			steps[i].Release(cost)
		}
		q.dropGate(routeKey)
		q.dropGate(callerKey)
	}

	q.waiting.Add(1)
	defer q.waiting.Add(-1)

	for _, step := range steps {
		if !step.TryAcquire(cost) { // unlike Acquire, it succeeds although ctx is done
			if err := step.Acquire(ctx, cost); err != nil {
				leave()
				return nil, err
			}
		}
		passed++
	}
	return leave, nil
}

// useGate returns the gate for key, which it keeps until dropGate is called.
func (q *Queue) useGate(key gateKey) *semaphore.Weighted {
	q.mu.Lock()
	defer q.mu.Unlock()

	g := q.gates[key]
	if g == nil {
		g = &gate{Weighted: semaphore.NewWeighted(q.MaxCost())}
		q.gates[key] = g
	}

	g.users++
	return g.Weighted
}

// dropGate forgets the gate for key once no request uses it.
func (q *Queue) dropGate(key gateKey) {
	q.mu.Lock()
	defer q.mu.Unlock()

	g := q.gates[key]
	g.users--
	if g.users == 0 {
		delete(q.gates, key)
	}
}
