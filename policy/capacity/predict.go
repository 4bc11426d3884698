package capacity

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/policy"
)

// Predict returns the forecast for the model's change.
func (m *Model) Predict(loads Loads) *Forecast {
	return m.noteInside(m.forecast(m.transfers(m.after, nil), nil, m.currentLoads(loads)), m.insidePools(), nil)
}

// Lose returns a forecast for the loss of each target, in addition to the model's change. Each forecast is for the
// loads, among the candidates, that leave the least headroom.
func (m *Model) Lose(targets []string, candidates []Peak) []*Forecast {
	type loss struct {
		world     *World
		transfers []transfer
		endpoints map[string]policy.Status
		worst     siteLoads
		at        int
		use       float64
	}

	losses := make([]loss, len(targets))
	inParallel(len(targets), func(i int) {
		l := &losses[i]
		l.endpoints = m.after.endpointsOf(targets[i])
		l.world = m.after.Assuming(l.endpoints)
	})

	for i := range losses {
		l := &losses[i]
		l.transfers, l.use = m.transfers(l.world, l.endpoints), -1
		l.world = nil // frees its pools
	}

	for at, c := range candidates {
		divide := m.siteLoads
		if c.At.IsZero() {
			divide = m.currentLoads
		}

		loads := divide(c.Loads)
		for i := range losses {
			l := &losses[i]
			if use := m.highestUse(l.transfers, loads); use > l.use {
				l.worst = loads
				l.at = at
				l.use = use
			}
		}
	}

	list, inside := make([]*Forecast, len(targets)), m.insidePools()
	inParallel(len(targets), func(i int) {
		l := &losses[i]
		list[i] = m.noteInside(m.forecast(l.transfers, l.endpoints, l.worst), inside, l.endpoints)
		list[i].Lost, list[i].At = targets[i], candidates[l.at].At
	})
	return list
}

// inParallel calls f for each index below n, with at most one call per processor at a time. If a call panics, so does
// inParallel, because its callers recover and a panic in another goroutine would stop the node.
func inParallel(n int, f func(i int)) {
	var g errgroup.Group
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		g.Go(func() (err error) {
			defer func() {
				if p := recover(); p != nil {
					err = fmt.Errorf("%v\n%s", p, debug.Stack())
				}
			}()
			f(i)
			return nil
		})
	}

	if err := g.Wait(); err != nil {
		panic(err)
	}
}

// inChunks is like inParallel, for many calls that are each too quick for a goroutine of their own.
func inChunks(n int, f func(i int)) {
	const size = 64
	inParallel((n+size-1)/size, func(chunk int) {
		for i := chunk * size; i < min(n, (chunk+1)*size); i++ {
			f(i)
		}
	})
}
