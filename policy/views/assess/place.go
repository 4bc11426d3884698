package assess

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// A Place is an endpoint, pool or region as its probes find it, whether or not it has clients.
type Place struct {
	Target  string
	Down    bool
	Planned bool  // what has failed is drained or just undrained, or is a primary in a switchover
	Since   int64 // of an endpoint's verdict, or of the latest failure among the endpoints
	Pools   []string
	Regions []string

	Up          bool           // it is an endpoint that passes its probes
	Failed, All int            // endpoints
	Verdict     policy.Verdict // the decisive one, if it is an endpoint that is down

	// Incident is set while an endpoint or a whole pool is unreliable or on probation.
	Incident policy.Incident
	// Flaps is true if endpoints are down by chance during an incident. They are not Failed.
	Flaps bool
	// Unmonitored is true for a pool that has enough endpoints only with those that have no monitor.
	Unmonitored bool
	// Tie is set if a pool or endpoint is down because several servers pass an exclusive monitor, and says so.
	Tie string
	// Missed is set for a pool whose probes alone would page nobody, but that is down because a service sends it no
	// clients. It holds the IDs of the failed, undrained endpoints that the pool would need.
	Missed []string
	// Domain says why some of those count as down with their failure domain, if any do.
	Domain string

	failedDrained int
	tally         Tally // by the probes alone, so that no control ends a notice
}

// add counts an endpoint.
func (p *Place) add(e *Place, standby, monitored bool) {
	state := StateUnknown
	if e.Down {
		state = StateDown
	} else if e.Up {
		state = StateUp
	}
	p.tally.add(state, standby, monitored)

	p.All++
	p.Flaps = p.Flaps || e.Flaps
	if e.Down {
		p.Failed++
		p.Since = max(p.Since, e.Since)
	}
	if e.Down && e.Planned {
		p.failedDrained++
	}
}

// EachPlace calls visit for each monitored endpoint, each pool that has endpoints, and then each region that has
// monitored ones.
func (a *Assessment) EachPlace(visit func(Place)) {
	regions := map[string]*Place{}
	for _, p := range a.snap.Pools() {
		if len(p.Members) > 0 {
			visit(a.visitPool(p, regions, visit))
		}
	}

	for _, r := range regions {
		byChance := r.Flaps && r.Failed == 0
		r.Down = r.tally.Region(false) == StateDown || (a.snap.DownDomain(r.Target) != "" && !byChance)
		r.Planned = r.failedDrained == r.Failed
		visit(*r)
	}
}

// visitPool visits a pool's endpoints, counts them in their regions, and returns the pool.
func (a *Assessment) visitPool(p *steer.Pool, regions map[string]*Place, visit func(Place)) Place {
	pool := Place{Target: "pool/" + p.Name, Pools: []string{p.Name}, Tie: a.tie(p)}
	for i := range p.Members {
		m, condition := &p.Members[i], a.Endpoint(p, i)
		e := Place{Target: m.ID, Since: m.Since, Planned: a.inMaintenance(p, i), Pools: pool.Pools, Incident: a.incident(p, i)}
		measured := a.measuredHere(p, i)
		e.Flaps = m.Measured == policy.Down && a.flaps(p, i, e.Incident)
		e.Down = measured == policy.Down && condition != Standby && !e.Flaps
		if e.Down {
			spec, endpoint := a.spec(p, i)
			e.Verdict, _ = a.state.DecisiveVerdict(spec, endpoint, nil)
		}
		if e.Verdict.Waits == policy.WaitsForRival {
			e.Tie = pool.Tie
		}

		e.Up = measured == policy.Up || condition == Standby
		monitored := m.Measured != policy.Unknown || a.monitored(p, i)
		pool.add(&e, condition == Standby, monitored)
		if m.Region != "" && !slices.Contains(pool.Regions, m.Region) {
			pool.Regions = append(pool.Regions, m.Region)
		}
		if !monitored {
			continue
		}

		if m.Region != "" {
			e.Regions = []string{m.Region}
			if regions[m.Region] == nil {
				regions[m.Region] = &Place{Target: "region/" + m.Region, Regions: e.Regions}
			}

			r := regions[m.Region]
			r.add(&e, condition == Standby, monitored)
			if n := len(r.Pools); n == 0 || r.Pools[n-1] != p.Name {
				r.Pools = append(r.Pools, p.Name)
			}
		}
		visit(e)
	}

	pool.Incident = a.PoolIncident(p)
	pool.Unmonitored = pool.tally.unmonitored > 0 && !pool.tally.enough(pool.tally.usable()-pool.tally.unmonitored, p.Min)
	pool.Down = pool.tally.Pool(p.Min) == StateDown
	planned := pool.failedDrained == pool.Failed || InSwitchover(a.state, p.Name)
	switch failed := a.failedMembers(p); {
	case (!pool.Down || planned) && a.deserted(p, failed):
		a.markDeserted(&pool, p, failed)
	case pool.Down:
		pool.Planned = planned
	default:
		pool.Planned = !slices.ContainsFunc(p.Members, func(m steer.Member) bool { return m.Drained == "" })
	}
	return pool
}

// measuredHere returns a member's measured status, with the failures that this node has found in island mode.
func (a *Assessment) measuredHere(p *steer.Pool, i int) policy.Status {
	if len(a.snap.LocallyDown()) == 0 {
		return p.Members[i].Measured
	}

	spec, endpoint := a.spec(p, i)
	return a.state.Health(spec, endpoint, a.snap.LocallyDown()).Status
}

// deadAfter is how long an unreliable endpoint that passes no probes must be down before that is more than chance.
const deadAfter = 15 * time.Second

// flaps reports whether a member that is down may be so by chance.
func (a *Assessment) flaps(p *steer.Pool, i int, incident policy.Incident) bool {
	if !incident.Unreliable() || a.reliablyDown(p, i) {
		return false
	}

	dead := incident.Avoided && !incident.Flaky && a.now-p.Members[i].Since >= int64(deadAfter)
	return !dead
}

// PoolIncident returns the incident of a pool as a whole. Its FailureVerdict is nil if there is none.
func (a *Assessment) PoolIncident(p *steer.Pool) policy.Incident {
	if !a.incidents()[p.Name] {
		return policy.Incident{}
	}
	return a.state.PoolIncident(&a.state.Pools.Ref(p.Name).Spec)
}

// InSwitchover reports whether a pool may be without a primary because its primary was drained.
func InSwitchover(s *policy.State, pool string) bool {
	h, _ := s.Handovers.Get(pool)
	primary, _ := s.Primaries.Get(pool)
	waits := h.Phase == policy.HandoverWaiting && h.Problem == "" && s.Clock-primary.Lost < int64(safety.PrimaryGrace)
	return waits || h.Phase == policy.HandoverSwitching
}

// Incidents returns a finding for each pool that is unreliable or regains its clients, and for each such endpoint of the
// other pools. It is critical where that of Findings is and nobody planned it, a warning if clients avoid the place, and
// otherwise a note. What is down is left out.
func (a *Assessment) Incidents() (list []Finding) {
	if len(a.incidents()) == 0 {
		return nil
	}

	critical := map[string]bool{}
	for _, f := range withCode(Unreliable, a.findingsInPools(func(p *steer.Pool) bool { return a.incidents()[p.Name] })) {
		critical[f.Target] = f.Severity == policy.SeverityCritical && !f.Planned
	}

	add := func(target, name string, i policy.Incident) {
		f := Finding{Code: Unreliable, Severity: policy.SeverityNote, Target: target, Since: i.Began}
		f.Text = fmt.Sprintf("%s is %s; %s", name, i.Text(), i.Effect())
		if critical[f.Target] {
			f.Severity = policy.SeverityCritical
		} else if i.Avoided {
			f.Severity = policy.SeverityWarning
		}
		list = append(list, f)
	}

	for _, p := range a.snap.Pools() {
		whole := a.PoolIncident(p)
		for i := range p.Members {
			own := a.incident(p, i)
			if !own.Impaired() || a.Endpoint(p, i) == Down {
				continue
			}
			if whole.Impaired() {
				add("pool/"+p.Name, "pool "+p.Name, whole)
				break
			}

			id := p.Members[i].ID
			add(id, a.servers.Target(id), own)
		}
	}

	return list
}

// FailingInUse returns, by service, the pools of which it answers with endpoints that are unreliable, or down in a spread.
// It evaluates no other pool.
func (a *Assessment) FailingInUse() map[string][]string {
	spread := map[string]bool{}
	for _, p := range a.snap.Pools() {
		if slices.ContainsFunc(p.Members, failsInSpread) {
			spread[p.Name] = true
		}
	}

	pools := map[string][]string{}
	for _, f := range a.findingsInPools(func(p *steer.Pool) bool { return spread[p.Name] || a.incidents()[p.Name] }) {
		pool := strings.TrimPrefix(f.Target, "pool/")
		if f.Code != Unreliable && (f.Code != Down || !spread[pool]) {
			continue
		}

		for _, id := range f.Services {
			pools[id] = append(pools[id], pool)
		}
	}
	return pools
}
