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
// would keep the garbage of a large change for minutes. memory is what the process may use, or 0 if that is
// unknown. GOGC in the environment turns this off.
func tendHeap(ctx context.Context, memory int64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	paceCollector(ctx, memory)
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
func paceCollector(ctx context.Context, memory int64) {
	if ctx.Err() != nil {
		return
	}
	live := gauge("/gc/heap/live")
	debug.SetGCPercent(garbagePercent(live))
	if os.Getenv("GOMEMLIMIT") == "" && memory > 0 {
		const classes = "/memory/classes/"
		debug.SetMemoryLimit(softLimit(memory, live, gauge(classes+"total", classes+"heap/released", classes+"heap/free", classes+"heap/objects")))
	}
	runtime.AddCleanup(new(*byte), func(memory int64) { paceCollector(ctx, memory) }, memory)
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

// leastRoom keeps collections of a small heap rare, because each delays answers. Such a heap triples at most.
const leastRoom = 96 << 20

// garbagePercent is how far a heap may grow until the next collection: by half, but at least by leastRoom.
func garbagePercent(live int64) int {
	return int(min(100*max(live/2, leastRoom)/max(live, 1), 200))
}

// softLimit is what Go may take from the system, given the memory that the process may use. Unlike the room for
// garbage, it also covers the overhead: gaps in the heap, stacks and bookkeeping.
//
// The aim is half of the memory, because a restart runs two processes. The limit rises quickly for a heap that does not
// fit into that half, and always leaves room for garbage, so that collections never follow each other without pause.
func softLimit(memory, live, overhead int64) int64 {
	usable := memory - memory/16 // the program and Raft's mapped log take the rest
	half := usable / 2
	full := half * 4 / 5
	return max(min(half+3*max(0, live-full), usable), live+overhead+min(leastRoom/2, memory/16))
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
