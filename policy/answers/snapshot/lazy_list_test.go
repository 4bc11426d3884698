package snapshot

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"
	"weak"
)

const chunkLen = 1 << chunkBits

// listItem is a list element. It is too large for the allocator to batch, so each can be collected separately.
type listItem struct {
	value int
	_     [3]int
}

func itemAt(i int32) *listItem { return &listItem{value: int(i)} }

// addThousand returns a build function that adds 1000 to the previous value, and counts its calls in builds.
func addThousand(builds *int) func(int32, *listItem) *listItem {
	return func(_ int32, last *listItem) *listItem {
		*builds++
		return &listItem{value: last.value + 1000}
	}
}

func keepGoing() bool { return true }

func TestListBuildsOnceOnFirstAccess(t *testing.T) {
	builds := 0
	build := addThousand(&builds)
	const i = chunkLen + 3
	base := NewList(2*chunkLen+1, itemAt)
	for name, l := range map[string]List[listItem]{
		"new":         NewLazyList(base.Len(), itemAt, build),
		"one invalid": invalidate(base, []int32{i}, nil, build),
		"all invalid": InvalidateAll(base, build),
	} {
		builds = 0
		if got := l.Last(i).value; got != i || builds != 0 {
			t.Errorf("%s: Last is %d after %d builds, want %d after none", name, got, builds, i)
		}
		first := l.At(i)
		if first.value != i+1000 || l.At(i) != first || l.Last(i) != first || builds != 1 {
			t.Errorf("%s: At is %d after %d builds, want %d after one", name, first.value, builds, i+1000)
		}
	}
}

// An element that is invalidated repeatedly is built once, from its last built version.
func TestListSkipsUnusedVersions(t *testing.T) {
	builds := 0
	build := addThousand(&builds)
	l := InvalidateAll(invalidate(InvalidateAll(NewList(10, itemAt), build), []int32{4}, nil, build), build)
	if got := l.At(4).value; got != 1004 || builds != 1 {
		t.Errorf("got %d after %d builds, want 1004 after one", got, builds)
	}
}

func TestListSharesUnchangedChunks(t *testing.T) {
	builds := 0
	base := NewLazyList(3*chunkLen, itemAt, addThousand(&builds))
	for i := range int32(chunkLen) {
		base.At(chunkLen + i)
	}

	next := withElements(base, []int32{chunkLen + 7}, itemAt)
	next = withElements(grown(next, 1), []int32{3 * chunkLen}, itemAt)
	builds = 0
	if got, want := slices.Collect(next.Diff(&base)), []int32{chunkLen + 7, 3 * chunkLen}; !slices.Equal(got, want) || builds != 0 {
		t.Errorf("indexes %v differ after %d builds, want %v after none", got, builds, want)
	}
	for n := range base.chunks {
		if shared := base.chunk(n) == next.chunk(n); shared == (n == 1) {
			t.Errorf("chunk %d: shared = %t, want all but the second to be", n, shared)
		}
	}
}

func TestListFinishStopsAndResumes(t *testing.T) {
	builds := 0
	l := InvalidateAll(NewList(chunkLen+10, itemAt), addThousand(&builds))
	if finishList(&l, func() bool { return builds < 20 }) || builds >= chunkLen {
		t.Fatalf("Finish did not stop: %d builds", builds)
	}
	if !finishList(&l, keepGoing) || builds != l.Len() {
		t.Errorf("%d builds after resuming, want %d", builds, l.Len())
	}
}

func TestListFinishReleasesPreviousElements(t *testing.T) {
	base := NewList(3, itemAt)
	previous := weak.Make(base.At(1))
	l := InvalidateAll(base, addThousand(new(int)))
	finishList(&l, keepGoing)
	runtime.GC()
	if previous.Value() != nil {
		t.Error("the finished list keeps a previous element alive")
	}
	runtime.KeepAlive(l)
}

func TestListFinishLeavesLongerOriginalIntact(t *testing.T) {
	long := NewLazyList(5, itemAt, addThousand(new(int)))
	short := withoutLast(long)
	finishList(&short, keepGoing)
	if got := long.At(4); short.Len() != 4 || got == nil || got.value != 1004 {
		t.Errorf("the shorter list has %d elements, and the original ends in %v", short.Len(), got)
	}
}

func TestListConcurrentReadersAgree(t *testing.T) {
	var got [4]*listItem
	var building, done sync.WaitGroup
	building.Add(len(got))

	l := InvalidateAll(NewList(1, itemAt), func(i int32, _ *listItem) *listItem {
		building.Done()
		building.Wait() // make every reader build its own version
		return itemAt(i)
	})

	for r := range got {
		done.Go(func() { got[r] = l.At(0) })
	}

	done.Wait()
	if slices.ContainsFunc(got[:], func(v *listItem) bool { return v != l.At(0) }) {
		t.Error("concurrent readers got different elements")
	}
}

// TestListMatchesSlices applies random operations to a list and to a slice, and checks every version at the end.
func TestListMatchesSlices(t *testing.T) {
	// The value must not depend on how many versions were skipped, so a build only copies it.
	rebuild := func(_ int32, last *listItem) *listItem { return &listItem{value: last.value} }
	r := rand.New(rand.NewPCG(1, 2))
	l, want := List[listItem]{}, []int(nil)
	var lists []List[listItem]
	var wants [][]int
	for step := range 400 {
		want = slices.Clone(want)
		var indexes []int32
		for i := r.IntN(chunkLen); i < len(want); i += 1 + r.IntN(2*chunkLen) {
			indexes = append(indexes, int32(i))
		}

		fresh := func(i int32) *listItem {
			want[i] = step<<16 | int(i)
			return &listItem{value: want[i]}
		}
		switch op := r.IntN(7); {
		case op == 0 || len(want) < 2:
			n := []int{1, 2, chunkLen - len(want)%chunkLen}[r.IntN(3)]
			indexes = nil
			for range n {
				indexes, want = append(indexes, int32(len(want))), append(want, 0)
			}
			l = invalidate(grown(l, n), indexes, fresh, rebuild)
		case op == 1:
			l, want = withoutLast(l), want[:len(want)-1]
		case op == 2:
			l = withElements(l, indexes, fresh)
		case op == 3:
			l = invalidate(l, indexes, fresh, rebuild)
		case op == 4:
			l = invalidate(l, indexes, nil, rebuild)
		case op == 5:
			l = InvalidateAll(l, rebuild)
		default:
			finishList(&l, func() bool { return r.IntN(50) > 0 })
		}

		l.At(int32(r.IntN(l.Len())))
		lists, wants = append(lists, l), append(wants, want)
	}

	for _, step := range r.Perm(len(lists)) {
		var got []int
		for _, v := range lists[step].All() {
			got = append(got, v.value)
		}
		if !slices.Equal(got, wants[step]) {
			t.Fatalf("the list of step %d differs from the slice", step)
		}
	}
}
