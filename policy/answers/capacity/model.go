package capacity

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A Model knows where clients go now, and predicts where they go in a changed world. Predicting does not modify it.
type Model struct {
	before, after *World
	units         []*unit
	sites         []site
	siteIndex     map[siteKey]int
	pools         []siteSet
	regions       []siteSet
	limits        []limit
	volume        float64 // of all services

	lastFall map[string]int64 // by region: the state clock at which an endpoint last went down
	unitOf   map[string]*unit // by service; nil if no endpoint has a host name
}

// A site is the part of a pool that is in one region. Loads move between sites.
type site struct {
	siteKey
	bounded   bool // its pool has a capacity after the change
	endpoints []string
	serving   []bool  // by endpoint: it may get clients now
	flow      float64 // the volume that it gets now
	// former is the volume that a site without flow would get if nothing were drained or down. Load that it still
	// reports is on its way elsewhere.
	former    float64
	departure *departure // nil unless it has former clients

	aliases  []string // the services to which its endpoints' host names lead
	terminal bool     // it also has an endpoint that leads to none
}

// siteKey identifies a site: the part of a pool that is in one region.
type siteKey struct{ pool, region string }

// nowhere stands for the site of clients that get no answer, or only an endpoint that is lost or down.
const nowhere = -1

// siteSet is a pool or a region, with the indexes of its sites.
type siteSet struct {
	name, target string
	sites        []int
}

// A unit is a group of services that steer alike, and are therefore evaluated once.
type unit struct {
	services  []string // as targets
	id        string   // of the first
	classes   []Class
	audiences []WeightedAudience // with volumes for shares
	weights   []float64          // volume by class
	volume    float64
	tree      *steer.Tree
	now       [][]siteShare // by class
	former    [][]siteShare // by class, in the undisturbed world; nil if all the unit's sites have flow
	flows     []siteShare   // share of the unit's volume by site
}

// siteShare is the share of some clients that a site gets.
type siteShare struct {
	site  int
	share float64
}

// New returns a model of the change from before to after, which may be the same world. clients returns the demand for
// each service of before.
func New(before, after *World, clients func(service string) Clients) *Model {
	m := &Model{before: before, after: after, siteIndex: make(map[siteKey]int, before.state.Pools.Len())}
	m.lastFall = map[string]int64{}
	m.sites = make([]site, 0, before.state.Pools.Len())
	m.pools = make([]siteSet, 0, before.state.Pools.Len())
	m.addSites()
	m.addLimits()
	m.addUnits(clients)

	inChunks(len(m.units), func(i int) {
		u := m.units[i]
		u.tree = before.Tree(u.id)
		u.now = m.evaluate(u, before, u.tree, false, nil)
	})

	for _, u := range m.units { // in order, because floating-point sums depend on it
		for class, shares := range u.now {
			for _, s := range shares {
				u.flows = addShare(u.flows, s.site, u.weights[class]*s.share/u.volume)
			}
		}

		for _, s := range u.flows {
			if s.site != nowhere {
				m.sites[s.site].flow += float64(u.volume * s.share)
			}
		}
	}

	m.addFormerFlows()
	if m.strict() {
		m.addAliases()
	}
	return m
}

// addSites lists the sites of both worlds, and groups them by pool and by region.
func (m *Model) addSites() {
	pools, regions := make(map[string]int, m.before.state.Pools.Len()), map[string]int{}
	join := func(sets *[]siteSet, index map[string]int, kind, name string, site int) {
		i, ok := index[name]
		if !ok {
			i, index[name] = len(*sets), len(*sets)
			*sets = append(*sets, siteSet{name: name, target: kind + name})
		}
		(*sets)[i].sites = append((*sets)[i].sites, site)
	}

	for n, w := range []*World{m.before, m.after} {
		if n == 1 && w.state.Pools.Sum() == m.before.state.Pools.Sum() {
			break
		}

		for name := range w.state.Pools.Refs {
			for _, member := range w.pool(poolKey{pool: name}).Members {
				key := siteKey{name, member.Region}
				i, ok := m.siteIndex[key]
				if !ok {
					i, m.siteIndex[key] = len(m.sites), len(m.sites)
					m.sites = append(m.sites, site{siteKey: key})
					join(&m.pools, pools, "pool/", name, i)
					if key.region != "" {
						join(&m.regions, regions, "region/", key.region, i)
					}
				}

				if n == 0 {
					s := &m.sites[i]
					s.endpoints = append(s.endpoints, member.ID)
					passes := member.Status != policy.Down || m.isFlaky(&member)
					s.serving = append(s.serving, member.Drained == "" && passes && member.Weight > 0)
					m.lastFall[key.region] = max(m.lastFall[key.region], member.Fell)
				}
			}
		}
	}
}

// addUnits groups the services, and sums their demand by class.
func (m *Model) addUnits(clients func(service string) Clients) {
	type audienceKey struct {
		*unit
		*Audience
	}

	byKey, audiences := map[any]*unit{}, map[audienceKey]int{}
	for id := range m.before.state.Services.Refs {
		c := clients(id)
		if m.before.ownControls[id] || m.after.ownControls[id] {
			c.Key = nil
		}

		u := byKey[c.Key]
		if u == nil {
			u = &unit{id: id, classes: c.Classes, weights: make([]float64, len(c.Classes))}
			m.units = append(m.units, u)
			if c.Key != nil {
				byKey[c.Key] = u
			}
		}

		if len(c.Classes) > len(u.classes) { // the caller may have found more classes since
			u.classes = c.Classes
			u.weights = append(u.weights, make([]float64, len(c.Classes)-len(u.weights))...)
		}

		u.services = append(u.services, "service/"+id)
		u.volume += c.Volume
		m.volume += c.Volume

		for _, a := range c.Audiences {
			i, ok := audiences[audienceKey{u, a.Audience}]
			if !ok {
				i = len(u.audiences)
				audiences[audienceKey{u, a.Audience}] = i
				u.audiences = append(u.audiences, WeightedAudience{Audience: a.Audience})
			}
			u.audiences[i].Share += float64(c.Volume * a.Share)
		}
	}

	for _, u := range m.units {
		for _, a := range u.audiences {
			for _, g := range a.Groups {
				u.weights[g.Class] += float64(a.Share * g.Share)
			}
		}
	}
}

// addFormerFlows finds the clients of the sites that get none now, because they are drained or down.
func (m *Model) addFormerFlows() {
	var undisturbed *World
	idle := func(p *steer.Pool) bool {
		return slices.ContainsFunc(p.Members, func(member steer.Member) bool {
			return (member.Drained != "" || member.Status == policy.Down || member.Share == 0) && m.sites[m.siteIndex[siteKey{p.Name, member.Region}]].flow == 0
		})
	}

	for _, u := range m.units {
		if u.tree == nil || !slices.ContainsFunc(u.tree.Pools, idle) {
			continue
		}
		if undisturbed == nil {
			undisturbed = m.before.undisturbed()
		}

		u.former = m.evaluate(u, undisturbed, undisturbed.Tree(u.id), false, nil)
		for class, shares := range u.former {
			for _, s := range shares {
				if s.site != nowhere && m.sites[s.site].flow == 0 {
					m.sites[s.site].former += float64(u.weights[class] * s.share)
				}
			}
		}

		if m.strict() {
			m.noteDepartures(u)
		}
	}
}

// A transfer is a part of one class of a unit that goes from one site to another.
type transfer struct {
	unit            *unit
	class, from, to int
	part            float64 // share of the class
	fraction        float64 // share of the load at from
	pending         bool    // from has no clients any more, so this is load that is still leaving
	lost            bool    // it is pending, and the forecast is for the loss of from

	// A relayed transfer continues another, whose clients follow a CNAME. If it is not known how many of them arrive, vague
	// is the pool with the CNAME.
	relayed bool
	vague   string
}

// transfers returns who moves if the world becomes w, in which the endpoints in lost are unreachable.
func (m *Model) transfers(w *World, lost map[string]policy.Status) []transfer {
	shares := make([][][]siteShare, len(m.units)) // by unit and class
	inChunks(len(m.units), func(i int) {
		u := m.units[i]
		if tree := m.treeIn(w, u); tree != nil && (tree != u.tree || u.former != nil || hasEndpoint(tree, lost)) {
			shares[i] = m.evaluate(u, w, tree, true, lost)
		}
	})

	list := make([]transfer, 0, len(m.units))
	for i, u := range m.units {
		for class, then := range shares[i] {
			list = m.appendTransfers(list, u, class, u.now[class], then, false)
			if u.former != nil {
				list = m.appendTransfers(list, u, class, u.former[class], then, true)
			}
		}
	}

	if m.strict() && len(lost) > 0 {
		gone := make([]bool, len(m.sites))
		for i := range m.sites {
			gone[i] = m.sites[i].departure != nil && !m.sites[i].survives(lost)
		}
		for i := range list {
			list[i].lost = gone[list[i].from]
		}
	}

	return m.appendRelays(list, w, lost)
}

// treeIn returns a unit's tree in w: u.tree itself if nothing in it differs, or nil if w lacks the service.
func (m *Model) treeIn(w *World, u *unit) *steer.Tree {
	switch {
	case u.tree == nil:
		return nil
	case w.state == m.before.state: // in one state, worlds differ only in health
		return w.treeLike(u.id, u.tree)
	}
	return w.Tree(u.id)
}

// hasEndpoint reports whether one of the endpoints is in a pool of the tree.
func hasEndpoint(tree *steer.Tree, endpoints map[string]policy.Status) bool {
	return slices.ContainsFunc(tree.Pools, func(p *steer.Pool) bool {
		return slices.ContainsFunc(p.Members, func(member steer.Member) bool {
			_, ok := endpoints[member.ID]
			return ok
		})
	})
}

// appendTransfers appends the fewest moves that turn one distribution of a class into another.
func (m *Model) appendTransfers(list []transfer, u *unit, class int, was, then []siteShare, pending bool) []transfer {
	total := 0.0
	for _, to := range then {
		total += max(0, to.share-shareOf(was, to.site))
	}

	for _, from := range was {
		loses := from.share - shareOf(then, from.site)
		if from.site == nowhere || loses < 1e-9 || pending != (m.sites[from.site].flow == 0) {
			continue
		}

		s := &m.sites[from.site]
		for _, to := range then {
			if gains := to.share - shareOf(was, to.site); gains > 1e-9 {
				part := loses * gains / total
				list = append(list, transfer{
					unit: u, class: class, from: from.site, to: to.site, part: part, fraction: u.weights[class] * part / (s.flow + s.former), pending: pending,
				})
			}
		}
	}

	return list
}
