package vantage

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// CheckList holds the checks of one configuration, sorted by ID, with indexes and the vantages assigned to each.
type CheckList struct {
	Checks     []policy.Check
	byKey      map[uint64]int   // position by Check.Key
	ByEndpoint map[string][]int // positions by endpoint ID, without the checks of addresses
	AddressSum uint64           // changes with the checks of addresses, which no configuration revision covers
	Postponed  bool             // the list is empty, whatever the configuration; see Vantage.Postponed

	HasTTLRange []bool // by position: a service with a TTL range depends on the check
	AnyTTLRange bool

	Vantages []health.Vantage
	Assigned [][]int32 // by position: indexes of the vantages that probe it; nil for all

	notesOnce sync.Once
	notes     []string
}

// NewCheckList builds the check list of a state.
func NewCheckList(s *policy.State) *CheckList { return newCheckList(s, s.AllChecks()) }

func newCheckList(s *policy.State, checks []policy.Check) *CheckList {
	l := &CheckList{Checks: checks, byKey: make(map[uint64]int, len(checks)), ByEndpoint: make(map[string][]int, len(checks))}
	for i := range checks {
		c := &checks[i]
		l.byKey[c.Key] = i
		if !c.Address.IsValid() {
			l.ByEndpoint[c.Endpoint] = append(l.ByEndpoint[c.Endpoint], i)
		}
		if c.Address.IsValid() || c.NeedsIPv4 {
			l.AddressSum += c.Key
		}
	}

	l.HasTTLRange, l.AnyTTLRange = checksWithTTLRange(s, checks)
	l.Vantages = health.Vantages(s)
	l.Assigned = health.Assign(s, checks, l.Vantages)
	return l
}

// checksWithTTLRange reports for each check whether a service with a TTL range depends on it, and whether there is any
// such service.
func checksWithTTLRange(s *policy.State, checks []policy.Check) (of []bool, any bool) {
	pools := map[string]bool{}
	for _, o := range s.Services.Refs {
		if !o.Spec.FixedTTL() {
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

// Rule returns the voting rule that turns the assigned vantages' opinions into verdicts.
func (l *CheckList) Rule(reachable bool) health.Rule {
	return health.Rule{Assigned: l.Vantages, Of: l.Assigned, Reachable: reachable}
}

// ChecksOf returns the checks assigned to the vantage with the given member ID.
func (l *CheckList) ChecksOf(id string) []policy.Check {
	return health.Workload(l.Checks, l.Rule(true), id, nil)
}

// LossNotes describes the monitors that the loss of a region or provider would slow down or stop. s must be a state
// with this list.
func (l *CheckList) LossNotes(s *policy.State) []string {
	if l.Postponed {
		return nil
	}

	l.notesOnce.Do(func() { l.notes = health.DescribeLosses(health.Losses(s), health.Never, health.Delayed, health.Island) })
	return l.notes
}

// align returns opinions in the order of the list's checks. It drops those for unknown checks or for other revisions,
// and those on an endpoint that the vantage still probes at other addresses.
func (l *CheckList) align(opinions []policy.Opinion) []policy.Opinion {
	aligned := make([]policy.Opinion, len(l.Checks))
	for i := range opinions {
		o := &opinions[i]
		at := i // with the same configuration, no lookup is needed
		if i >= len(aligned) || l.Checks[i].Key != o.Key {
			var ok bool
			if at, ok = l.byKey[o.Key]; !ok {
				continue
			}
		}
		aligned[at] = *o
	}

	missing := func(o policy.Opinion) bool { return o.Key == 0 }
	for i := range l.Checks {
		if slices.ContainsFunc(aligned[i+1:][:l.Checks[i].Addresses], missing) {
			aligned[i] = policy.Opinion{}
		}
	}
	return aligned
}

// PositionOf returns the position of a check, or -1.
func (l *CheckList) PositionOf(id string) int {
	i, ok := slices.BinarySearchFunc(l.Checks, id, func(c policy.Check, id string) int { return strings.Compare(c.ID, id) })
	if !ok {
		return -1
	}
	return i
}

// PositionOfKey returns the position of the check with the given key, and whether there is one.
func (l *CheckList) PositionOfKey(key uint64) (at int, ok bool) {
	at, ok = l.byKey[key]
	return at, ok
}

// confirms reports whether the list has a check with the given key whose monitor sets confirm.
func (l *CheckList) confirms(key uint64) bool {
	at, ok := l.byKey[key]
	return ok && l.Checks[at].Monitor.Confirm > 0
}

// Get returns the check with the given ID, or nil.
func (l *CheckList) Get(id string) *policy.Check {
	if at := l.PositionOf(id); at >= 0 {
		return &l.Checks[at]
	}
	return nil
}

// CheckCache caches the check list until the configuration, the feature level or the addresses behind it change. The zero
// value is ready to use.
type CheckCache struct {
	mu    sync.Mutex
	sums  [5]uint64
	state *policy.State
	list  *CheckList
}

// Get returns the check list of s.
func (c *CheckCache) Get(s *policy.State) *CheckList {
	c.mu.Lock()
	defer c.mu.Unlock()

	sums := [...]uint64{s.Members.Sum(), s.Regions.Sum(), s.Monitors.Sum(), s.Templates.Sum(), uint64(s.Feature)}
	if c.list == nil || c.sums != sums || slices.ContainsFunc(s.Pools.Touched(c.state.Pools), func(name string) bool {
		was, is := c.state.Pools.Ref(name), s.Pools.Ref(name)
		return (was != nil && was.Spec.Monitored()) || (is != nil && is.Spec.Monitored())
	}) || slices.ContainsFunc(s.Services.Touched(c.state.Services), func(id string) bool {
		return !maps.Equal(monitoredPools(s, c.state.Services.Ref(id)), monitoredPools(s, s.Services.Ref(id)))
	}) {
		c.list = NewCheckList(s)
	} else if !s.SameAddressChecks(c.state) {
		c.list = newCheckList(s, s.RenewAddressChecks(c.list.Checks))
	}

	c.sums = sums
	c.state = s
	return c.list
}

// monitoredPools returns all that a service contributes to a check list: the monitored pools that it uses, each with
// whether the service's TTL is fixed. o may be nil.
func monitoredPools(s *policy.State, o *policy.Object[policy.Service]) map[string]bool {
	if o == nil {
		return nil
	}

	pools := map[string]bool{}
	for name := range s.PoolsOf(&o.Spec) {
		if p := s.Pools.Ref(name); p != nil && p.Spec.Monitored() {
			pools[name] = o.Spec.FixedTTL()
		}
	}
	return pools
}

// AssignedTo reports whether the member id is one of a check's own vantages, as opposed to a stand-in or an edge.
func (l *CheckList) AssignedTo(check int, id string) bool {
	vantages := l.Assigned[check]
	if vantages == nil {
		return slices.ContainsFunc(l.Vantages, func(v health.Vantage) bool { return v.ID == id })
	}
	return slices.ContainsFunc(vantages, func(i int32) bool { return l.Vantages[i].ID == id })
}

// FollowsRedirects reports whether a check follows HTTP redirects.
func FollowsRedirects(c policy.Check) bool {
	m := c.Monitor
	return (m.HTTP != nil && m.HTTP.FollowRedirects > 0) || (m.HTTPS != nil && m.HTTPS.FollowRedirects > 0)
}
