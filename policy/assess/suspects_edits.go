package assess

import (
	"encoding/json"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// This file decides which settings can cause a failure. It clears the harmless ones, so that a new setting counts
// until it is listed here.

// steeringOf returns the settings of a service that decide which endpoints its clients can get.
func steeringOf(svc policy.Service) any {
	svc.Name, svc.Names, svc.Owner = "", nil, nil
	svc.TTL, svc.Sticky, svc.Answers = nil, nil, 0
	return svc
}

// probingOf returns the settings of a monitor that decide whether a server is found down, and not how soon.
func probingOf(m monitor.Monitor) any {
	m.Owner = nil
	m.Interval, m.Timeout, m.Confirm, m.Fall = 0, 0, 0, 0
	m.Rise, m.HoldDown, m.Ramp, m.Resume = 0, 0, 0, ""
	return m
}

// timedOut reports whether the probes behind a verdict may have failed for lack of time. v may be nil.
func timedOut(v *policy.Verdict) bool {
	if v == nil {
		return false
	}

	timeout := health.CauseText(monitor.CauseTimeout, 0)
	return v.Failures.InIncident() || slices.ContainsFunc(v.Ballots, func(b policy.Ballot) bool { return b.Error == timeout })
}

// serverOf returns the settings of an endpoint that decide what is probed, and how much load it gets.
func serverOf(pool *policy.Pool, e policy.Endpoint) any {
	e.Owner, e.Labels, e.RemoveAfter = nil, nil, 0
	return []any{e, e.RegionOr(pool), pool.MonitorsOf(&e)}
}

// limitsOf returns the settings by which a pool can be in trouble although some of its endpoints work.
func limitsOf(pool policy.Pool) any {
	pool.Owner, pool.Endpoints = nil, nil
	pool.OnDrain, pool.Switchover, pool.Unconfirmed = "", nil, ""
	return pool
}

func encode(v any) string {
	text, _ := json.Marshal(v) // the state holds nothing else
	return string(text)
}

// A poolEdit tells what a change did to a pool.
type poolEdit struct {
	whole     bool            // it changed the pool's limits, or at least half of its endpoints
	endpoints map[string]bool // those that are new or changed
}

// editOf returns what a revision did to a pool, or nil if it created it. before holds the revision's earlier values.
func (x *Suspects) editOf(pool *policy.Pool, number uint64, before map[string]json.RawMessage) *poolEdit {
	key := poolRevision{pool.Name, number}
	if edit, known := x.pools[key]; known {
		return edit
	}

	x.pools[key] = nil
	old := x.poolWithout(pool, number, before)
	if old == nil {
		return nil
	}

	had := map[string]bool{}
	for _, e := range old.Endpoints {
		had[encode(serverOf(old, e))] = true
	}

	someWork := false
	edit := &poolEdit{endpoints: map[string]bool{}}
	for _, e := range pool.Endpoints {
		someWork = someWork || x.state.Health(pool, &e, nil).Status != policy.Down
		if !had[encode(serverOf(pool, e))] {
			edit.endpoints[e.Name] = true
		}
	}

	kept := len(pool.Endpoints) - len(edit.endpoints)
	newLimits := encode(limitsOf(*old)) != encode(limitsOf(*pool))
	edit.whole = (newLimits && someWork) || 2*kept <= max(len(had), len(pool.Endpoints))
	x.pools[key] = edit
	return edit
}
