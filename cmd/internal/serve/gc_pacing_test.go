package serve

import "testing"

func TestMemoryIsReturnedOnceAfterABurst(t *testing.T) {
	var b burstDetector
	var total uint64
	for i, mib := range []uint64{15, 15, 15, 15, 15, 15, 15, 15, 15, 15, 100, 100, 1, 1, 50, 1} {
		total += mib << 20
		if got, want := b.ended(total), i == 12; got != want {
			t.Errorf("reading %d: ended is %v, want %v", i, got, want)
		}
	}
}

func TestSmallHeapsMayGrowMore(t *testing.T) {
	for mib, want := range map[int64]int{0: 200, 20: 200, 96: 100, 500: 50, 4000: 50} {
		if got := gcPercent(mib << 20); got != want {
			t.Errorf("%d MiB may grow by %d%%, want %d%%", mib, got, want)
		}
	}
}

func TestSoftLimitFollowsTheMemory(t *testing.T) {
	for _, memory := range []int64{256 << 20, 2 << 30, 64 << 30} {
		for live := int64(0); live < 2*memory; live += memory / 100 {
			overhead := memory / 32
			switch limit := softLimit(memory, live, overhead); {
			case live < memory/3 && limit >= memory/2:
				t.Fatalf("%d of %d MiB: a limit of %d MiB leaves no room for a restart", live>>20, memory>>20, limit>>20)
			case live < memory*2/3 && limit < live+overhead+live/4:
				t.Fatalf("%d of %d MiB: a limit of %d MiB leaves little room for garbage", live>>20, memory>>20, limit>>20)
			case live < memory*3/4 && limit >= memory, limit <= live+overhead:
				t.Fatalf("%d of %d MiB: the limit is %d MiB", live>>20, memory>>20, limit>>20)
			}
		}
	}
}
