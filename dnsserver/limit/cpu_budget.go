package limit

import (
	"sync/atomic"
	"time"
)

// Budget limits CPU time to a share of one core. It is safe for concurrent use. Times are monotonic, in nanoseconds.
type Budget struct {
	percent   int64
	paidUntil atomic.Int64 // when the work done so far is paid for
}

// NewBudget returns a budget of the given percentage of one core, which must be at least 1.
func NewBudget(percent int) *Budget { return &Budget{percent: int64(percent)} }

// Debt returns how long it takes until the work done so far is paid for. Callers choose how much debt they accept, so
// urgent work can continue after other work has stopped.
func (b *Budget) Debt(now int64) time.Duration { return time.Duration(max(0, b.paidUntil.Load()-now)) }

// Spend charges cost to the budget, and returns the debt before the charge.
func (b *Budget) Spend(cost time.Duration, now int64) time.Duration {
	for {
		was := b.paidUntil.Load()
		if b.paidUntil.CompareAndSwap(was, max(was, now)+int64(cost)*100/b.percent) {
			return time.Duration(max(0, was-now))
		}
	}
}
