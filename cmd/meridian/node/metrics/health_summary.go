package metrics

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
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

	services  []serviceRow
	pools     []poolRow
	endpoints []endpointRow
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
func summarize(p *published, c *Config) *summary {
	s := &summary{regions: map[string]*stateCounts{}}
	failing := s.addPools(p.snap, c)
	for service, tiers := range p.snap.Tiers {
		state := serviceState(service, tiers, failing)
		s.allServices[state]++
		if p.exports(service.ID) {
			s.services = append(s.services, serviceRow{service.ID, state, service})
		}
	}
	return s
}

// addPools adds all pools and endpoints to s, and returns the pools that are unreliable or have endpoints down.
func (s *summary) addPools(snap *snapshot.Snapshot, c *Config) (failing map[string]bool) {
	listed, endpoints := map[string]bool{}, 0
	for _, at := range c.listedServices(snap) {
		for _, pool := range snap.Services.At(at).Pools() {
			listed[pool.Name] = true
		}
	}

	for _, pool := range snap.Pools() {
		endpoints += len(pool.Members)
	}

	most, impaired := limitOrDefault(c.MaxEndpoints), impairedEndpoints(snap.State)
	unreliable := map[string]*policy.Pool{}
	for _, pool := range snap.State.PoolsInIncident() {
		unreliable[pool.Name] = pool
	}

	failing = map[string]bool{}
	for _, pool := range snap.Pools() {
		counts := s.addEndpoints(pool, impaired, endpoints <= most || listed[pool.Name])
		state := poolState(pool, counts)
		s.allPools[state]++
		var failures policy.Incident
		if unreliable[pool.Name] != nil {
			failures = snap.State.PoolIncident(unreliable[pool.Name])
		}
		if failures.Unreliable() {
			s.unreliablePools++
		}
		if counts[stateDown] > 0 || failures.Impaired() {
			failing[pool.Name] = true
		}
		if snap.State.Pools.Len() <= most || listed[pool.Name] {
			s.pools = append(s.pools, poolRow{pool.Name, state, pool.Panic != "", failures, counts})
		}
	}

	return failing
}

// addEndpoints adds a pool's endpoints to the totals, and to the rows if rows is set. It returns the pool's counts.
func (s *summary) addEndpoints(pool *steer.Pool, impaired map[string]bool, rows bool) (counts stateCounts) {
	for i := range pool.Members {
		m := &pool.Members[i]
		state := endpointState(m, impaired[m.ID])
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

	return counts
}

// impairedEndpoints finds the endpoints with a check that is down, unreliable or still recovering.
func impairedEndpoints(s *policy.State) map[string]bool {
	found := map[string]bool{}
	for check, v := range s.Verdicts.Refs {
		if v.Status == policy.Down || (v.Status == policy.Up && v.Ramp < 100) || v.Failures.Impaired() {
			endpoint, _, _ := strings.Cut(check, "@")
			found["endpoint/"+endpoint] = true
		}
	}
	return found
}

// endpointState classifies an endpoint in the same way as the API's health list.
func endpointState(m *steer.Member, impaired bool) healthState {
	switch {
	case m.Drained != "":
		return stateDrained
	case m.Unfit && m.Forced == "": // a standby, out of answers only because its monitor wants the primary
		return stateUp
	case m.Status == policy.Down:
		return stateDown
	case m.Status == policy.Unknown:
		return stateUnknown
	case impaired:
		return stateDegraded
	}

	return stateUp
}

// poolState classifies a pool. It is down or drained only if fewer than its minimum of endpoints are usable.
func poolState(pool *steer.Pool, endpoints stateCounts) healthState {
	short := endpoints[stateUp]+endpoints[stateDegraded]+endpoints[stateUnknown] < pool.Min
	switch {
	case short && endpoints[stateDown] > 0:
		return stateDown
	case short && endpoints[stateDrained] > 0:
		return stateDrained
	case endpoints[stateDown]+endpoints[stateDegraded] > 0:
		return stateDegraded
	}
	return stateUp
}

// serviceState classifies a service by its worst-served clients.
func serviceState(service *snapshot.Service, tiers snapshot.Tiers, failing map[string]bool) healthState {
	switch {
	case tiers.Has(steer.LastResort), tiers.Has(steer.DrainedDown), tiers.Has(steer.Withheld):
		return stateDown
	case tiers.Has(steer.Drained):
		return stateDrained
	case tiers.Has(steer.BelowMin),
		len(failing) > 0 && slices.ContainsFunc(service.Pools(), func(p *steer.Pool) bool { return failing[p.Name] }):
		return stateDegraded
	}
	return stateUp
}
