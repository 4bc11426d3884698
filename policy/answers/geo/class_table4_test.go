package geo

import (
	"runtime"
	"testing"

	"pgregory.net/rapid"
)

// A classTable4 gives the same results as the runs that it was built from, even where they are dense.
func TestClassTable4MatchesRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var runs runs4[uint16]
		runs.append(0, 0)
		at := uint64(0)
		for range rapid.IntRange(0, 300).Draw(t, "runs") {
			step := rapid.SampledFrom([]uint64{1, 1, 2, 16, 255, 256, 1 << 12, 1 << 16, 3 << 20, 1 << 27}).Draw(t, "step")
			at += step
			if at >= 1<<32 {
				break
			}
			runs.append(uint32(at), rapid.SampledFrom([]uint16{0, 1, 2, MaxClasses - 1}).Draw(t, "class"))
		}

		runs.finish()
		ranges := newClassTable4(&runs)
		check := func(x uint32) {
			class, length := runs.lookup(x)
			if c, l := ranges.lookup(x); c != class || l != length {
				t.Fatalf("%x: class %d in /%d, want %d in /%d", x, c, l, class, length)
			}
		}

		for _, start := range runs.starts {
			check(start)
			check(start - 1)
			check(start + 1)
		}

		for range 50 {
			check(rapid.Uint32().Draw(t, "address"))
		}
	})
}

// The garbage of a new class table counts towards a node's memory until the next collection.
func TestClassTableLeavesLittleGarbage(t *testing.T) {
	var r runs4[uint16]
	for i := range uint32(200_000) {
		r.append(i*21_001, uint16(i%7))
	}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	table := newClassTable4(&r)
	runtime.ReadMemStats(&after)

	if allocated := int(after.TotalAlloc - before.TotalAlloc); allocated > 2*table.bytes() {
		t.Errorf("a table of %d bytes allocates %d", table.bytes(), allocated)
	}
}
