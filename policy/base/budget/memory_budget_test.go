package budget

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
)

const mib = 1 << 20

// newPool returns a pool of 1,600 MiB, of which jobs share 100. Its heap measures stale MiB until a collection, and
// live MiB afterwards.
func newPool(stale, live int64) *Pool {
	p := New(1600 * mib)
	p.heap = func(collect bool) int64 {
		if collect {
			stale = live
		}
		return stale * mib
	}
	return p
}

func TestOneJobAtATimeExceedsTheShare(t *testing.T) {
	p := newPool(0, 0)
	large := p.Lease()
	medium := p.Lease()
	late := p.Lease()
	small := p.Lease()
	if err := errors.Join(large.Grow(90*mib), large.Grow(600*mib), medium.Grow(100*mib), small.Grow(Small)); err != nil {
		t.Fatal(err)
	}
	if err := late.Grow(2 * mib); err != ErrBusy {
		t.Fatalf("beyond the share: %v", err)
	}

	medium.Release()
	if err := late.Grow(100 * mib); err != nil {
		t.Errorf("after a release: %v", err)
	}
}

func TestLimitIsHalfOfTheFreeMemory(t *testing.T) {
	for _, test := range []struct{ stale, live, limit int64 }{{0, 0, 800}, {600, 600, 500}, {1400, 200, 700}, {2000, 2000, 25}} {
		l := newPool(test.stale, test.live).Lease()
		if err := l.Grow(test.limit * mib); err != nil {
			t.Errorf("%+v: growing to the limit: %v, want it allowed", test, err)
		}
		if e, ok := errors.AsType[*LimitError](l.Grow(1)); !ok || e.Limit != test.limit*mib {
			t.Errorf("%+v: one more byte gives %v", test, e)
		}
	}
}

func TestJobsTakeTurnsInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(0, 0)
		first := p.Lease()
		if err := first.Grow(200 * mib); err != nil || first.Blocking() {
			t.Fatal(err)
		}

		var order []int
		for i := range 4 {
			go func() {
				l := p.Lease()
				defer l.Release()
				if err := errors.Join(l.Wait(t.Context()), l.Grow(700*mib)); err != nil {
					t.Error(err)
				}
				order = append(order, i)
			}()
			synctest.Wait()
		}

		first.Reset()
		if !first.Blocking() {
			t.Error("Reset gave up the turn")
		}

		first.Release()
		synctest.Wait()
		if !slices.Equal(order, []int{0, 1, 2, 3}) || p.shared.Load() != 0 {
			t.Errorf("ran %v, and %d bytes are still in use", order, p.shared.Load())
		}
	})
}
