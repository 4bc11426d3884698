package node

import (
	"fmt"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// stableFor reports whether the world has been unchanged for the detection time of docs/reference/guarantees.md, plus more.
func (j *simJudge) stableFor(more time.Duration) bool {
	detection := j.probing + 2*simTick + more
	return time.Since(j.changed) >= detection && time.Since(j.rewired) >= detection+simElection+time.Duration(health.DefaultFreshFor)
}

// mayAbstain reports whether a vantage has no evidence that its own network works.
func (j *simJudge) mayAbstain(t *simTruth, v *simVantage, list *vantage.CheckList) bool {
	if j.references {
		return t.vanished[v.region]
	}
	if slices.ContainsFunc(j.voters, func(other *simVantage) bool { return other != v && j.connected(v, other) }) {
		return false
	}

	for _, e := range j.endpoints {
		standby := len(e.pool.monitors) == 0 && !v.agent && j.services[0].fenced == nil
		if t.replies(v.region, e) && (standby || j.probes(v, e, list)) {
			return false
		}
	}
	return true
}

// probes reports whether a vantage is assigned to every check of a monitored endpoint.
func (j *simJudge) probes(v *simVantage, e *simEndpoint, list *vantage.CheckList) bool {
	checks := list.ByEndpoint[e.String()]
	return len(checks) > 0 && !slices.ContainsFunc(checks, func(at int) bool { return !simAssigned(list, at, v) })
}

func simAssigned(list *vantage.CheckList, check int, v *simVantage) bool {
	who := list.Assigned[check]
	return who == nil || slices.ContainsFunc(who, func(i int32) bool { return list.Vantages[i].ID == v.name })
}

// seenByQuorum reports whether a quorum of vantages sees an endpoint as its clients do. That includes the loss of any
// one region that no warning announced.
func (j *simJudge) seenByQuorum(t *simTruth, e *simEndpoint, reporting []*simVantage, list *vantage.CheckList) bool {
	if slices.ContainsFunc(reporting, func(v *simVantage) bool { return t.passes(v.region, e) != t.works(e) }) {
		return false
	}

	lost, alone := t.onlyLoss(j.regions)
	for _, m := range e.pool.monitors {
		if alone && lost != j.leader.region && slices.ContainsFunc(j.losses, func(l health.Loss) bool {
			return l.Monitor == m.name && l.Domain == fmt.Sprint("region/r", lost) && l.Outcome == health.Prompt
		}) && !slices.ContainsFunc(j.vantages, func(v *simVantage) bool { return v.region != lost && !slices.Contains(reporting, v) }) {
			continue
		}

		var assigned, votes int
		regions, providers := map[int]bool{}, map[int]bool{}
		check := list.PositionOf(e.pool.name + "/" + e.name + "@" + m.name)
		for _, v := range j.vantages {
			if !simAssigned(list, check, v) {
				continue
			}
			assigned++
			if slices.Contains(reporting, v) {
				votes++
				regions[v.region] = true
				providers[j.providers[v.region]] = true
			}
		}

		if 2*votes <= assigned || votes < min(m.quorum.Need(votes), assigned) || len(regions) < m.quorum.Regions || len(providers) < m.quorum.Providers {
			return false
		}
	}

	return true
}

// simExpectation classifies endpoints for one node, which must never serve a bad or drained one while a good one exists.
type simExpectation struct {
	good, bad [simMaxEndpoints]bool
	drained   [simMaxEndpoints]bool
	firm      [simMaxEndpoints]bool // drained, and not only by drains that give way
	doubted   [simMaxEndpoints]bool // the node has just returned, and has yet to learn that only its link had failed
}

// undoubted returns d without the good endpoints that the node doubts.
func (d simExpectation) undoubted() *simExpectation {
	for i, doubted := range &d.doubted {
		d.good[i] = d.good[i] && !doubted
	}
	return &d
}

// noteDrains marks the endpoints that a drain in full force covers. It reads the controls, and not what the product makes
// of them.
func (j *simJudge) noteDrains(d *simExpectation, s *policy.State) {
	for _, c := range s.Controls.All {
		if c.Action != policy.Drain || c.Phase != policy.InForce {
			continue
		}

		for _, e := range j.endpoints {
			if c.Target == fmt.Sprint("region/r", e.region) {
				d.drained[e.index] = true
				d.firm[e.index] = d.firm[e.index] || !c.GiveWay
			}
		}
	}
}

// usable reports whether no choice of the operator keeps an endpoint out.
func (j *simJudge) usable(s *policy.State, e *simEndpoint, holdDownOver bool) bool {
	pool, spec, err := find.Endpoint(s, e.String())
	simCheck(err)
	f := s.ActiveControls("").EffectOn(pool, spec)
	return f.Drained == "" && f.Down == "" && !j.downWhen[e.region] && !slices.ContainsFunc(e.pool.monitors, func(m *simMonitor) bool {
		v, _ := s.Verdicts.Get(policy.CheckID(pool, spec, m.name))
		return (m.manual && (v.Status == policy.Down || !holdDownOver)) || (m.holdDown > 0 && !(holdDownOver && j.stableFor(m.holdDown+j.ttl)))
	})
}

// expectation returns the expectation for nodes that have a leader, once the world is stable.
func (j *simJudge) expectation() (d simExpectation) {
	t, s := j.truth.Load(), j.state()
	j.noteDrains(&d, s)
	list := j.leader.vantage.Checks(s)
	reporting := slices.DeleteFunc(slices.Clone(j.vantages), func(v *simVantage) bool { return !j.connected(v, j.leader) || j.mayAbstain(t, v, list) })
	for _, e := range j.endpoints {
		if monitored := len(e.pool.monitors) > 0; !monitored || j.seenByQuorum(t, e, reporting, list) {
			d.good[e.index] = t.works(e) && j.usable(s, e, true)
			d.bad[e.index] = monitored && !t.works(e) && !e.pool.panics && !j.inSpread(s, e)
		}
	}
	return d
}

// islandExpectation returns the expectation for a node that is behind. It goes by its own probes, unless it hears other
// vantages that may outvote it.
func (j *simJudge) islandExpectation(v *simVantage) (d simExpectation) {
	t, s := j.truth.Load(), v.State()
	j.noteDrains(&d, s)
	for _, e := range j.endpoints {
		disagrees := func(other *simVantage) bool {
			return j.connected(other, v) && t.passes(other.region, e) != t.passes(v.region, e)
		}
		if j.probes(v, e, v.vantage.Checks(s)) && !slices.ContainsFunc(j.vantages, disagrees) {
			d.good[e.index] = t.passes(v.region, e) && j.usable(s, e, false)
			d.bad[e.index] = !t.passes(v.region, e) && !e.pool.panics
		}
	}
	return d
}

// verdictExpectation returns the expectation that holds even while the world changes: a node with a leader follows the
// verdicts that are right.
func (j *simJudge) verdictExpectation(v *simVantage) (d simExpectation) {
	t, s := j.truth.Load(), v.State()
	j.noteDrains(&d, s)
	for _, e := range j.endpoints {
		pool, spec, err := find.Endpoint(s, e.String())
		simCheck(err)
		h := s.Health(pool, spec, nil)
		d.good[e.index] = h.Status == policy.Up && j.usable(s, e, true) && !slices.ContainsFunc(j.vantages, func(v *simVantage) bool { return !t.passes(v.region, e) })
		d.good[e.index] = d.good[e.index] && j.workedSince(e, time.Now().Add(-j.probing-time.Duration(health.DefaultFreshFor)-simTick))
		d.bad[e.index] = h.Status == policy.Down && !e.pool.panics && !t.works(e) && j.failedSince(e, time.Now().Add(-j.probing-2*simTick))
		d.bad[e.index] = d.bad[e.index] && !j.inSpread(s, e)
	}

	if time.Since(j.rewired) <= j.probing+2*simTick {
		for check := range v.publisher.LocalInputs().Down {
			d.doubted[j.byID[find.EndpointOfCheck(check)].index] = true
		}
	}
	return d
}

// simBacklog is how long a server in a spread may take to recover, beyond a TTL and its probes.
const simBacklog = 30 * time.Second

// inSpread reports whether an endpoint may keep its share although it is dead, because it has failed in turn with others.
// That exception to the guarantee lasts only as long as an overloaded server would take to recover.
func (j *simJudge) inSpread(s *policy.State, e *simEndpoint) bool {
	return slices.ContainsFunc(e.pool.monitors, func(m *simMonitor) bool {
		v, _ := s.Verdicts.Get(e.pool.name + "/" + e.name + "@" + m.name)
		return v.Relapse.IsSpread() && time.Since(time.Unix(0, v.Relapse.Spread)) <= j.ttl+simBacklog+j.probing+2*simTick
	})
}

// throughout reports whether holds was true at every tick since a time.
func (j *simJudge) throughout(since time.Time, holds func(*simTruth) bool) bool {
	for i := len(j.history) - 1; i >= 0 && !j.history[i].at.Before(since); i-- {
		if !holds(j.history[i].truth) {
			return false
		}
	}
	return true
}

func (j *simJudge) workedSince(e *simEndpoint, since time.Time) bool {
	return j.throughout(since, func(t *simTruth) bool { return t.works(e) })
}

func (j *simJudge) failedSince(e *simEndpoint, since time.Time) bool {
	return j.throughout(since, func(t *simTruth) bool { return !t.works(e) })
}

// goodEndpointFor returns a good endpoint that a client of a service can use, or nil.
func (j *simJudge) goodEndpointFor(d *simExpectation, svc *simService, region, family int) *simEndpoint {
	pools := svc.tree
	if svc.fenced != nil {
		pools = svc.fenced[region : region+1]
	} else if svc.resort != nil {
		pools = append(pools[:len(pools):len(pools)], svc.resort)
	}

	for _, p := range pools {
		for _, e := range p.endpoints {
			if d.good[e.index] && e.has[family] && (!e.alias || j.aliasServes(svc, e, family)) {
				return e
			}
		}
	}
	return nil
}

// aliasServes reports whether a hostname must serve a family. While other clients get addresses, it cannot.
func (j *simJudge) aliasServes(svc *simService, alias *simEndpoint, family int) bool {
	var has [2]bool
	for _, p := range svc.all {
		for _, e := range p.endpoints {
			has[0], has[1] = has[0] || (e.has[0] && !e.alias), has[1] || (e.has[1] && !e.alias)
		}
	}

	if has == [2]bool{true, true} && svc.fenced != nil {
		return false // the fenced branch may have only one family
	}
	return !has[1-family] || (has[family] && (family == 0 || (!svc.follows && len(alias.pool.monitors) > 0 && alias.pool != svc.resort)))
}

// checkReply checks what one client gets.
func (j *simJudge) checkReply(kind, from string, d *simExpectation, svc *simService, region, family int, reply simReply) {
	good := j.goodEndpointFor(d, svc, region, family)
	if good == nil || svc.writers {
		return
	}

	// A node that knows of nothing that works rightly follows lastResort: nodata, and lets drains give way.
	knows := !d.doubted[good.index] || j.goodEndpointFor(d.undoubted(), svc, region, family) != nil

	var got string
	if reply.empty && knows && !(family == 1 && mayStayOnIPv4(d, svc, good)) {
		got = "no address"
	}
	for _, e := range j.endpoints {
		switch {
		case !reply.has(e):
		case d.bad[e.index]:
			got = "the failed " + e.String()
		case d.firm[e.index], d.drained[e.index] && knows && good.pool != svc.resort: // a drain gives way before the last resort serves
			got = "the drained " + e.String()
		}
	}

	if got != "" {
		j.fault(kind, "%s gives a client in r%d %s for %s (%s), although %s works", from, region, got, svc.name, policy.AnswerKind(family), good)
	}
}

// mayStayOnIPv4 reports whether a client may get no IPv6 address although good has one. While its A query gets a working
// endpoint, it does not get the last resort, nor does it leave a region that has a hostname in reserve. By default, it
// leaves no working endpoint without IPv6.
func mayStayOnIPv4(d *simExpectation, svc *simService, good *simEndpoint) bool {
	keepsClients := func(e *simEndpoint) bool { return !e.has[1] && !d.bad[e.index] }
	if svc.follows && slices.ContainsFunc(svc.all, func(p *simPool) bool { return slices.ContainsFunc(p.endpoints, keepsClients) }) {
		return true
	}

	var aliased [simMaxRegions]bool
	for _, p := range svc.all {
		for _, e := range p.endpoints {
			aliased[e.region] = aliased[e.region] || e.alias
		}
	}

	// A hostname does not serve a client that gets addresses, which leaves only the last resort.
	onlyResort := good.pool == svc.resort || (good.alias && svc.resort != nil)
	for _, p := range svc.tree {
		for _, e := range p.endpoints {
			if e.has[0] && !e.alias && !d.bad[e.index] && (onlyResort || aliased[e.region]) {
				return true
			}
		}
	}
	return false
}

// checkNodes checks what each node answers.
func (j *simJudge) checkNodes() {
	var hasLeader *simExpectation
	for i, answers := range j.history[len(j.history)-1].answers {
		v := j.servers[i]
		kind, d := "reach", hasLeader
		switch {
		case answers == nil:
			continue
		case v.edge != nil && !j.followsLeader(v):
			kind, d = "reach on an edge that is behind", new(j.edgeExpectation(v))
		case v.led && j.stableFor(0) && hasLeader == nil:
			hasLeader = new(j.expectation())
			d = hasLeader
		case v.led && !j.stableFor(0):
			kind, d = "reach after a verdict", new(j.verdictExpectation(v))
		case !v.led && j.stableFor(j.grace) && !v.vantage.References.Abstaining():
			kind, d = "reach in island mode", new(j.islandExpectation(v))
		case !v.led:
			d = &simExpectation{}
		}

		for s, svc := range j.services {
			for region := range j.regions {
				for family, reply := range (*answers)[s][region] {
					j.checkReply(kind, v.name, d, svc, region, family, reply)
					if reply.failed && !(svc.writers && j.refuses && !(j.followsLeader(v) && j.stableFor(island.LeaderReturnGrace))) {
						j.fault("refusal", "%s answers SERVFAIL for %s", v.name, svc.name)
					}
				}
			}

			if svc.writers && j.stableFor(max(j.grace, island.LeaderReturnGrace)) && (v.edge == nil || j.edgeIsSettled(v)) {
				j.checkWriters(v, svc, (*answers)[s][0][0])
			}
		}
	}
}

func (j *simJudge) checkWriters(v *simVantage, svc *simService, reply simReply) {
	t := j.truth.Load()
	local := v.publisher.LocalInputs()
	var alarms policy.Alarms
	island.AddWriterAlarms(&alarms, v.State(), local.Writers)

	switch right := reply.endpoints == 1<<t.primary.index; {
	case j.named(t, v.region) && !right && (v.edge == nil || v.led):
		j.fault("writers", "%s does not give writers %s, which it sees the manager name", v.name, t.primary)
	case v.led:
	case j.refuses && !right && !reply.failed:
		j.fault("writers under refuse", "%s has no leader, and gives writers another server than %s", v.name, t.primary)
	case !right && (len(alarms.Critical) == 0 || reply.ttl > svc.minTTL):
		j.fault("unconfirmed writers", "%s gives writers a deposed server with TTL %d and the alarms %q", v.name, reply.ttl, alarms.Critical)
	}
}

// checkResolvers has some clients ask for every type in a random order, and checks what they get from the caches.
func (j *simJudge) checkResolvers() {
	var d simExpectation
	t := j.truth.Load()
	answering := slices.DeleteFunc(slices.Clone(j.servers), func(v *simVantage) bool { return t.vanished[v.region] })
	unsettled := func(v *simVantage) bool {
		return !j.followsLeader(v) || (v.edge != nil && time.Since(v.edge.since) <= j.ttl+island.LeaderReturnGrace)
	}
	if len(answering) > 0 && j.stableFor(j.ttl) && !slices.ContainsFunc(answering, unsettled) {
		d = j.expectation()
	}

	for _, e := range j.endpoints {
		if j.inSpread(j.state(), e) {
			j.spread[e.index] = time.Now()
		}
		d.bad[e.index] = d.bad[e.index] && time.Since(j.spread[e.index]) > j.ttl+simTick
	}

	for region := range j.regions {
		r, svc := j.resolvers[simPick(j.rand, region, j.regions)], simPick(j.rand, j.services...)
		for _, family := range j.rand.Perm(3) {
			addresses, _ := r.resolve(j.upstreams, svc.name+".", []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeHTTPS}[family], simClient(region), time.Now())
			if family < 2 {
				var reply simReply
				reply.add(addresses)
				j.checkReply("reach behind a resolver", "resolver "+r.address.String(), &d, svc, region, family, reply)
			}
		}
	}
}
