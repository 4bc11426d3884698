package assess

import (
	"encoding/json"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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
	m.ConfirmOff, m.MaxFailureRateOff = false, false

	// A server that fails more often than the default limit is broken, and an undo would only send its clients back.
	m.MaxFailureRate = new(min(m.FailureLimit(), monitor.DefaultFailureLimit))
	return m
}

// timedOut reports whether the probes behind a verdict may have failed for lack of time.
func timedOut(v policy.Verdict) bool {
	timeout := health.CauseText(monitor.CauseTimeout, 0)
	return v.Failures.InIncident() || slices.ContainsFunc(v.Ballots, func(b policy.Ballot) bool { return b.Error == timeout })
}

// serverOf returns the settings of an endpoint that decide what is probed, and whether it can have clients. It leaves out
// the monitors of the hosts in passed.
func serverOf(pool *policy.Pool, e policy.Endpoint, passed map[string]bool) string {
	monitors := pool.MonitorsOf(&e)
	if passed[e.ProbeHost(nil)] {
		monitors = nil
	}

	standby := e.WeightOr1() == 0
	e.Owner, e.Labels, e.RemoveAfter = nil, nil, 0
	e.Name, e.AZ, e.Weight = "", "", nil
	e.Monitor, e.Monitors = "", nil
	return encode([]any{e, standby, e.RegionOr(pool), monitors})
}

// limitsOf returns the settings by which a pool can be in trouble although some of its endpoints work.
func limitsOf(pool policy.Pool) any {
	pool.Owner, pool.Endpoints = nil, nil
	pool.Region, pool.Capacity = "", nil
	pool.Monitor, pool.Monitors = "", nil
	pool.OnDrain, pool.Switchover, pool.Unconfirmed = "", nil, ""
	return pool
}

// lostCapacity reports whether a pool is overloaded at a lower load than before.
func lostCapacity(old, now *policy.Capacity) bool {
	highest := func(c *policy.Capacity) float64 { return c.Limit * float64(c.WithDefaults().High) }
	return now != nil && (old == nil || highest(now) < highest(old))
}

// isFailing reports whether the probes find an endpoint down or unreliable.
func (x *Suspects) isFailing(pool *policy.Pool, e *policy.Endpoint) bool {
	return x.state.Health(pool, e, nil).Status == policy.Down || x.state.IncidentOf(pool, e).Unreliable()
}

func encode(v any) string {
	text, _ := json.Marshal(v) // the state holds nothing else
	return string(text)
}

// A poolEdit tells what a change did to a pool.
type poolEdit struct {
	old       *policy.Pool    // the pool without it
	removes   bool            // it removed or changed a server or a limit, and so may have repaired an earlier edit
	whole     bool            // undoing it could help the pool
	tookDown  bool            // the pool had enough working servers before, and too few soon after
	endpoints map[string]bool // those that it added, changed or gave more clients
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

	x.pools[key] = x.compare(old, pool, x.find(number))
	return x.pools[key]
}

// compare returns what a revision did to turn old into pool.
func (x *Suspects) compare(old, pool *policy.Pool, r *revision) *poolEdit {
	passed := map[string]bool{} // the hosts that worked after the revision, and have failed since
	for _, e := range pool.Endpoints {
		passed[e.ProbeHost(nil)] = x.failedLater(pool, &e, r.Clock)
	}

	weights := map[string]int{}
	lost := map[string]bool{} // the servers that worked, and are gone or changed
	for _, e := range old.Endpoints {
		server := serverOf(old, e, passed)
		weights[server] = e.WeightOr1()

		h := x.state.Health(old, &e, nil)
		wasDown := slices.Contains(r.Down, policy.EndpointID(pool.Name, e.Name)) || (h.Status == policy.Down && h.Since < r.Clock)
		if !wasDown {
			lost[server] = true
		}
	}

	worked := len(lost)
	servers := make([]string, len(pool.Endpoints))
	for i, e := range pool.Endpoints {
		servers[i] = serverOf(pool, e, passed)
		delete(lost, servers[i])
	}

	var kept, failing, changedAndFailing int
	edit := &poolEdit{old: old, endpoints: map[string]bool{}}
	for i, e := range pool.Endpoints {
		weight, had := weights[servers[i]]
		if had {
			kept++
		}

		replacesDead := slices.Contains(r.Down, policy.EndpointID(pool.Name, e.Name))
		harmless := len(lost) == 0 && (passed[e.ProbeHost(nil)] || replacesDead) // an undo would bring back nothing better
		if (had && e.WeightOr1() > weight) || (!had && !harmless) {
			edit.endpoints[e.Name] = true
		}
		if x.isFailing(pool, &e) {
			failing++
			if edit.endpoints[e.Name] {
				changedAndFailing++
			}
		}
	}

	if x.state.Feature < feature.RemovedFailures && len(edit.endpoints) == 0 { // nobody knows whether they worked
		clear(lost)
	}

	newLimits := encode(limitsOf(*old)) != encode(limitsOf(*pool))
	edit.removes = kept < len(old.Endpoints) || newLimits || encode(old.Capacity) != encode(pool.Capacity)

	fewer := len(lost) > len(edit.endpoints) && (failing > 0 || pool.Capacity != nil || pool.MinAvailable != units.Amount{})
	switch {
	case failing == len(pool.Endpoints): // only other servers could help, and a few would fail like the rest
		edit.whole = len(lost) > 0 && 2*len(lost) >= worked
		if len(lost) == 0 {
			clear(edit.endpoints)
		}
	case fewer, newLimits:
		edit.whole = true
	case failing > 0:
		edit.whole = 2*changedAndFailing >= failing
	default: // it is overloaded, or fails requests that the probes do not make
		edit.whole = lostCapacity(old.Capacity, pool.Capacity) || (len(lost) > 0 && 2*len(lost) >= worked)
	}

	edit.tookDown = edit.whole && worked >= old.MinAvailable.Of(len(old.Endpoints)) && x.isDownSince(pool, r.Clock+int64(suspectWindow))
	return edit
}

// isDownSince reports whether a pool has had too few working endpoints ever since some time.
func (x *Suspects) isDownSince(pool *policy.Pool, clock int64) bool {
	working := 0
	for _, e := range pool.Endpoints {
		if h := x.state.Health(pool, &e, nil); h.Status != policy.Down || h.Since > clock {
			working++
		}
	}
	return working < pool.MinAvailable.Of(len(pool.Endpoints))
}
