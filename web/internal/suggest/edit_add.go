package suggest

import (
	"cmp"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// addServers adds the outline's servers to each of its services.
func (ed *editor) addServers() string {
	ed.in.Servers = ed.outline.Servers
	sites := ed.groupServers("", "")
	if len(ed.problems) > 0 {
		return ""
	}

	var added []string
	for _, s := range sites {
		ed.addSite(s)
		ed.warnOfSplitServer(s)
		for _, e := range s.endpoints {
			added = append(added, addressOf(&e))
		}
	}
	return fmt.Sprintf("Add server %s to %s", firstOf(added), firstOf(ed.services))
}

// addSite adds the servers of one region, and the region if it is new.
func (ed *editor) addSite(s *site) {
	var pools, growing []string // growing holds the services that need a new pool
	byDistance := false
	for _, id := range ed.services {
		svc := ed.service(id)
		known := len(ed.problems)
		switch pool := ed.poolFor(svc, s); {
		case len(ed.problems) > known:
		case pool != "":
			pools = append(pools, pool)
		case ed.canGrow(svc, s):
			growing = append(growing, id)
			byDistance = byDistance || (!ed.outline.Failover && mainTree(svc).Failover == nil)
		}
	}

	if len(ed.problems) > 0 {
		return
	}

	if len(growing) > 0 || s.givenPlace != "" || !ed.State.Regions.Has(s.region) {
		regions := slices.Collect(kindOf("region").Keys(ed.State))
		ed.placeSite(s, byDistance, "choose an existing region ("+brief(regions)+")")
		for _, region := range ed.out.Document.Regions {
			ed.put("region", &region)
		}
	}

	for _, name := range distinct(pools) {
		pool := ed.pool(name)
		ed.addEndpoints(pool, s, []*policy.Pool{ed.pool(name)})
	}
	for _, id := range growing {
		ed.addPool(ed.service(id), s)
	}
}

// poolFor returns the pool of a service that a site's servers belong in, or "" if they need a new one.
func (ed *editor) poolFor(svc *policy.Service, s *site) string {
	all := distinct(slices.Collect(ed.next.PoolsOf(svc)))
	if name := strings.TrimPrefix(ed.outline.Pool, "pool/"); name != "" {
		if !slices.Contains(all, name) {
			ed.problems.Add("/pool", "%s does not use a pool %q; it has %s", svc.ID(), name, brief(all))
		} else if pool := ed.pool(name); pool.Region != "" && !hasRegion(pool, s.region) {
			ed.problems.Add("/pool", "pool %s is in region %s, not %s", name, pool.Region, s.region)
		}
		return name
	}

	var found []string
	unplaced := false
	for _, name := range regularPools(ed.next, svc) {
		pool := ed.pool(name)
		unplaced = unplaced || pool.Region == ""
		if hasRegion(pool, s.region) {
			found = append(found, name)
		}

		for _, e := range pool.Endpoints {
			isListed := slices.ContainsFunc(s.endpoints, func(added policy.Endpoint) bool { return overlap(&e, &added) })
			if region := e.RegionOr(pool); isListed && region != "" && region != s.region {
				ed.problems.Add(s.at+"/region", "%s has the server %s already, in region %s; to move it, remove it first",
					svc.ID(), addressOf(&e), region)
			}
		}
	}

	switch {
	case svc.Inside != nil && !svc.InsideOnly() && len(found) > 0: // a guess could publish a private address
		ed.problems.Add("/pool", "%s has inside and outside answers; choose the server's pool from %s", svc.ID(), brief(all))
	case len(found) > 1:
		ed.problems.Add("/pool", "%s has several pools in region %s; choose one of %s", svc.ID(), s.region, brief(found))
	case len(found) == 0 && unplaced:
		ed.problems.Add("/pool", "%s does not have one pool for each region; choose the server's pool from %s", svc.ID(), brief(all))
	case len(found) == 1:
		return found[0]
	}
	return ""
}

func hasRegion(pool *policy.Pool, region string) bool {
	return pool.Region == region || slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool { return e.Region == region })
}

// canGrow reports whether a service's tree has one obvious place for a new region, and refuses the edit if not.
func (ed *editor) canGrow(svc *policy.Service, s *site) bool {
	tree := mainTree(svc)
	kind, children := tree.Kind()

	var why string
	switch {
	case svc.Inside != nil && !svc.InsideOnly():
		why = "has inside and outside answers"
	case kind == policy.BranchTemplate:
		why = "is steered by template " + tree.Template
	case kind == policy.BranchWeighted:
		why = "needs a weight for it"
	case kind == policy.BranchGeo:
		why = "needs to know which clients it is for"
	case tree.Role != "" || slices.ContainsFunc(children, func(b policy.Branch) bool { return b.Role != "" }):
		why = "selects database servers by their role"
	case slices.ContainsFunc(children, func(b policy.Branch) bool { return b.Pool == "" }):
		why = "has nested branches"
	case ed.outline.Failover && kind != policy.BranchPool && kind != policy.BranchFailover:
		why = "is steered by " + kind + ", not by failover"
	case kind == policy.BranchPool && !ed.outline.Failover:
		region := ed.next.Region(ed.pool(tree.Pool).Region)
		if region.Place == nil {
			ed.problems.Add("/failover", "%s cannot choose the nearest region, because region %s has no place; "+
				"steer by failover, or give that region a place first", svc.ID(), region.Name)
		}
		return region.Place != nil
	default:
		return true
	}

	ed.refuseOpen(fmt.Sprintf("%s has no pool in region %s, and %s", svc.ID(), s.region, why),
		"add a pool, and a branch for it under the service's steer")
	return false
}

// addPool gives a service a pool for a site, with the monitors of its other pools.
func (ed *editor) addPool(svc *policy.Service, s *site) {
	var models []*policy.Pool
	for _, name := range regularPools(ed.next, svc) {
		models = append(models, ed.pool(name))
	}

	first := models[0]
	if _, same := common(models, func(p *policy.Pool) *monitor.Set { return p.MonitorsOf(&policy.Endpoint{}) }); !same {
		ed.refuseOpen("the pools of "+svc.ID()+" have different monitors", "add a pool with the right one, and a branch for it")
		return
	}

	stem, ok := strings.CutSuffix(first.Name, "-"+first.Region)
	if !ok {
		stem = labelOf(svc.Owners()[0])
	}

	name := ed.nameFor("pool", stem+"-"+s.region, s.region, func(name string) bool { return ed.next.Pools.Has(name) || ed.isTarget("pool/"+name) })
	ed.users[name] = []string{svc.ID()}
	ed.addEndpoints(&policy.Pool{Name: name, Region: s.region, Monitor: first.Monitor, Monitors: first.Monitors}, s, models)

	tree := mainTree(svc)
	if tree.Pool != "" {
		only := []policy.Branch{{Pool: tree.Pool}}
		tree.Pool = ""
		if ed.outline.Failover {
			tree.Failover = only
		} else {
			tree.Nearest = only
		}
	}

	branch := policy.Branch{Pool: name}
	if tree.Failover != nil {
		ed.note("Region %s comes last in the failover order of %s.", s.region, svc.ID())
	} else {
		branch.Place = s.branchPlace
		ed.note("Region %s gets the clients of %s that are nearest to it.", s.region, svc.ID())
	}

	list := branchList(tree)
	*list = append(slices.Clip(*list), branch)
	ed.put("service", svc)
}

// addEndpoints adds a site's servers to a pool, and stores it. They are set up like the endpoints of models.
func (ed *editor) addEndpoints(pool *policy.Pool, s *site, models []*policy.Pool) {
	var peers []policy.Endpoint
	for _, p := range models {
		peers = append(peers, p.Endpoints...)
	}

	for _, e := range s.endpoints {
		if i := slices.IndexFunc(pool.Endpoints, func(old policy.Endpoint) bool { return overlap(&old, &e) }); i >= 0 {
			ed.extend(pool, &pool.Endpoints[i], e.Addrs())
			continue
		}

		if pool.Switchover != nil {
			ed.refuseOpen("pool "+pool.Name+" switches over by the names of its endpoints", "add one with the name of the cluster's member")
			return
		}

		for n := 1; n == 1 || pool.EndpointIndex(e.Name) >= 0 || ed.isTarget(policy.EndpointID(pool.Name, e.Name)); n++ {
			e.Name = fmt.Sprint("server-", n)
		}
		if pool.Region != s.region {
			e.Region = s.region
		}

		ed.imitate(pool, &e, peers)
		ed.fitHostname(pool.Name, &e, peers)
		pool.Endpoints = append(pool.Endpoints, e)
		ed.note("Adds %s to pool %s.", addressOf(&e), pool.Name)
	}
	ed.put("pool", pool)
}

// extend gives an existing endpoint those of the addresses that it lacks.
func (ed *editor) extend(pool *policy.Pool, e *policy.Endpoint, addrs []netip.Addr) {
	more := slices.DeleteFunc(slices.Clone(addrs), func(a netip.Addr) bool { return slices.Contains(e.Addrs(), a) })
	if len(more) == 0 {
		ed.note("Pool %s has %s already.", pool.Name, addressOf(e))
		return
	}

	setAddresses(e, slices.Concat(e.Addrs(), more))
	ed.note("In pool %s, the server becomes %s.", pool.Name, addressOf(e))
}

// imitate gives a new endpoint the monitors, probe port and weight that all its peers have.
func (ed *editor) imitate(pool *policy.Pool, e *policy.Endpoint, peers []policy.Endpoint) {
	model, same := common(peers, func(p policy.Endpoint) policy.Endpoint {
		return policy.Endpoint{Monitor: p.Monitor, Monitors: p.Monitors}
	})
	e.Monitor, e.Monitors = model.Monitor, model.Monitors

	switch {
	case pool.MonitorsOf(e) != nil:
	case same:
		ed.warn("pool %s has no monitor, so %s is served without a health check", pool.Name, addressOf(e))
	default:
		ed.refuseOpen("the servers beside "+addressOf(e)+" have different monitors", "add an endpoint with the right one to pool "+pool.Name)
	}

	if port, _ := common(peers, func(p policy.Endpoint) int { return cmp.Or(p.Probe, &monitor.ProbeTarget{}).Port }); port != 0 {
		e.Probe = &monitor.ProbeTarget{Port: port}
	}

	active := slices.DeleteFunc(slices.Clone(pool.Endpoints), func(p policy.Endpoint) bool { return p.WeightOr1() == 0 })
	if weight, same := common(active, func(p policy.Endpoint) int { return p.WeightOr1() }); !same {
		ed.warn("the servers of pool %s have different weights; %s gets the weight 1", pool.Name, addressOf(e))
	} else if weight > 1 {
		e.Weight = &weight
	}

	if slices.ContainsFunc(peers, func(p policy.Endpoint) bool { return len(p.Records)+len(p.Labels) > 0 || p.AZ != "" }) {
		ed.note("Other servers have an az, labels or records, which %s does not get.", addressOf(e))
	}
}

// fitHostname flattens an endpoint's hostname if a peer's is, or if a service of the pool cannot answer with a CNAME.
func (ed *editor) fitHostname(pool string, e *policy.Endpoint, peers []policy.Endpoint) {
	if e.Hostname == "" {
		e.Resolve = ""
		return
	}

	flatten := slices.ContainsFunc(peers, func(p policy.Endpoint) bool { return p.Flattens() || len(p.Records) > 0 })
	for _, id := range ed.users[pool] {
		svc := ed.service(id)
		for _, name := range svc.Owners() {
			flatten = flatten || svc.Answers > 1 || ed.State.Zones.Has(name.Key())
		}
		ed.checkLoop(svc, e.Hostname)
	}

	if flatten {
		e.Resolve = "flatten"
	}
}

// isTarget reports whether a control names an object. It may have outlasted that, and would catch a new one.
func (ed *editor) isTarget(id string) bool {
	for _, c := range ed.State.Controls.Refs {
		if c.Target == id {
			return true
		}
	}
	return false
}

// common returns the value that get returns for every item, or else the zero value and false.
func common[T, V any](items []T, get func(T) V) (value V, same bool) {
	for i, item := range items {
		if i == 0 {
			value = get(item)
		} else if !reflect.DeepEqual(value, get(item)) {
			return *new(V), false
		}
	}
	return value, true
}

// firstOf names the first of a list and counts the rest, so that a summary fits in a reason or a draft's title.
func firstOf(names []string) string {
	return message.List(names, 1)
}
