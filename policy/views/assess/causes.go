package assess

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A State sums up what a service's clients get.
type State string

// The states. A service has the first that applies.
const (
	StateDown        State = "down"        // nothing works for some clients
	StateDegraded    State = "degraded"    // some get errors
	StateFallback    State = "fallback"    // some are away from their first choice
	StateUnknown     State = "unknown"     // some get endpoints that await a verdict
	StateUnmonitored State = "unmonitored" // some get endpoints without a monitor
	StateUp          State = "up"
)

// maxPoolCauses is how many pools of a region are a cause each for the same kind of fault. More are one together.
const maxPoolCauses = 3

// A Cause gathers like faults of a pool, a region or a control, and says what has become of the clients. Pools that
// have lost the same server are one cause, whose Site is that of the first.
type Cause struct {
	Fault                              // Site.Pool is "" for a region, and Site is zero for a control
	Members map[string]*steer.Member   // by ID
	Pools   map[string]bool            // of those members
	Whole   bool                       // they are all the undrained endpoints of the region
	Effect  Effect                     // the worst on any service
	Mixed   bool                       // some service has a milder one
	To      map[snapshot.Site]bool     // where the clients went
	Moved   Arrivals                   // how many went to each of those
	Holding string                     // the ID of a drain that keeps a working endpoint from clients that get errors
	Needed  bool                       // a service that uses these endpoints has an outage
	Affects [ServesErrors + 1][]string // the services, each under its worst effect; none under NoEffect

	Tie     string // set if they are down because several pass an exclusive monitor, and says so
	Undated bool   // some may have failed as standbys, whose verdicts were down already

	lastService string
	hasEffect   bool
}

// A Tracer finds out why clients are where they are, by evaluating each affected service as if nothing were wrong. It
// remembers that until the service's answers change. The zero value is ready to use.
type Tracer struct {
	mu     sync.Mutex
	faults uint64                          // the faultsSum that known was found under
	frozen map[string]bool                 // likewise, the endpoints with frozen verdicts
	known  map[*atomic.Value]*consequences // by snapshot.Service.Common
}

// Trace returns the state of each of a.Services, and the causes in no particular order. Those include the faults of pools
// that no service uses.
func (t *Tracer) Trace(a *Assessment) ([]State, []*Cause) {
	v := a.newSurvey()

	t.mu.Lock()
	defer t.mu.Unlock()

	before := t.known
	if t.faults != a.faultsSum() || !maps.Equal(t.frozen, a.snap.Frozen()) {
		before = nil
	}
	t.faults, t.frozen = a.faultsSum(), a.snap.Frozen()
	t.known = make(map[*atomic.Value]*consequences, len(before))

	states := make([]State, len(a.services()))
	for i, svc := range a.services() {
		all := t.known[svc.Common]
		if all == nil {
			all = before[svc.Common]
			if all == nil {
				all = a.consequencesFor(svc.Service)
			}

			t.known[svc.Common] = all
			v.addConsequences(all)
		}

		v.addService(svc, all)
		states[i] = stateOf(svc.Outage, svc.Usage, all.diverted)
	}

	for _, c := range v.causes {
		c.Whole = c.Site.Pool == "" && c.Site.Region != "" && len(c.Members) == v.inRegion[c.Site.Region]
	}
	return states, slices.Collect(maps.Values(v.causes))
}

// stateOf returns the state of a service with an outage, which may be nil. diverted is true if some clients are away from
// their first choice.
func stateOf(o *Outage, u *Usage, diverted bool) State {
	switch {
	case o.State() == StateDown:
		return StateDown
	case u.Errors, o.State() == StateDegraded:
		return StateDegraded
	case diverted, o.State() == StateFallback:
		return StateFallback
	case u.ServesUnknown():
		return StateUnknown
	case u.has(StateUnmonitored):
		return StateUnmonitored
	}
	return StateUp
}

// A survey gathers the faults of a snapshot into causes.
type survey struct {
	*Assessment
	causes   map[Fault]*Cause
	merged   map[Fault]bool  // the kinds of fault and regions whose pools are one cause
	joined   map[Fault]Fault // leads from a fault to an earlier pool's that shares a server with it
	inRegion map[string]int  // the number of endpoints in each region that are not drained
}

// newSurvey returns a survey with the causes in the pools, but not yet their effects on services.
func (a *Assessment) newSurvey() *survey {
	v := &survey{Assessment: a, causes: map[Fault]*Cause{}, merged: map[Fault]bool{}, joined: map[Fault]Fault{}, inRegion: map[string]int{}}
	v.addPools()
	return v
}

// addPools finds the faults of every pool, and decides which are one cause.
func (v *survey) addPools() {
	bySite := map[Fault][]*steer.Member{}
	byName := map[string]*steer.Pool{}
	for _, p := range v.snap.Pools() {
		for i := range p.Members {
			m := &p.Members[i]
			if m.Drained == "" {
				v.inRegion[m.Region]++
			}
			if f := v.faultOf(p, i, v.Endpoint(p, i)); f.Code != "" {
				bySite[f] = append(bySite[f], m)
				byName[p.Name] = p
			}
		}
	}

	pools, members := map[Fault]int{}, map[Fault]int{}
	for f, list := range bySite {
		f.Site.Pool = ""
		pools[f]++
		members[f] += len(list)
	}
	for f, n := range pools {
		v.merged[f] = n > maxPoolCauses || (f.Site.Region != "" && members[f] == v.inRegion[f.Site.Region])
	}

	v.joinByServer(bySite)
	for f, list := range bySite {
		v.causeOf(f).addMembers(f.Site.Pool, list)
	}
	for f := range bySite {
		if f.Code == Down {
			v.addSelection(v.causeOf(f), byName[f.Site.Pool])
		}
	}
}

// joinByServer joins the like faults of pools that have a faulty server in common.
func (v *survey) joinByServer(bySite map[Fault][]*steer.Member) {
	type key struct {
		code   Code
		server *wording.Server
	}

	seen := map[key]Fault{}
	for f, members := range bySite {
		if f.Code == Controlled || f.Code == Overloaded || v.merged[f.inRegion()] {
			continue
		}

		for _, m := range members {
			k := key{f.Code, v.servers.Of(m.ID)}
			if other, ok := seen[k]; ok {
				v.join(v.firstJoined(f), v.firstJoined(other))
			}
			seen[k] = f
		}
	}
}

func (v *survey) join(a, b Fault) {
	if a.Site.Pool < b.Site.Pool {
		v.joined[b] = a
	} else if b.Site.Pool < a.Site.Pool {
		v.joined[a] = b
	}
}

// firstJoined returns the fault that stands for all those joined with f.
func (v *survey) firstJoined(f Fault) Fault {
	if earlier, ok := v.joined[f]; ok {
		return v.firstJoined(earlier)
	}
	return f
}

// inRegion returns the same kind of fault of the whole region.
func (f Fault) inRegion() Fault {
	return Fault{Code: f.Code, Site: snapshot.Site{Region: f.Site.Region}}
}

// causeOf returns the cause that a fault belongs to, and creates it if necessary.
func (v *survey) causeOf(f Fault) *Cause {
	if f.Code == Controlled {
		f.Site = snapshot.Site{}
	} else if v.merged[f.inRegion()] {
		f = f.inRegion()
	}
	f = v.firstJoined(f)

	if v.causes[f] == nil {
		v.causes[f] = &Cause{Fault: f, Members: map[string]*steer.Member{}, Pools: map[string]bool{}, To: map[snapshot.Site]bool{}}
	}
	return v.causes[f]
}

func (c *Cause) addMembers(pool string, list []*steer.Member) {
	c.Pools[pool] = true
	for _, m := range list {
		c.Members[m.ID] = m
	}
}

// addConsequences adds what identically steered services have in common to the causes.
func (v *survey) addConsequences(all *consequences) {
	for _, one := range all.list {
		c := v.causeOf(one.Fault)
		c.addMembers(one.Site.Pool, one.members)
		c.Mixed = c.Mixed || (c.hasEffect && one.effect != c.Effect)
		c.hasEffect = true
		c.Effect = max(c.Effect, one.effect)
		if one.effect == ServesErrors && c.Holding == "" {
			c.Holding = all.holding
		}

		for _, shares := range one.to {
			for site := range shares {
				c.To[site] = true
			}
		}
	}
}

// addService names a service in the causes that concern it.
func (v *survey) addService(svc Service, all *consequences) {
	for _, one := range all.list {
		c := v.causeOf(one.Fault)
		for _, shares := range one.to {
			c.Moved.Add(shares)
		}

		c.Needed = c.Needed || (svc.Outage != nil && svc.Outage.Severity == policy.SeverityCritical)
		if c.lastService != svc.ID && one.effect != NoEffect {
			c.lastService = svc.ID
			c.Affects[one.effect] = append(c.Affects[one.effect], svc.ID)
		}
	}
}
