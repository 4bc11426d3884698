package assess

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// An Impact is what real failures do to some identically steered services. It leaves out the effects of drains, forced
// states and drills.
type Impact struct {
	Services []string
	State    State   // StateUp if no failure has moved clients out of a pool
	Outage   *Outage // of the first service; nil if there is none, or it is planned
	Failures []Failure
	Moves    []snapshot.Diversion
}

// A Failure is an endpoint, pool or region with a kind of finding that gives clients errors.
type Failure struct {
	Code     Code
	Target   string
	Site     snapshot.Site
	Since    int64  // on the state's clock; 0 if the state does not record it
	Why      string // what the probes or the load reports say
	Effect   Effect
	Absorbed bool // it has no effect, because the rest of its pool has its clients
	Regional bool // its whole region has failed in the same way
}

// Impacts returns the state of each of a.Services, as Trace does, and the impacts on those that have real failures.
func (t *Tracer) Impacts(a *Assessment) (states []State, list []*Impact) {
	states, causes := t.Trace(a)
	regional := map[Fault]bool{}
	for _, c := range causes {
		regional[c.Fault] = c.Whole
	}

	t.mu.Lock()
	traced := t.known // Trace replaces this map, and never changes it afterwards
	t.mu.Unlock()

	type key struct {
		common *atomic.Value
		outage Code
	}
	known := map[key]*Impact{}
	for i, svc := range a.services() {
		if states[i] == StateUp && !svc.Weakened {
			continue
		}

		k := key{common: svc.Common}
		if svc.Outage != nil && !svc.Outage.Planned {
			k.outage = svc.Outage.Code
		}
		if known[k] == nil {
			all := traced[svc.Common]
			if all == nil {
				all = a.consequencesFor(svc.Service)
			}
			known[k] = a.impactOn(svc, all, regional)
			list = append(list, known[k])
		}
		known[k].Services = append(known[k].Services, svc.ID)
	}

	return states, slices.DeleteFunc(list, func(x *Impact) bool { return x.Outage == nil && len(x.Failures) == 0 })
}

// impactOn returns the part of a service's trouble that nobody planned.
func (a *Assessment) impactOn(svc Service, all *consequences, regional map[Fault]bool) *Impact {
	all = a.unplanned(svc.Service, all, svc.Outage == nil || svc.Outage.Planned)
	x := &Impact{Moves: all.diversions}
	if svc.Outage != nil && !svc.Outage.Planned {
		x.Outage = svc.Outage
	}

	for _, f := range svc.places {
		if k := f.Code.Kind(); k.findPlaces != nil && k.State == StateDegraded && !f.Planned {
			x.Failures = append(x.Failures, Failure{Code: f.Code, Target: f.Target, Since: f.Since, Effect: ServesErrors})
		}
	}

	served := servedBy(svc.Service)
	for _, p := range svc.Pools() {
		if a.Disputed(p.Name) {
			const why = "several servers claimed to be the primary"
			x.Failures = append(x.Failures, Failure{Code: Unreliable, Target: "pool/" + p.Name, Why: why, Effect: ServesErrors})
		}

		for _, c := range all.list {
			if c.Site.Pool == p.Name {
				whole := regional[c.inRegion()]
				x.Failures = append(x.Failures, a.failuresIn(p, c, whole, served)...)
			}
		}
	}

	errors := slices.ContainsFunc(x.Failures, func(f Failure) bool { return f.Effect == ServesErrors })
	x.State = stateOf(x.Outage, &Usage{Errors: errors}, len(x.Moves) > 0)
	return x
}

// unplanned returns the consequences of the real failures alone. It takes the controls as given, so it also finds the
// clients that a drain has moved to a place that then failed. excused is true if the service has no unplanned outage.
func (a *Assessment) unplanned(svc *snapshot.Service, all *consequences, excused bool) *consequences {
	isOther := func(c consequence) bool { return c.Code != Down && c.Code != Unreliable && c.Code != Overloaded }
	if !slices.ContainsFunc(all.list, isOther) {
		return all
	}

	rest, served := &consequences{}, servedBy(svc)
	failed := map[string]bool{}
	for _, c := range all.list {
		for _, m := range c.members {
			switch {
			case !isOther(c):
				failed[m.ID] = true
				rest.addMember(c.Fault, m, served(m.ID), c.Code)
			case !served(m.ID), excused && c.Code == Recovering:
			case m.Measured == policy.Down:
				rest.addMember(Fault{Code: Down, Site: c.Site}, m, true, Down)
			case failsPartly(*m):
				rest.addMember(Fault{Code: Unreliable, Site: c.Site}, m, true, Unreliable)
			}
		}
	}

	for _, d := range a.snap.Diversions(svc, func(_ *steer.Pool, m *steer.Member) bool { return failed[m.ID] }) {
		rest.addDiversion(d)
	}
	return rest
}

// failuresIn returns a fault of a pool as one failure if it covers the pool, and otherwise as one for each endpoint.
func (a *Assessment) failuresIn(p *steer.Pool, c consequence, regional bool, served func(string) bool) (list []Failure) {
	f := Failure{Code: c.Code, Target: "pool/" + p.Name, Site: c.Site, Effect: c.effect, Regional: regional}
	if len(c.members) == 0 {
		return []Failure{f}
	}

	if len(c.members) == len(p.Members) {
		last := slices.MaxFunc(c.members, func(x, y *steer.Member) int { return cmp.Compare(x.Since, y.Since) })
		f.Since, f.Why = a.onset(p, last, c.Code)
		return []Failure{f}
	}

	f.Absorbed = c.effect == NoEffect && slices.ContainsFunc(p.Members, func(m steer.Member) bool {
		return !m.Primary && served(m.ID)
	})
	for _, m := range c.members {
		f.Target = m.ID
		f.Since, f.Why = a.onset(p, m, c.Code)
		list = append(list, f)
	}
	return list
}

// FailureOf returns the failure of member i of a pool, whatever the controls on it, and reports whether it has one. The
// fields that depend on a service are not set.
func (a *Assessment) FailureOf(p *steer.Pool, i int) (f Failure, failed bool) {
	m := &p.Members[i]
	f = Failure{Code: a.Endpoint(p, i), Target: m.ID, Site: snapshot.Site{Pool: p.Name, Region: m.Region}}
	if f.Code != Down && f.Code != Unreliable {
		return Failure{}, false
	}

	f.Since, f.Why = a.onset(p, m, f.Code)
	return f, true
}

// onset returns when and why a member of a pool became Down or Unreliable.
func (a *Assessment) onset(p *steer.Pool, m *steer.Member, code Code) (since int64, why string) {
	pool, e := a.spec(p, slices.IndexFunc(p.Members, func(other steer.Member) bool { return other.ID == m.ID }))
	switch incident := a.state.IncidentOf(pool, e); {
	case code == Unreliable && incident.FailureVerdict != nil:
		return incident.Began, fmt.Sprintf("%d%% of probes failed", incident.Rate)
	case m.Measured != policy.Down:
		return 0, m.Why
	}

	v, _ := a.state.DecisiveVerdict(pool, e, nil)
	if v.Waits == policy.WaitsForRival {
		return m.Since, a.tie(p)
	}
	return m.Since, cmp.Or(snapshot.BallotError(v.Ballots), m.Why)
}
