package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// followVerdicts gives renamed endpoints the verdicts on their servers. One that works then keeps its clients, and one that
// is held for an operator stays held.
func (tx *txn) followVerdicts(before *policy.State) {
	if tx.Feature < feature.Renames || tx.transition == nil {
		return
	}

	var databases []string
	for i := range tx.transition.Arrivals {
		a := &tx.transition.Arrivals[i]
		names, _ := a.Pool.MonitorsOf(a.Endpoint).Names()
		for _, name := range names {
			if from := tx.inheritVerdict(before, a, name); from != nil && tx.ObservesRoles(a.Pool) {
				tx.inheritPrimary(before, a, from)
				databases = append(databases, a.Pool.Name)
			}
		}
	}
	tx.updatePrimaries(slices.Compact(databases)) // no probe will change those verdicts
}

// inheritPrimary makes an arrival the primary of its pool if the endpoint whose verdict it has inherited was one.
func (tx *txn) inheritPrimary(before *policy.State, a *renames.Arrival, from *renames.Placed) {
	if primary, ok := before.Primaries.Get(from.Pool.Name); ok && primary.Endpoint == from.Endpoint.Name {
		primary.Endpoint = a.Endpoint.Name
		tx.Primaries.Set(a.Pool.Name, primary)
	}
}

// markNewPools makes the new servers of a new pool provisional if it takes the place of one that worked, ahead of a standby.
// The standby would otherwise get all clients until the first probes, and resolvers would cache that.
func (tx *txn) markNewPools(before *policy.State) {
	if tx.Feature < feature.Renames || tx.transition == nil {
		return
	}

	worked := func(pool string) bool {
		return losesWorkingAddress(before, &before.Pools.Ref(pool).Spec, new(policy.Pool))
	}
	for _, a := range tx.transition.Arrivals {
		isNew := len(a.Replaces) == 0 && !before.Pools.Has(a.Pool.Name)
		if isNew && tx.transition.Ahead[a.Pool.Name] && slices.ContainsFunc(tx.transition.Displaced[a.Pool.Name], worked) {
			tx.resetEndpoint(a.Pool, nil, a.Endpoint, true, nil)
		}
	}
}

// inheritVerdict gives an arrival's check by a monitor the verdict of the endpoint that it stands for. A check that existed
// keeps its own, but inherits a hold unless it has been serving. It returns the endpoint whose verdict it took, or nil.
func (tx *txn) inheritVerdict(before *policy.State, a *renames.Arrival, name string) (from *renames.Placed) {
	m := tx.Monitors.Ref(name)
	if m == nil {
		return nil
	}

	id := policy.CheckID(a.Pool, a.Endpoint, name)
	existed := a.Was != nil && before.Verdicts.Has(id)
	origins := a.Replaces
	if a.Was != nil && !existed { // its monitor may be renamed
		origins = append([]renames.Placed{*a.Was}, origins...)
	}

	var donor *policy.Verdict
	for _, old := range origins {
		v := verdictBy(before, old, &m.Spec)
		switch {
		case v == nil:
		case isHeld(v, &m.Spec) && !(existed && tx.transition.Served(a)):
			donor, from = v, &old
		case donor == nil && !existed && old.Endpoint.ProbeHost(&m.Spec) == a.Endpoint.ProbeHost(&m.Spec):
			donor, from = v, &old
		}
	}

	if donor != nil {
		tx.copyVerdicts(before, donor.Check, id)
	}
	return from
}

// isHeld reports whether a verdict stays down until an operator resumes it. v may be nil.
func isHeld(v *policy.Verdict, m *monitor.Monitor) bool {
	return v != nil && v.Status == policy.Down && m.Resume == monitor.ResumeManual && !v.Resumed
}

// warnOfLostHolds warns of the held endpoints that a change deletes, because it may be the first half of a rename.
func (tx *txn) warnOfLostHolds(before *policy.State) {
	if tx.Feature < feature.Renames || tx.transition == nil {
		return
	}

	for _, old := range tx.transition.Departures {
		holds := func(name string) bool {
			m := before.Monitors.Ref(name)
			return m != nil && isHeld(verdictBy(before, old, &m.Spec), &m.Spec)
		}

		names, _ := old.Pool.MonitorsOf(old.Endpoint).Names()
		if slices.ContainsFunc(names, holds) && !endpointExists(tx.State, old.ID()) {
			tx.warnLimited("deleting " + old.ID() + " ends its hold by resume: manual; as a new endpoint, its server gets clients as soon as it is healthy")
		}
	}
}

// verdictBy returns the verdict on an endpoint by a monitor, or by one that had another name but the same probe. It returns
// nil if there is none.
func verdictBy(s *policy.State, p renames.Placed, m *monitor.Monitor) *policy.Verdict {
	names, _ := p.Pool.MonitorsOf(p.Endpoint).Names()
	i := slices.Index(names, m.Name)
	if i < 0 {
		probeOf := func(m *monitor.Monitor) string { return new(m.WithDefaults()).Fingerprint() }
		i = slices.IndexFunc(names, func(name string) bool { return probeOf(&s.Monitors.Ref(name).Spec) == probeOf(m) })
	}

	if i < 0 {
		return nil
	}
	return s.Verdicts.Ref(policy.CheckID(p.Pool, p.Endpoint, names[i]))
}

// copyVerdicts copies the verdicts on a check and on its addresses to another check.
func (tx *txn) copyVerdicts(before *policy.State, from, to string) {
	before.Verdicts.Ascend(from, func(id string, v policy.Verdict) bool {
		if check, _ := policy.SplitCheckID(id); check != from {
			return false
		}

		v.Check = to + strings.TrimPrefix(id, from)
		v.Rivals = nil // the leader names them again
		tx.Verdicts.Set(v.Check, v)
		return true
	})
}
