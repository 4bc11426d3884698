package capacity

import (
	"fmt"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/grade"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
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
		total     bool // no client has a place, before or after

		unmonitored []string
	}

	losses := make([]loss, len(targets))
	inParallel(len(targets), func(i int) {
		l := &losses[i]
		l.endpoints = m.after.endpointsOf(targets[i])
		l.world = m.after.Assuming(l.endpoints)
		maps.Copy(l.endpoints, m.after.unnoticed)
	})

	for i := range losses {
		l := &losses[i]
		l.transfers, l.use = m.transfers(l.world, l.endpoints), -1
		l.total = m.servesNobody(l.world, l.endpoints)
		l.unmonitored = m.keepingClients(l.world, l.transfers)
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
		list[i] = m.forecast(l.transfers, l.endpoints, l.worst)
		list[i].Unmonitored = l.unmonitored
		list[i].Sources = m.withSourcesOfAll(list[i].Sources)
		m.noteInside(list[i], inside, l.endpoints)
		list[i].Lost, list[i].At = targets[i], candidates[l.at].At
		if l.total {
			list[i].Result, list[i].Stranded, list[i].Headroom = Stranded, 1, nil
		}
	})
	return list
}

// keepingClients returns the sorted endpoints whose failure goes unnoticed in w, in the services whose clients the
// transfers strand.
func (m *Model) keepingClients(w *World, transfers []transfer) []string {
	found, seen := map[string]bool{}, map[*unit]bool{}
	for _, t := range transfers {
		if t.to != nowhere || len(w.unnoticed) == 0 || seen[t.unit] {
			continue
		}

		seen[t.unit] = true
		tree := m.treeIn(w, t.unit)
		if tree == nil || !slices.Contains(tree.Serves[:], true) {
			continue
		}

		kind := policy.AnswerKind(slices.Index(tree.Serves[:], true))
		for _, class := range t.unit.classes {
			for _, p := range tree.Evaluate(kind, steer.Class{Orders: class.After}, nil).Picks {
				member := &p.Pool.Members[p.Member]
				if _, ok := w.unnoticed[member.ID]; ok && member.Status != policy.Down {
					found[member.ID] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// servesNobody reports whether no client has a working place now, and none finds one in w. No transfer shows that.
func (m *Model) servesNobody(w *World, lost map[string]policy.Status) bool {
	used := false
	for i := range m.sites {
		if m.sites[i].flow > 0 && m.works(m.before, i) {
			return false
		}
		used = used || m.sites[i].flow+m.sites[i].former > 0
	}

	return used && !slices.ContainsFunc(m.units, func(u *unit) bool {
		shares := slices.Concat(m.evaluate(u, w, m.treeIn(w, u), true, lost)...)
		return slices.ContainsFunc(shares, func(s siteShare) bool { return s.site != nowhere && m.works(w, s.site) })
	})
}

// works reports whether a site that gets clients in w may serve them. A dead primary gets them too.
// Only forecasts of losses may call it, because nothing that is hashed may use package grade.
func (m *Model) works(w *World, site int) bool {
	s := &m.sites[site]
	return slices.ContainsFunc(w.pool(poolKey{pool: s.pool}).Members, func(member steer.Member) bool {
		return member.Region == s.region && grade.MayServe(&member)
	})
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
