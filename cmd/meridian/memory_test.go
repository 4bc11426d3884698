package main

import "testing"

func TestMemoryIsReturnedOnceAfterABurst(t *testing.T) {
	var b burst
	var total uint64
	for i, mib := range []uint64{15, 15, 15, 15, 15, 15, 15, 15, 15, 15, 100, 100, 1, 1, 50, 1} {
		total += mib << 20
		if got, want := b.ended(total), i == 12; got != want {
			t.Errorf("reading %d: ended is %v, want %v", i, got, want)
		}
	}
}

func TestGarbageGetsLessRoomNearTheBudget(t *testing.T) {
	for mib, want := range map[int64]int{0: 200, 20: 200, 96: 100, 500: 50, 640: 25, 800: 12, 1000: 20, 4000: 50} {
		if got := garbagePercent(mib << 20); got != want {
			t.Errorf("%d MiB may grow by %d%%, want %d%%", mib, got, want)
		}
	}
}

func TestMemoryLimitLeavesEveryHeapRoom(t *testing.T) {
	for live := int64(0); live < 64<<30; live += 10 << 20 {
		limit := memoryLimit(live, 100<<20)
		if limit < live+live/4 || live <= fullHeap && limit >= 1<<30 {
			t.Fatalf("a heap of %d MiB has a limit of %d MiB", live>>20, limit>>20)
		}
		if stacks := int64(1 << 30); memoryLimit(live, stacks) <= live+stacks {
			t.Fatalf("a heap of %d MiB has no room beside many stacks", live>>20)
		}
	}
}
