package metrics

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// healthState is the condition of an endpoint, pool or service, as exported in the state label.
type healthState int

const (
	stateUp healthState = iota
	stateDegraded
	stateDown
	stateDrained
	stateUnknown // endpoints only
	numStates
)

var stateNames = [numStates]string{"up", "degraded", "down", "drained", "unknown"}

// labelOf returns the label for the state of an endpoint or pool.
func labelOf(state assess.State) healthState {
	return healthState(slices.Index(stateNames[:], string(state)))
}

// stateCounts counts objects by healthState.
type stateCounts [numStates]int

func (c *stateCounts) sum() (n int) {
	for _, count := range c {
		n += count
	}
	return n
}

// summary is the result of one pass over a snapshot: totals of all objects, and a row for each object that has its own
// series.
type summary struct {
	allServices, allPools, allEndpoints stateCounts
	regions                             map[string]*stateCounts
	unreliablePools                     int
	findings                            map[findingLabels]int

	services  []serviceRow
	pools     []poolRow
	endpoints []endpointRow
}

// findingLabels holds the labels by which findings are counted.
type findingLabels struct {
	code     assess.Code
	severity policy.Severity
	planned  bool
}

// serviceRow holds the values that are exported for one service.
type serviceRow struct {
	id      string
	state   healthState
	service *snapshot.Service
}

// poolRow holds the values that are exported for one pool.
type poolRow struct {
	name      string
	state     healthState
	panics    bool
	failures  policy.Incident // of the pool as a whole
	endpoints stateCounts
}

// endpointRow holds the values that are exported for one endpoint.
type endpointRow struct {
	id, region string
	state      healthState
}

// summarize counts the health states in a snapshot, and builds rows for the objects that have their own series.
func summarize(p *published, c *Config, logs assess.Logs) *summary {
	s := &summary{regions: map[string]*stateCounts{}, findings: map[findingLabels]int{}}
	a := assess.WithLogs(p.snap, 0, logs)
	simulated := p.snap.State.OutageControls()
	s.addPools(a, p.snap, c, simulated)
	for _, service := range a.Services() {
		state := serviceState(service, simulated)
		s.allServices[state]++
		if p.exports(service.ID) {
			s.services = append(s.services, serviceRow{service.ID, state, service.Service})
		}
	}

	s.findings[findingLabels{assess.Overloaded, policy.SeverityCritical, false}] = 0 // so that the metric always exists
	for _, f := range a.Findings() {
		s.findings[findingLabels{f.Code, f.Severity, f.Planned}]++
	}
	return s
}

// addPools adds all pools and endpoints to s. simulated holds the controls of simulated outages.
func (s *summary) addPools(a *assess.Assessment, snap *snapshot.Snapshot, c *Config, simulated []string) {
	listed, endpoints := map[string]bool{}, 0
	for _, at := range c.listedServices(snap) {
		for _, pool := range snap.Services.At(at).Pools() {
			listed[pool.Name] = true
		}
	}

	for _, pool := range snap.Pools() {
		endpoints += len(pool.Members)
	}

	most := limitOrDefault(c.MaxEndpoints)
	for _, pool := range snap.Pools() {
		pool = withoutForces(pool, simulated)
		counts, tally := s.addEndpoints(a, pool, endpoints <= most || listed[pool.Name])
		state := labelOf(a.PoolState(pool, &tally))
		if state == stateUnknown { // pools have no such label
			state = stateUp
		}

		s.allPools[state]++
		failures := a.PoolIncident(pool)
		if failures.Unreliable() {
			s.unreliablePools++
		}
		if snap.State.Pools.Len() <= most || listed[pool.Name] {
			s.pools = append(s.pools, poolRow{pool.Name, state, pool.Panic != "", failures, counts})
		}
	}
}

// withoutForces returns a pool in which the members that some controls force have their measured status. Alerts follow
// these metrics, and a simulated outage must fire none.
func withoutForces(pool *steer.Pool, controls []string) *steer.Pool {
	forced := func(m steer.Member) bool { return slices.Contains(controls, m.Forced) }
	if len(controls) == 0 || !slices.ContainsFunc(pool.Members, forced) {
		return pool
	}

	measured := *pool
	measured.Members = slices.Clone(pool.Members)
	for i, m := range pool.Members {
		if forced(m) {
			measured.Members[i].Status = m.Measured
			measured.Members[i].Remarks = new(*m.Remarks)
			measured.Members[i].Forced = ""
		}
	}

	measured.UpdatePanic()
	return &measured
}

// addEndpoints adds a pool's endpoints to the totals, and to the rows if rows is set. It returns the pool's counts.
func (s *summary) addEndpoints(a *assess.Assessment, pool *steer.Pool, rows bool) (counts stateCounts, tally assess.Tally) {
	for i := range pool.Members {
		m := &pool.Members[i]
		state := labelOf(tally.AddMember(a, pool, i))
		if s.regions[m.Region] == nil {
			s.regions[m.Region] = new(stateCounts)
		}

		counts[state]++
		s.allEndpoints[state]++
		s.regions[m.Region][state]++
		if rows {
			s.endpoints = append(s.endpoints, endpointRow{m.ID, m.Region, state})
		}
	}

	return counts, tally
}

// serviceState returns the label for a service's assessment. A working last resort counts as down, unless one of the
// simulated controls sends the clients there.
func serviceState(service assess.Service, simulated []string) healthState {
	isSimulated := func(control string) bool { return slices.Contains(simulated, control) }

	switch o := service.Outage; {
	case o != nil && o.Code == assess.OnLastResort && o.Planned && slices.ContainsFunc(o.Detail.Controls, isSimulated):
		return stateDegraded
	case o != nil && o.Severity == policy.SeverityCritical && o.State() != assess.StateDegraded:
		return stateDown
	case o != nil && o.Code == assess.OnDrained:
		return stateDrained
	case service.Errors, service.Weakened:
		return stateDegraded
	}
	return stateUp
}
