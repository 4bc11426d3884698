package serve

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	heapCheckInterval = 2 * time.Second
	// A burst, such as an import, allocates burstBytes or more. It ends when less than calmBytes are allocated in one
	// heapCheckInterval.
	burstBytes = 128 << 20
	calmBytes  = 16 << 20
)

// manageHeap keeps the process's memory close to the size of its state until ctx is done. Queries allocate nothing, so
// the runtime alone would keep the garbage of a large change for minutes. memory is the number of bytes that the
// process may use, or 0 if unknown. Setting GOGC in the environment disables manageHeap.
func manageHeap(ctx context.Context, memory int64) {
	if os.Getenv("GOGC") != "" {
		return
	}

	paceCollector(ctx, memory)
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	tick := time.NewTicker(heapCheckInterval)
	defer tick.Stop()

	var b burstDetector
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

// paceCollector sets the GC percentage and the soft memory limit, now and after each collection until ctx is done.
func paceCollector(ctx context.Context, memory int64) {
	if ctx.Err() != nil {
		return
	}

	live := readRuntimeBytes("/gc/heap/live")
	debug.SetGCPercent(gcPercent(live))
	if os.Getenv("GOMEMLIMIT") == "" && memory > 0 {
		const classes = "/memory/classes/"
		debug.SetMemoryLimit(softLimit(memory, live, readRuntimeBytes(classes+"total", classes+"heap/released", classes+"heap/free", classes+"heap/objects")))
	}
	runtime.AddCleanup(new(*byte), func(memory int64) { paceCollector(ctx, memory) }, memory)
}

// readRuntimeBytes returns the runtime metric name minus the metrics in less, in bytes.
func readRuntimeBytes(name string, less ...string) int64 {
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

// minHeapGrowth keeps collections of a small heap rare, because each one delays answers. Such a heap still triples at
// most.
const minHeapGrowth = 96 << 20

// gcPercent returns how far a heap of live bytes may grow until the next collection: by half, but at least by
// minHeapGrowth, and by 200% at most.
func gcPercent(live int64) int {
	return int(min(100*max(live/2, minHeapGrowth)/max(live, 1), 200))
}

// softLimit returns the runtime's soft memory limit, given the memory that the process may use. Unlike the GC
// percentage, the limit also covers the overhead: heap fragmentation, stacks and bookkeeping.
//
// The target is half of the memory, because a graceful restart runs two processes. The limit rises quickly for a heap
// that does not fit into that half, and leaves a quarter of the heap's size for garbage while it can, so that
// collections do not run back to back during a burst of requests.
func softLimit(memory, live, overhead int64) int64 {
	usable := memory - memory/16 // the program and Raft's mapped log take the rest
	half := usable / 2
	full := half * 4 / 5
	wanted := max(half+3*max(0, live-full), live+overhead+live/4)
	return max(min(wanted, usable), live+overhead+min(minHeapGrowth/2, memory/16))
}

// burstDetector detects the end of an allocation burst. Its fields hold the total of allocated bytes at the last calm
// reading and at the last reading.
type burstDetector struct{ calm, last uint64 }

// ended records the total of allocated bytes, and reports whether this is the first calm reading after a burst.
func (b *burstDetector) ended(allocated uint64) (ended bool) {
	if allocated-b.last < calmBytes {
		ended = allocated-b.calm >= burstBytes
		b.calm = allocated
	}
	b.last = allocated
	return ended
}
