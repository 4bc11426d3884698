package publish

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
)

func TestStalledNamesTheStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 15 * time.Second
		p, release := newTestPublisher(t), make(chan struct{})
		p.OnSwap(func(Swap) { <-release })
		defer p.start(t)()

		time.Sleep(time.Hour)
		p.SetState(nodetest.AtIndex(nodetest.State(1), 5))
		time.Sleep(limit)
		if err := p.Stalled(limit); err != nil {
			t.Errorf("at the limit: %v", err)
		}

		time.Sleep(time.Second)
		if err := p.Stalled(limit); err == nil || err.Error() != "it has been evaluating the services for index 5 for 16s" {
			t.Errorf("beyond the limit: %v", err)
		}

		close(release)
		synctest.Wait()
		if err := p.Stalled(limit); err != nil {
			t.Errorf("afterwards: %v", err)
		}
	})
}
