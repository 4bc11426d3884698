package publish

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

func TestYieldLastsAsLongAsABurst(t *testing.T) {
	for _, c := range []struct {
		verdicts, entries int
		want              time.Duration
	}{
		{burstSize - 1, 10, 0},
		{burstSize, 1, burstGap},
		{health.MaxEntryVerdicts, 10, 9*health.VerdictSlot + burstGap},
		{burstSize, 40, maxYield},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, s := newTestPublisher(t), nodetest.State(1)
			p.SetState(s)
			record := func() {
				s = nodetest.AtIndex(s, s.Index+1)
				for i := range c.verdicts {
					s.Verdicts.Set(fmt.Sprint(s.Index, "/", i), policy.Verdict{Status: policy.Down})
				}
				p.SetState(s)
			}

			record()
			waited := make(chan time.Duration, 1)
			go func(began time.Time) {
				p.Yield(t.Context())
				waited <- time.Since(began)
			}(time.Now())

			for range c.entries - 1 {
				time.Sleep(health.VerdictSlot)
				record()
			}
			if got := <-waited; got != c.want {
				t.Errorf("%d entries of %d verdicts: waited %v, want %v", c.entries, c.verdicts, got, c.want)
			}
		})
	}
}
