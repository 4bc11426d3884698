package vantage

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// recheckTriggers holds what has happened since the last call of Recheck. The zero value is ready to use.
type recheckTriggers struct {
	mu       sync.Mutex
	suspects map[uint64]bool // keys of the checks that have started to fail
	state    *policy.State
}

func (r *recheckTriggers) add(keys []uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.suspects == nil {
		r.suspects = map[uint64]bool{}
	}
	for _, key := range keys {
		r.suspects[key] = true
	}
}

// take returns the suspects, and the targets of the drains that have ended in s.
func (r *recheckTriggers) take(s *policy.State) (suspects map[uint64]bool, undrained []string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.state != nil {
		undrained = policy.EndedDrains(r.state.Controls, s.Controls)
	}

	suspects = r.suspects
	r.suspects, r.state = nil, s
	return suspects, undrained
}

// Recheck has this node and the agents look for the recoveries that have become urgent since its last call, through new
// failures or the end of a drain. It may visit every service, so it is not part of AddReport, on which failovers wait.
func (v *Vantage) Recheck(ctx context.Context) {
	s := v.State()
	suspects, undrained := v.triggers.take(s)
	if len(suspects)+len(undrained) == 0 {
		return
	}

	began := time.Now()
	list := v.servedChecks(s)
	trouble := health.FindTrouble(s, list.Checks, v.Reports.Opinions(s, list))

	keys := trouble.DownIn(undrained)
	v.Prober.RecheckUndrained(keys)
	v.suspicions.addRechecks(keys, undrainedMask)

	keys = trouble.NeededWithout(suspects)
	v.Prober.Recheck(keys)
	v.suspicions.addRechecks(keys, atRiskMask)

	// A mass failure needs the CPU for its verdicts.
	timing.Sleep(ctx, min(4*time.Since(began), time.Second))
}
