package node

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// checkList is the checks of one configuration, in order of their ids, and where each is.
type checkList struct {
	checks []policy.Check
	index  map[uint64]int   // by Check.Key
	of     map[string][]int // by endpoint id: the places of its checks

	ranged    []bool // by check: a service with a range of TTLs rests on it
	anyRanged bool

	vantages []health.Assigned
	assigned [][]int32 // by check: those of the vantages that probe it; nil: all

	notesOnce sync.Once
	notes     []string
}

func listOf(s *policy.State) *checkList {
	checks := s.Checks()
	l := &checkList{checks: checks, index: make(map[uint64]int, len(checks)), of: make(map[string][]int, len(checks))}
	for i := range checks {
		l.of[checks[i].Endpoint] = append(l.of[checks[i].Endpoint], i)
		l.index[checks[i].Key] = i
	}
	l.ranged, l.anyRanged = ranged(s, checks)
	l.vantages = health.Vantages(s)
	l.assigned = health.Assign(s, checks, l.vantages)
	return l
}

// ranged says which checks a service with a range of TTLs rests on.
func ranged(s *policy.State, checks []policy.Check) (of []bool, any bool) {
	pools := map[string]bool{}
	for _, o := range s.Services.Refs {
		if !o.Spec.TTLRange().Fixed() {
			for name := range s.PoolsOf(&o.Spec) {
				pools[name] = true
			}
		}
	}
	of = make([]bool, len(checks))
	for i := range checks {
		pool, _, _ := strings.Cut(checks[i].ID, "/")
		of[i] = pools[pool]
	}
	return of, len(pools) > 0
}

// rule is how the opinions of the assigned vantages become verdicts.
func (l *checkList) rule(reachable bool) health.Rule {
	return health.Rule{Assigned: l.vantages, Of: l.assigned, Reachable: reachable}
}

// mine lists the checks that a vantage is assigned to.
func (l *checkList) mine(id string) []policy.Check {
	return health.Workload(l.checks, l.rule(true), id, nil)
}

// lossNotes describes the monitors that the loss of a region or provider would slow down or stop. s must be a state with this list.
func (l *checkList) lossNotes(s *policy.State) []string {
	l.notesOnce.Do(func() { l.notes = health.DescribeLosses(health.Losses(s), health.Never, health.Delayed, health.Island) })
	return l.notes
}

// align puts opinions in order of the checks. What is of no check of the list, or
// of another revision of it, is left out.
func (l *checkList) align(opinions []policy.Opinion) []policy.Opinion {
	aligned := make([]policy.Opinion, len(l.checks))
	for i := range opinions {
		o := &opinions[i]
		at := i // of the same configuration: nothing has to be looked up
		if i >= len(aligned) || l.checks[i].Key != o.Key {
			var ok bool
			if at, ok = l.index[o.Key]; !ok {
				continue
			}
		}
		aligned[at] = *o
	}
	return aligned
}

// find is where a check is in the list, or -1.
func (l *checkList) find(id string) int {
	i, ok := slices.BinarySearchFunc(l.checks, id, func(c policy.Check, id string) int { return strings.Compare(c.ID, id) })
	if !ok {
		return -1
	}
	return i
}

// get is a check, or nil.
func (l *checkList) get(id string) *policy.Check {
	if at := l.find(id); at >= 0 {
		return &l.checks[at]
	}
	return nil
}

// checkCache keeps the list of checks for as long as all that it is made from stays the same.
type checkCache struct {
	mu       sync.Mutex
	sums     [4]uint64
	pools    *policy.Tree[policy.Object[policy.Pool]]
	services *policy.Tree[policy.Object[policy.Service]]
	list     *checkList
}

func (c *checkCache) of(s *policy.State) *checkList {
	c.mu.Lock()
	defer c.mu.Unlock()
	sums := [4]uint64{s.Members.Sum(), s.Regions.Sum(), s.Monitors.Sum(), s.Templates.Sum()}
	if c.list == nil || c.sums != sums || slices.ContainsFunc(s.Pools.Touched(c.pools), func(name string) bool {
		was, is := c.pools.Ref(name), s.Pools.Ref(name)
		return was != nil && was.Spec.Monitored() || is != nil && is.Spec.Monitored()
	}) || slices.ContainsFunc(s.Services.Touched(c.services), func(id string) bool {
		return !maps.Equal(monitoredPools(s, c.services.Ref(id)), monitoredPools(s, s.Services.Ref(id)))
	}) {
		c.list = listOf(s)
	}
	c.sums, c.pools, c.services = sums, s.Pools, s.Services
	return c.list
}

// monitoredPools is all that a service contributes to a list of checks: the monitored pools that it uses, each with
// whether the service's TTL is fixed. o may be nil.
func monitoredPools(s *policy.State, o *policy.Object[policy.Service]) map[string]bool {
	if o == nil {
		return nil
	}
	pools := map[string]bool{}
	for name := range s.PoolsOf(&o.Spec) {
		if p := s.Pools.Ref(name); p != nil && p.Spec.Monitored() {
			pools[name] = o.Spec.TTLRange().Fixed()
		}
	}
	return pools
}

// assignedTo reports whether the member id is one of a check's own vantages, as opposed to a stand-in.
func (l *checkList) assignedTo(check int, id string) bool {
	who := l.assigned[check]
	return who == nil || slices.ContainsFunc(who, func(i int32) bool { return l.vantages[i].ID == id })
}
