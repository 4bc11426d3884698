package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	heapEvery = 2 * time.Second
	// A burst, such as an import, allocates burstBytes or more. It is over when less than calmBytes were allocated in heapEvery.
	burstBytes = 128 << 20
	calmBytes  = 16 << 20
)

// tendHeap keeps the process near the size of its state until ctx ends. Answers leave no garbage, so Go alone
// would keep the garbage of a large change for minutes. GOGC in the environment turns this off.
func tendHeap(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	paceCollector(ctx)
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	tick := time.NewTicker(heapEvery)
	defer tick.Stop()
	var b burst
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		metrics.Read(allocated)
		if b.ended(allocated[0].Value.Uint64()) {
			debug.FreeOSMemory()
		}
	}
}

// paceCollector sets the room for garbage, now and after each collection until ctx ends.
func paceCollector(ctx context.Context) {
	if ctx.Err() != nil {
		return
	}
	live := gauge("/gc/heap/live")
	debug.SetGCPercent(garbagePercent(live))
	if os.Getenv("GOMEMLIMIT") == "" {
		const classes = "/memory/classes/"
		debug.SetMemoryLimit(memoryLimit(live, gauge(classes+"total", classes+"heap/released", classes+"heap/free", classes+"heap/objects")))
	}
	runtime.AddCleanup(new(*byte), paceCollector, ctx)
}

// gauge reads one of the runtime's sizes in bytes, less some others.
func gauge(name string, less ...string) int64 {
	samples := []metrics.Sample{{Name: name + ":bytes"}}
	for _, part := range less {
		samples = append(samples, metrics.Sample{Name: part + ":bytes"})
	}
	metrics.Read(samples)
	size := int64(samples[0].Value.Uint64())
	for _, part := range samples[1:] {
		size -= int64(part.Value.Uint64())
	}
	return size
}

const (
	// heapBudget is the heap with which the whole process stays within 1 GiB.
	heapBudget = 800 << 20
	// runtimeBudget is that heap with its gaps and bookkeeping. The program and Raft's mapped log take the rest.
	runtimeBudget = 950 << 20
	// fullHeap is the most that fits into runtimeBudget without collections following each other.
	fullHeap = 760 << 20
	// leastRoom keeps collections of a small heap rare, because each delays answers. Such a heap triples at most.
	leastRoom = 96 << 20
)

// garbagePercent is how far a heap may grow until the next collection: by half, or less where that keeps it near
// heapBudget, but at least by leastRoom. A heap far beyond the budget gains nothing by the additional collections.
func garbagePercent(live int64) int {
	fromBudget := max(heapBudget-live, live-heapBudget)
	room := max(min(fromBudget, live/2), leastRoom)
	return int(min(100*room/max(live, 1), 200))
}

// memoryLimit is what Go may take from the system. Unlike the room for garbage, it also covers the overhead: gaps in the
// heap, stacks and bookkeeping. It gives way quickly to a heap that does not fit, and always leaves room for garbage.
func memoryLimit(live, overhead int64) int64 {
	return max(runtimeBudget+3*max(0, live-fullHeap), live+overhead+leastRoom/2)
}

// burst follows how many bytes the process has allocated since it started.
type burst struct{ calm, last uint64 }

// ended takes the next reading, and says whether it is the first calm one after a burst.
func (b *burst) ended(allocated uint64) (ended bool) {
	if allocated-b.last < calmBytes {
		ended = allocated-b.calm >= burstBytes
		b.calm = allocated
	}
	b.last = allocated
	return ended
}
