package whatif

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A Scenario is what would follow if some endpoints were up or down, whatever their verdicts: failure domains would fail
// or recover, standbys would take over, and failures without a monitor would go unnoticed. It is safe for concurrent use.
type Scenario struct {
	Unnoticed map[string]policy.Status // the endpoints that are assumed to be down, and have no monitor to find that

	state    *policy.State
	inputs   steer.PoolInputs         // with the failure domains that would count as down
	statuses map[string]policy.Status // those that monitors would find, including the standbys that come up
	toggled  map[string]bool          // the failure domains that would fail or recover
}

// NewScenario returns the scenario in which endpoints have some statuses, by ID, unless a control forces theirs. inputs
// are those without the assumption.
func NewScenario(s *policy.State, inputs steer.PoolInputs, statuses map[string]policy.Status) *Scenario {
	sc := &Scenario{state: s, inputs: inputs, statuses: map[string]policy.Status{}}
	maps.Copy(sc.statuses, statuses)
	sc.Unnoticed = RemoveUnnoticed(s, sc.statuses)

	sc.inputs.Domains = health.DownDomainsAssuming(s, inputs.Down, sc.statuses)
	sc.toggled = toggledDomains(inputs.Domains, sc.inputs.Domains)

	addSuccessors(s, sc.statuses, sc.inputs.Domains)
	return sc
}

// toggledDomains returns the failure domains that count as down in only one of two results of [health.DownDomains].
func toggledDomains(before, after map[string]string) map[string]bool {
	toggled := map[string]bool{}
	for domain := range before {
		if after[domain] == "" {
			toggled[domain] = true
		}
	}
	for domain := range after {
		if before[domain] == "" {
			toggled[domain] = true
		}
	}
	return toggled
}

// Resolve returns a pool as it would be, under the controls of a service or, for "", of none. answers holds the records
// of each endpoint.
func (sc *Scenario) Resolve(spec *policy.Pool, answers []steer.Answers, service string) *steer.Pool {
	inputs := sc.inputs
	inputs.Service = service
	return Assumption(sc.member).Apply(steer.NewPool(sc.state, spec, answers, inputs))
}

// Revise is like Resolve, but quicker. It takes the pool as it is in the scenario's state without the assumption, and
// returns that pool itself if nothing changes.
func (sc *Scenario) Revise(p *steer.Pool, service string) *steer.Pool {
	spec := &sc.state.Pools.Ref(p.Name).Spec
	if !sc.togglesDomainOf(spec) {
		return Assumption(sc.member).Apply(p)
	}

	revised := sc.Resolve(spec, p.Answers, service)
	revised.Pressure = p.Pressure // the caller may have resolved p without shedding
	return revised
}

// togglesDomainOf reports whether a failure domain of one of a pool's endpoints would fail or recover.
func (sc *Scenario) togglesDomainOf(pool *policy.Pool) bool {
	if len(sc.toggled) == 0 {
		return false
	}

	isToggled := func(domain string) bool { return sc.toggled[domain] }
	for i := range pool.Endpoints {
		if slices.ContainsFunc(sc.state.Domains(pool, &pool.Endpoints[i]), isToggled) {
			return true
		}
	}
	return false
}

// member is the [Assumption] for a pool that was resolved with the scenario's failure domains.
func (sc *Scenario) member(p *steer.Pool, i int) steer.Member {
	m := Statuses(sc.statuses)(p, i)
	if sc.statuses[m.ID] == policy.Up && m.Forced == "" {
		if why := sc.outageOf(p, i); why != "" {
			m.Assume(policy.Down)
			m.Measured = policy.Up
			m.Why = "assumed up, but " + why
		}
	}

	if _, ok := sc.Unnoticed[m.ID]; ok && m.Forced == "" && m.Status != policy.Down {
		m.Remarks = new(*m.Remarks)
		m.Unnoticed = true
		m.Why = "assumed down, but it has no monitor, so it keeps its clients"
	}
	return m
}

// outageOf returns why a failure domain of member i of a pool would count as down, or "" if none would.
func (sc *Scenario) outageOf(p *steer.Pool, i int) string {
	if len(sc.inputs.Domains) == 0 {
		return ""
	}

	spec := &sc.state.Pools.Ref(p.Name).Spec
	for _, domain := range sc.state.Domains(spec, &spec.Endpoints[i]) {
		if why := sc.inputs.Domains[domain]; why != "" {
			return why
		}
	}
	return ""
}

// RemoveUnnoticed removes from statuses, which is by endpoint ID, the failures that no monitor would find. It returns
// them.
func RemoveUnnoticed(s *policy.State, statuses map[string]policy.Status) map[string]policy.Status {
	unnoticed, seen := map[string]policy.Status{}, map[string]bool{}
	for id, status := range statuses {
		name := policy.PoolOf(id)
		if status != policy.Down || seen[name] {
			continue
		}

		seen[name] = true
		o, _ := s.Pools.Get(name)
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; o.Spec.MonitorsOf(e) == nil && statuses[policy.EndpointID(name, e.Name)] == policy.Down {
				unnoticed[policy.EndpointID(name, e.Name)] = policy.Down
			}
		}
	}

	for id := range unnoticed {
		delete(statuses, id)
	}
	return unnoticed
}

// addSuccessors adds to statuses, which is by endpoint ID, the standbys that would come up under an exclusive monitor: those
// that alone wait for the place of an endpoint that is assumed to be down. It leaves out those in the failure domains
// that count as down.
func addSuccessors(s *policy.State, statuses map[string]policy.Status, downDomains map[string]string) {
	successors := map[string]policy.Status{}
	for check, v := range s.Verdicts.Refs {
		survives := func(rival string) bool { return statuses[rival] != policy.Down }
		if v.Waits != policy.WaitsForRival || len(v.Rivals) == 0 || slices.ContainsFunc(v.Rivals, survives) {
			continue
		}

		name, _, _ := strings.Cut(check, "@")
		pool, endpoint, _ := strings.Cut(name, "/")
		if id := policy.EndpointID(pool, endpoint); statuses[id] != policy.Down && canSucceed(s, pool, endpoint, downDomains) {
			successors[id] = policy.Up
		}
	}
	maps.Copy(statuses, successors)
}

// canSucceed reports whether an endpoint exists, and is down only because another has its place.
func canSucceed(s *policy.State, pool, endpoint string, downDomains map[string]string) bool {
	o, _ := s.Pools.Get(pool)
	i := o.Spec.EndpointIndex(endpoint)
	if i < 0 {
		return false
	}

	e := &o.Spec.Endpoints[i]
	isDown := func(domain string) bool { return downDomains[domain] != "" }
	return health.IsStandby(s, &o.Spec, e) && !slices.ContainsFunc(s.Domains(&o.Spec, e), isDown)
}
