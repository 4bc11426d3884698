package status

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/safety"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
	"github.com/meridian-gtm/meridian/web/api"
)

// The kinds of fault. They appear in the API as the kind of a problem.
const (
	faultDown       = "down"
	faultUnreliable = "unreliable"
	faultUnknown    = "unknown"
	faultRecovering = "recovering"
	faultOverloaded = "overloaded"
	faultControl    = "control"
)

// maxPoolLines is how many pools of a region get a line each for the same kind of fault. More share one line.
const maxPoolLines = 3

// A fault is something that keeps the endpoints of a site from serving as usual.
type fault struct {
	kind    string
	control string // the ID, for faultControl
	site    snapshot.Site
}

// An effect is what a fault does to the clients of a service, mildest first.
type effect int

const (
	noEffect      effect = iota
	servesUnknown        // they get endpoints that await a verdict
	diverts              // they are away from their first choice
	servesErrors         // they get endpoints that fail
)

// A consequence is the effect of one fault on one service.
type consequence struct {
	fault
	effect  effect
	members []*steer.Member
	to      []snapshot.Site // where the clients went
}

// An impact is the effect of all faults on a service, and on those that are steered identically.
type impact struct {
	consequences []consequence
	worst        effect
	servesDown   bool   // it answers with endpoints that are down
	monitored    bool   // it answers with an endpoint that has a monitor
	holding      string // the ID of a drain that keeps a reliable endpoint out of it, if there is one
}

// A finding gathers the faults that share a line of the report.
type finding struct {
	fault   // site.Pool is "" for a whole region, and site is zero for a control
	members map[string]*steer.Member
	pools   map[string]bool
	effect  effect // the worst on any service
	to      map[snapshot.Site]bool
	holding string // as in impact, for a service that gets errors from these endpoints

	services    [servesErrors + 1]nameList // by effect
	lastService string
}

// A survey holds the faults of a snapshot, and their effects on its services.
type survey struct {
	snap *snapshot.Snapshot
	now  time.Time

	findings map[fault]*finding
	merged   map[fault]bool // the kinds of fault and regions whose pools share a line
	inRegion map[string]int // the number of endpoints in each region that are not drained

	unreliable map[string]*policy.FailureVerdict // by endpoint

	counts      api.StatusServices
	failing     [len(serviceFailures)]nameList
	outages     map[string]*safety.Outage // by service
	unmonitored nameList

	conflicts map[string]*nameList // by pool with competing primaries: its services
	stranded  map[string]nameList  // by pool without a primary: its services for writers
}

// survey examines every pool and service of a snapshot. It adds each service's state to states, unless that is nil.
func (r *Reporter) survey(snap *snapshot.Snapshot, now time.Time, states map[string]string) *survey {
	v := &survey{
		snap: snap, now: now, findings: map[fault]*finding{}, merged: map[fault]bool{}, inRegion: map[string]int{},
		unreliable: map[string]*policy.FailureVerdict{}, outages: map[string]*safety.Outage{},
		conflicts: map[string]*nameList{}, stranded: map[string]nameList{},
	}
	v.addPools()
	v.addOutages()
	v.addConflicts()

	r.mu.Lock()
	defer r.mu.Unlock()

	known := r.impacts
	if r.monitors != snap.State.Monitors.Sum() {
		known = nil
	}
	r.monitors = snap.State.Monitors.Sum()
	r.impacts = make(map[*atomic.Value]*impact, len(known))

	added := map[*impact]bool{}
	for svc, tiers := range snap.Tiers {
		im := r.impacts[svc.Common]
		if im == nil {
			im = known[svc.Common]
		}
		if im == nil {
			im = v.impactOn(svc)
		}

		r.impacts[svc.Common] = im
		if !added[im] {
			added[im] = true
			v.addImpact(im)
		}

		state := v.addService(svc, tiers, im)
		if states != nil {
			states[svc.ID] = state
		}
	}

	return v
}

// clock returns the present time on the state's clock, which only the leader advances.
func (v *survey) clock() int64 { return max(v.snap.State.Clock, v.now.UnixNano()) }

// addOutages records the outages that are due, and the services for writers that have no primary.
func (v *survey) addOutages() {
	outages := safety.Outages(v.snap.State, v.snap.LocallyDown())
	for i := range outages {
		o := &outages[i]
		if o.Due(v.clock()) {
			v.outages[o.Service] = o
		}

		if o.Pool != "" {
			writers := v.stranded[o.Pool]
			writers.add(o.Service)
			v.stranded[o.Pool] = writers
		}
	}
}

// faultOf returns the fault of a member. Its kind is "" if there is none.
func (v *survey) faultOf(p *steer.Pool, m *steer.Member) fault {
	f := fault{site: snapshot.Site{Pool: p.Name, Region: m.Region}}
	switch {
	case m.Drained != "":
		f.kind, f.control = faultControl, m.Drained
	case m.Forced != "" && m.Status == policy.Up && m.Measured != policy.Down && v.unreliable[m.ID] == nil: // it changes nothing
	case m.Forced != "":
		f.kind, f.control = faultControl, m.Forced
	case m.Status == policy.Down && v.isStandby(p, m):
	case m.Status == policy.Down && v.unreliable[m.ID] == nil:
		f.kind = faultDown
	case m.Status == policy.Down || m.Failures.Impaired:
		f.kind = faultUnreliable
	case m.Pending:
		f.kind = faultUnknown
	case m.Share < 100:
		f.kind, f.control = faultControl, m.Shared
	case m.Status == policy.Up && m.Ramp < 100:
		f.kind = faultRecovering
	}
	return f
}

// isStandby reports whether a member is down only because its monitor passes one server of the pool, and another is
// that server.
func (v *survey) isStandby(p *steer.Pool, m *steer.Member) bool {
	if m.Unfit && m.Role == monitor.RoleReplica {
		return true
	}

	state := v.snap.State
	pool := state.Pools.Ref(p.Name)
	if pool == nil {
		return false
	}

	o := state.Monitors.Ref(pool.Spec.Monitor)
	return o != nil && o.Spec.Exclusive && slices.ContainsFunc(p.Members, func(other steer.Member) bool { return other.Status == policy.Up })
}

// failsPartly reports whether a member is up but unreliable, even if it is forced up.
func failsPartly(m steer.Member) bool { return m.Failures.Measured && m.Failures.Regained == 0 }

// addUnreliable records the unreliable members of a pool. While any of them is up, that includes those that are down by
// chance.
func (v *survey) addUnreliable(p *steer.Pool) {
	state := v.snap.State
	pool := state.Pools.Ref(p.Name)
	if pool == nil || !slices.ContainsFunc(p.Members, failsPartly) {
		return
	}

	for i := range pool.Spec.Endpoints {
		e := &pool.Spec.Endpoints[i]
		incident := state.IncidentOf(&pool.Spec, e)
		if !incident.Unreliable() {
			continue
		}

		verdict, _ := state.DecisiveVerdict(&pool.Spec, e, nil)
		byChance := verdict.Check == incident.Check && (incident.Flaky || !incident.Avoided)
		if verdict.Status != policy.Down || byChance {
			v.unreliable[policy.EndpointID(p.Name, e.Name)] = incident.FailureVerdict
		}
	}
}

// addPools finds the faults of every pool, whether or not a service uses it, and decides which share a line.
func (v *survey) addPools() {
	bySite := map[fault][]*steer.Member{}
	for _, p := range v.snap.Pools() {
		v.addUnreliable(p)
		for i := range p.Members {
			m := &p.Members[i]
			if m.Drained == "" {
				v.inRegion[m.Region]++
			}
			if f := v.faultOf(p, m); f.kind != "" {
				bySite[f] = append(bySite[f], m)
			}
		}
	}

	pools, members := map[fault]int{}, map[fault]int{}
	for f, list := range bySite {
		f.site.Pool = ""
		pools[f]++
		members[f] += len(list)
	}
	for f, n := range pools {
		v.merged[f] = n > maxPoolLines || (f.site.Region != "" && members[f] == v.inRegion[f.site.Region])
	}

	for f, list := range bySite {
		v.findingOf(f).addMembers(f.site.Pool, list)
	}
}

// findingOf returns the finding that a fault belongs to, and creates it if necessary.
func (v *survey) findingOf(f fault) *finding {
	if f.kind == faultControl {
		f.site = snapshot.Site{}
	} else if region := (fault{kind: f.kind, site: snapshot.Site{Region: f.site.Region}}); v.merged[region] {
		f = region
	}

	found := v.findings[f]
	if found == nil {
		found = &finding{fault: f, members: map[string]*steer.Member{}, pools: map[string]bool{}, to: map[snapshot.Site]bool{}}
		v.findings[f] = found
	}
	return found
}

func (f *finding) addMembers(pool string, list []*steer.Member) {
	f.pools[pool] = true
	for _, m := range list {
		f.members[m.ID] = m
	}
}

// impactOn works out what the faults of its pools do to a service.
func (v *survey) impactOn(svc *snapshot.Service) *impact {
	served := map[string]bool{}
	svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[endpoint] = true })

	im := &impact{}
	for _, p := range svc.Pools() {
		reads := servesReaders(svc, p, served)
		for i := range p.Members {
			m := &p.Members[i]
			im.monitored = im.monitored || (served[m.ID] && (m.Pending || m.Measured != policy.Unknown))
			reliable := m.Measured == policy.Up && v.unreliable[m.ID] == nil
			fits := m.Role == "" || (reads && m.Role == monitor.RoleReplica && !m.Hidden) // only a replica can stand in, and only for readers
			if m.Drained != "" && reliable && fits {
				im.holding = m.Drained
			}
			if f := v.faultOf(p, m); f.kind != "" {
				im.addMember(f, m, served[m.ID], v.unreliable[m.ID] != nil)
			}
		}
	}

	for _, d := range v.snap.Diversions(svc, func(p *steer.Pool, m *steer.Member) bool { return v.faultOf(p, m).kind != "" }) {
		im.addDiversion(d)
	}
	for _, c := range im.consequences {
		im.worst = max(im.worst, c.effect)
	}
	return im
}

// servesReaders reports whether a service asks for replicas, or answers with one from a pool.
func servesReaders(svc *snapshot.Service, p *steer.Pool, served map[string]bool) bool {
	isServedReplica := func(m steer.Member) bool { return served[m.ID] && m.Role == monitor.RoleReplica }
	return svc.Spec().Steer.Role == monitor.RoleReplica || slices.ContainsFunc(p.Members, isServedReplica)
}

// addMember records a member's fault, and its effect if the service answers with that member.
func (im *impact) addMember(f fault, m *steer.Member, served, unreliable bool) {
	at := slices.IndexFunc(im.consequences, func(c consequence) bool { return c.fault == f })
	if at < 0 {
		at = len(im.consequences)
		im.consequences = append(im.consequences, consequence{fault: f})
	}

	c := &im.consequences[at]
	c.members = append(c.members, m)
	switch {
	case !served:
	case m.Status == policy.Down || m.Measured == policy.Down:
		c.effect = servesErrors
		im.servesDown = true
	case unreliable:
		c.effect = servesErrors
	case m.Pending:
		c.effect = max(c.effect, servesUnknown)
	}
}

// addDiversion attributes a diversion to the faults of its site. A site without any may also lose clients because of
// another's fault, as under minAvailable; the faults that have no effect of their own then answer for it.
func (im *impact) addDiversion(d snapshot.Diversion) {
	blame := func(match func(*consequence) bool) (found bool) {
		for i := range im.consequences {
			if c := &im.consequences[i]; match(c) {
				c.effect = max(c.effect, diverts)
				c.to = append(c.to, d.To...)
				found = true
			}
		}
		return found
	}

	switch {
	case blame(func(c *consequence) bool { return c.site == d.From }):
	case d.Shed:
		im.consequences = append(im.consequences, consequence{fault: fault{kind: faultOverloaded, site: d.From}, effect: diverts, to: d.To})
	default:
		blame(func(c *consequence) bool { return c.site.Pool == d.From.Pool || c.site.Region == d.From.Region })
	}
}

// addImpact adds what identically steered services have in common to the findings.
func (v *survey) addImpact(im *impact) {
	for _, c := range im.consequences {
		f := v.findingOf(c.fault)
		f.addMembers(c.site.Pool, c.members)
		f.effect = max(f.effect, c.effect)
		if c.effect == servesErrors && f.holding == "" {
			f.holding = im.holding
		}

		for _, site := range c.to {
			f.to[site] = true
		}
	}
}

// addService counts a service, names it in the findings that concern it, and returns its state.
func (v *survey) addService(svc *snapshot.Service, tiers snapshot.Tiers, im *impact) string {
	id := svc.ID
	for e := servesErrors; e >= noEffect; e-- { // a finding lists a service once, under its worst effect
		for _, c := range im.consequences {
			if c.effect != e {
				continue
			}
			if f := v.findingOf(c.fault); f.lastService != id {
				f.lastService = id
				f.services[e].add(id)
			}
		}
	}

	v.counts.All++
	failure, failed := failureOf(tiers, im, v.outages[id])
	if failed {
		v.failing[failure].add(id)
	}

	contested := v.addToConflicts(svc)
	switch {
	case failed && serviceFailures[failure].rank == rankOutage:
		v.counts.Down++
		return "down"
	case im.worst == servesErrors || contested:
		v.counts.Degraded++
		return "degraded"
	case failed || im.worst == diverts:
		v.counts.OnFallback++
		return "fallback"
	case im.worst == servesUnknown:
		v.counts.Unknown++
		return "unknown"
	case !im.monitored:
		v.counts.Unmonitored++
		v.unmonitored.add(id)
		return "unmonitored"
	}

	v.counts.Up++
	return "up"
}
