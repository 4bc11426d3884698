package assess

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A Service says what the clients of a service get.
type Service struct {
	*snapshot.Service
	Outage *Outage // nil if all clients get some of the usual endpoints

	*Usage
}

// Usage is what identically steered services have in common.
type Usage struct {
	// Errors is true if some clients get endpoints that are down, unreliable, overloaded or fail most requests, or a
	// disputed primary.
	Errors bool
	// Weakened is true if some of its endpoints are down or unreliable, or minAvailable is not met, even if no client
	// suffers from that.
	Weakened bool
	// Available counts the endpoints that work and are not drained, out of Endpoints.
	Available, Endpoints int

	places []Finding // about the places that have its clients
}

// has reports whether a place in use has a finding that puts services in a state.
func (u *Usage) has(state State) bool {
	return slices.ContainsFunc(u.places, func(f Finding) bool { return f.Code.Kind().State == state })
}

// ServesUnknown reports whether some clients get endpoints whose verdicts are pending or frozen, if only as a fallback.
func (u *Usage) ServesUnknown() bool { return u.has(StateUnknown) }

// Services returns the judgement of every service, in the snapshot's order. The caller must not modify it.
func (a *Assessment) Services() []Service { return a.services() }

func (a *Assessment) judgeServices() []Service {
	outages := map[string]*Outage{}
	for _, o := range a.Outages() {
		outages[o.Detail.Service] = o
	}

	list := make([]Service, 0, a.snap.Services.Len())
	known := make(map[*atomic.Value]*Usage, a.snap.Services.Len())
	for svc, tiers := range a.snap.Tiers {
		u := known[svc.Common]
		if u == nil {
			u = &Usage{Weakened: tiers.Has(steer.BelowMin)}
			known[svc.Common] = u

			served := servedBy(svc)
			for _, p := range svc.Pools() {
				a.addPool(u, p, served)
			}
		}
		list = append(list, Service{svc, outages[svc.ID], u})
	}

	return list
}

// findingsInPools returns the findings about those pools in use that match selects, and about their regions. It
// evaluates no other pool.
func (a *Assessment) findingsInPools(match func(*steer.Pool) bool) []Finding {
	var list []Service
	known := map[*atomic.Value]*Usage{}
	for _, svc := range a.snap.Services.All() {
		if !slices.ContainsFunc(svc.Pools(), match) {
			continue
		}

		if known[svc.Common] == nil {
			known[svc.Common] = &Usage{}
			served := servedBy(svc)
			for _, p := range svc.Pools() {
				if match(p) {
					a.addPool(known[svc.Common], p, served)
				}
			}
		}
		list = append(list, Service{Service: svc, Usage: known[svc.Common]})
	}

	return findingsOf(list)
}

// servedBy returns a function that reports whether a service answers with an endpoint. It does its work at the first
// call, which most services never need.
func servedBy(svc *snapshot.Service) func(endpoint string) bool {
	var served map[string]bool
	return func(endpoint string) bool {
		if served == nil {
			served = map[string]bool{}
			svc.EachServedEndpoint(func(id string, _ uint32) { served[id] = true })
		}
		return served[endpoint]
	}
}

// addPool adds one of a service's pools to u.
func (a *Assessment) addPool(u *Usage, p *steer.Pool, served func(string) bool) {
	first := len(u.places)
	add := func(f Finding) {
		if !slices.ContainsFunc(u.places[first:], func(g Finding) bool { return g.Code == f.Code && g.Target == f.Target }) {
			u.places = append(u.places, f)
			u.Errors = u.Errors || f.Code.Kind().State == StateDegraded
		}
	}

	u.Errors = u.Errors || a.Disputed(p.Name)
	for i := range p.Members {
		m, condition := &p.Members[i], a.Endpoint(p, i)
		a.count(u, m, condition)

		detected := a.byPlace().at(p, m)
		if (condition == Working && m.Status == policy.Up && len(detected) == 0) || !served(m.ID) {
			continue
		}

		for _, f := range detected {
			add(f)
		}
		if f, ok := a.findingInUse(p, i, condition); ok {
			add(f)
		}
	}

	if u.Weakened {
		if f, ok := a.depletion(p, served); ok {
			add(f)
		}
	}
}

// count counts a member in u, whether or not it has clients.
func (a *Assessment) count(u *Usage, m *steer.Member, condition Code) {
	u.Endpoints++
	waits := condition == Standby && m.Forced == ""
	switch {
	case m.Drained != "":
	case m.Failures.Impaired, m.Status == policy.Down && !waits:
		u.Weakened = true
	case m.Status == policy.Up && !a.frozen(m), waits:
		u.Available++
	}
}

// findingInUse returns the finding about a pool whose member i has clients, if the member's condition calls for one.
func (a *Assessment) findingInUse(p *steer.Pool, i int, condition Code) (Finding, bool) {
	m := &p.Members[i]
	if condition == Standby || (m.Status == policy.Down && condition != Unreliable) {
		condition = Down
	}

	f := newFinding(condition, "pool/"+p.Name)
	f.Since, f.Planned = m.Since, m.Forced != ""
	switch {
	case condition == Unreliable:
		f.Since = m.Failures.Since
		f.Text = "clients get unreliable servers of pool " + p.Name
		if m.Drained == "" && a.PoolIncident(p).Unreliable() {
			f.Severity = policy.SeverityCritical
		}
	case condition == Down:
		f.Planned = f.Planned || a.returning(p, i)
		f.Text = "clients get servers of pool " + p.Name + " that are down"
	case a.frozen(m):
		f.Since = 0
		f.Text = "clients get servers of pool " + p.Name + " that too few nodes can probe"
	case m.Pending:
		f.Text = "clients get servers of pool " + p.Name + " whose health is not known yet"
	case condition == Unmonitored:
		f.Text = "clients get servers of pool " + p.Name + " that are not monitored"
	default:
		return f, false
	}
	return f, true
}

// depletion returns the finding about a pool whose clients crowd on the servers that it has left. Databases and
// exclusive pools are meant to serve from few.
func (a *Assessment) depletion(p *steer.Pool, served func(string) bool) (f Finding, ok bool) {
	var since int64
	lost, left := 0, 0
	for i := range p.Members {
		switch m := &p.Members[i]; {
		case m.Drained != "":
		case m.Status == policy.Down && m.Forced == "":
			lost++
			since = max(since, m.Since)
		case m.Status != policy.Down:
			left++
		}
	}

	inUse := func(m steer.Member) bool {
		return m.Status != policy.Down && m.Role == "" && !m.Primary && served(m.ID)
	}
	if lost == 0 || (lost <= left && left >= p.Min) || !slices.ContainsFunc(p.Members, inUse) {
		return f, false
	}

	f = newFinding(Depleted, "pool/"+p.Name)
	f.Since = since
	f.Text = fmt.Sprintf("pool %s has lost %d of its %d servers", p.Name, lost, len(p.Members))
	if p.Panic != "" {
		f.Cause = "it is in panic mode, so clients also get those that are down"
	}

	exclusive, _ := a.selection(p)
	return f, !exclusive
}

// Disputed reports whether a pool has competing primaries. A promotion also makes two, but only for a moment.
func (a *Assessment) Disputed(pool string) bool {
	primary := a.snap.Primary(pool)
	return primary.Alarmed && len(primary.Rivals) > 0
}
