package rpc

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// A Poller makes periodic calls to members, so that a slow member delays no other. The zero value is ready to use.
type Poller struct {
	busy sync.Map // the IDs of members with a call in flight
}

// Poll runs call in the background for each member whose previous call has returned.
func (p *Poller) Poll(ctx context.Context, members []policy.Member, timeout time.Duration, call func(context.Context, policy.Member)) {
	for _, m := range members {
		if _, busy := p.busy.LoadOrStore(m.ID, true); busy {
			continue
		}

		go func() {
			defer p.busy.Delete(m.ID)

			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			call(ctx, m)
		}()
	}
}
