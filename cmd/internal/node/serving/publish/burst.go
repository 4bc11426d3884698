package publish

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

const (
	burstSize = 100                    // changed verdicts that suggest that more are waiting for the next slot
	burstGap  = 3 * health.VerdictSlot // a burst is over after this long without such a change
	maxYield  = 5 * time.Second
)

// noteBurstLocked starts or extends a burst if next changes many verdicts. The caller must hold p.mu.
func (p *Publisher) noteBurstLocked(next *policy.State) {
	if p.state != nil && len(next.Verdicts.Touched(p.state.Verdicts)) >= burstSize {
		p.burstEnds = time.Now().Add(burstGap)
	}
}

// Yield waits while the verdicts of a mass failure or recovery are arriving, but no longer than maxYield, or until ctx is
// done. Work that visits every service calls it first. Goroutines have no priorities, so that work would otherwise take
// most of the CPU from the failover, for a result that the next entry outdates.
func (p *Publisher) Yield(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxYield)
	defer cancel()

	for {
		p.mu.Lock()
		left := time.Until(p.burstEnds)
		p.mu.Unlock()
		if left <= 0 {
			return
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(left):
		}
	}
}
