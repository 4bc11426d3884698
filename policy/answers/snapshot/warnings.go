package snapshot

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Warnings returns descriptions of configuration whose effect its author may not expect, such as branches that no
// client reaches with the loaded geolocation data, missing kinds of answer that move traffic away from a region, and
// records that bypass steering.
func (s *Snapshot) Warnings() []string {
	list := append(s.warningsOf(s.Services.indexes), s.failoverWarnings("", s.allServices)...)
	for _, o := range s.State.Services.Refs {
		list = append(list, o.Spec.Warnings()...)
	}
	for _, o := range s.State.Pools.Refs {
		list = append(list, s.answerWarnings(&o.Spec)...)
		list = append(list, s.probePortWarnings(&o.Spec)...)
	}
	return slices.Concat(list, s.allSharedPoolWarnings(), s.otherWarnings())
}

// PoolWarnings returns the subset of [Snapshot.Warnings] about one pool and the services that use it, and about
// monitors if the pool is monitored.
func (s *Snapshot) PoolWarnings(name string) []string {
	at, ok := s.poolIndex(name)
	if !ok {
		return nil
	}

	pool, indexes := &s.State.Pools.Ref(name).Spec, s.dependents.At(at).appendTo(nil)
	list := append(s.warningsOf(slices.Values(indexes)), s.answerWarnings(pool)...)
	list = append(list, s.sharedPoolWarnings(name)...)
	list = append(list, s.probePortWarnings(pool)...)

	services := func(yield func(*policy.Service) bool) {
		for _, i := range indexes {
			if !yield(s.Services.Last(i).Spec()) {
				return
			}
		}
	}
	if firstUnmonitored(pool) >= 0 {
		list = append(list, s.failoverWarnings(name, services)...)
	}

	if pool.Monitored() {
		list = append(list, s.monitorWarnings()...)
	}
	return append(list, s.secondaryWarnings(services)...)
}

// maxCachedTrees limits the trees that warningsOf caches for identically steered services.
const maxCachedTrees = 64

// warningsOf returns the warnings about the services at the given indexes.
func (s *Snapshot) warningsOf(indexes iter.Seq[int32]) (list []string) {
	whole := map[*steer.Tree]*steer.Tree{} // by the bare tree; nil if it has no warnings
	quiet := map[*steer.Tree]bool{}        // previous trees without warnings: services that shared one compile identically again
	for i := range indexes {
		last := s.Services.Last(i)
		if quiet[last.tree] && !s.hasOwnControls[last.ID] {
			continue
		}

		svc := s.Services.At(i)
		if svc.noWarnings.Load() {
			continue
		}

		tree, known := whole[svc.tree]
		if !known {
			if len(whole) == maxCachedTrees {
				clear(whole)
				clear(quiet)
			}

			tree = s.fullTree(svc)
			if len(s.treeWarnings(svc, tree)) == 0 {
				tree = nil
			}
			whole[svc.tree] = tree
		}

		if tree == nil && svc.fitsUDPUnderAnyName() && !s.hasOwnControls[svc.ID] {
			quiet[last.tree] = true
		}

		found := svc.sizeWarnings()
		if tree != nil {
			found = append(s.treeWarnings(svc, tree), found...)
		}

		svc.noWarnings.Store(len(found) == 0 && svc.TTL >= shortTTL && svc.TTL <= longTTL) // other TTLs get a warning once a pool has a monitor
		list = append(list, found...)
	}

	return list
}

// monitorWarnings returns the warnings about monitors.
func (s *Snapshot) monitorWarnings() []string {
	return slices.Concat(s.quorumWarnings(), s.signalWarnings(), s.credentialWarnings(), s.statusWarnings(), s.tcpWarnings())
}

// otherWarnings returns the warnings about monitors, receivers, places and zones.
func (s *Snapshot) otherWarnings() []string {
	list := append(s.monitorWarnings(), s.secondaryWarnings(s.allServices)...)
	for _, o := range s.State.Receivers.All {
		list = append(list, o.Spec.Warnings()...)
	}
	for key, o := range s.State.Places.All {
		list = append(list, s.placeWarnings(key, &o.Spec)...)
	}

	for _, z := range s.State.Zones.All {
		list = append(list, HintWarnings(s.State, z)...)
	}
	return list
}

// ServiceWarnings returns the subset of [Snapshot.Warnings] about one service.
func (s *Snapshot) ServiceWarnings(id string) []string {
	if svc := s.serviceByID(id); svc != nil {
		only := slices.Values([]*policy.Service{svc.Spec()})
		failovers := s.failoverWarnings("", only)
		var shared []string
		for _, p := range svc.Pools() {
			shared = append(shared, s.sharedPoolWarnings(p.Name)...)
		}
		return slices.Concat(shared, svc.Spec().Warnings(), s.treeWarnings(svc, s.fullTree(svc)), svc.sizeWarnings(), failovers, s.secondaryWarnings(only))
	}
	return nil
}

// treeWarnings returns the warnings that apply equally to all services with the same tree.
func (s *Snapshot) treeWarnings(svc *Service, tree *steer.Tree) []string {
	return slices.Concat(s.orderWarnings(svc, tree), svc.familyWarnings(tree), svc.standbyWarnings(tree), svc.aliasWarnings(tree), svc.splitHorizonWarnings(tree), s.weightWarnings(svc), svc.idleWeightWarnings(tree), s.ttlWarnings(svc), s.insideWarnings(svc))
}

// unmatchableReason explains why no client can match certain IPv6 prefixes.
const unmatchableReason = "these clients are located by their embedded IPv4 address (6to4, Teredo, NAT64), and this prefix does not end inside it; use the IPv4 prefix"

// orderWarnings warns of branches that no client reaches, or that give some clients no answer.
func (s *Snapshot) orderWarnings(svc *Service, tree *steer.Tree) (list []string) {
	add := func(format string, args ...any) {
		list = append(list, fmt.Sprintf("service "+svc.ID+": "+format, args...))
	}
	for j, n := range tree.Ordered {
		if n.Kind == policy.BranchGeo {
			s.geoWarnings(n, add)
			continue
		}

		s.resolutionWarnings(svc, j, n, add)
		for i, c := range n.Children {
			if c.Place.Located && !svc.classifier.isFirstChoice(j, n, i) {
				add("%s is not the nearest destination for any client, so it is used only as a fallback. %s", c.Path, s.geoAdvice(c.Place))
			}
			if !c.Place.Located {
				add(`%s has no place (geographic location), so it is tried last; set the key "place" on its region`, c.Path)
			}
		}
	}

	return list
}

// fenceWarning ends the warning of a fence without a default.
const fenceWarning = `has "fence: true" and no default, so clients that match no branch get an empty answer; add a "default" branch for them`

// geoWarnings warns of a geo branch that leaves clients without an answer, or has matches that the loaded data cannot
// satisfy.
func (s *Snapshot) geoWarnings(n *steer.Node, add func(format string, args ...any)) {
	if n.Fence && !n.Default {
		add("%s %s", n.Path, fenceWarning)
	}

	for _, c := range n.Children {
		if c.Match == nil {
			continue
		}
		for _, entry := range s.unmatchable(c.Match) {
			add("%s matches %s", c.Path, entry)
		}
	}
}

// isFirstChoice reports whether any client tries first a given child of a nearest or latency branch, or another child
// at the same place.
func (cf *classifier) isFirstChoice(branch int, n *steer.Node, child int) bool {
	for i, c := range n.Children {
		if c.Group == n.Children[child].Group && cf.firstChoice[branch][i] {
			return true
		}
	}
	return false
}

// geoAdvice explains, based on the loaded geolocation data, why a branch may be nearest for no client.
func (s *Snapshot) geoAdvice(branch geo.Candidate) string {
	at, _ := s.locality(branch)
	switch {
	case s.geo.Source().Kind == "":
		return "No geographic data is loaded: set geo.database."
	case at.Subdivision != "":
		return "The built-in data puts every client of a state or province at one point; " + useCities + " to tell regions within one apart."
	case s.finerData(at.Country) == useSubdivisions:
		return "The country data puts every client of a country at one point; " + useSubdivisions + "."
	case s.geo.Source().Kind != "city":
		return "The country data puts every client of a country at one point; " + useCities + " to tell regions within a country apart."
	}
	return "Every client location is closer to another branch."
}

// familyWarnings warns of regions that clients are steered away from because they lack a kind of answer.
func (svc *Service) familyWarnings(tree *steer.Tree) []string {
	serves := tree.Serves
	if tree.Mixed() { // aliases do not count for keeping the families together
		serves[policy.IPv4] = tree.HasAddresses(policy.IPv4)
		serves[policy.IPv6] = tree.HasAddresses(policy.IPv6)
	}

	// A last resort takes no IPv6 clients from working endpoints.
	serves[policy.IPv6] = serves[policy.IPv6] && tree.Root.HasAddresses(policy.IPv6)

	has := map[string][policy.AnswerKinds]bool{}
	aliased := map[string]bool{}
	var order []string
	for _, p := range svc.tree.Pools {
		for i := range p.Members {
			m := &p.Members[i]
			if m.Alias && tree.Mixed() {
				aliased[m.Region] = true
				continue
			}

			h, seen := has[m.Region]
			if !seen {
				order = append(order, m.Region)
			}

			for k := range h {
				h[k] = h[k] || m.Has[k]
			}
			has[m.Region] = h
		}
	}

	together := tree.Together() && serves[policy.IPv4] && serves[policy.IPv6]
	var list []string
	if _, nowhere := has[""]; nowhere && together && len(has) > 1 {
		list = append(list, fmt.Sprintf("service %s: servers without a region get no clients while a region with both IPv4 and IPv6 is available (families: together); give them a region, or set families: independent", svc.ID))
	}

	for _, r := range order {
		for k := range policy.AnswerKinds {
			switch {
			case r == "" || !serves[k] || has[r][k]:
			case !k.IsAddress():
				list = append(list, fmt.Sprintf("service %s: region %s has no server with %s records, so its clients get the %s records of another region", svc.ID, r, k, k))
			case together && !(k == policy.IPv6 && aliased[r]):
				list = append(list, fmt.Sprintf("service %s: region %s has no %s server, so it gets no clients while a region with both IPv4 and IPv6 is available (families: together); set families: independent to steer them separately", svc.ID, r, k))
			}
		}
	}

	return list
}

// standbyWarnings warns of a standby that has IPv6 addresses while the first choice has none. It gets either no IPv6
// clients, or all.
func (svc *Service) standbyWarnings(tree *steer.Tree) []string {
	if first, standby := tree.IdleIPv6Standby(); first != "" {
		return []string{fmt.Sprintf("service %s: %s has no IPv6 address, so its clients use IPv4, and the IPv6 of the standby %s is served only after a failover; to serve IPv6 now, give the first choice an IPv6 address", svc.ID, first, standby)}
	}

	first, standby := tree.IPv6Standby()
	if first == "" {
		return nil
	}
	return []string{fmt.Sprintf("service %s: %s has no IPv6 address, so IPv6 clients go to the standby %s even while the first choice works; give it one, remove the standby's, or make the standby a lastResort", svc.ID, first, standby)}
}

// answerWarnings warns of endpoints whose records cannot be parsed, or whose hostname is unusable.
func (s *Snapshot) answerWarnings(pool *policy.Pool) (list []string) {
	list = pool.Warnings()
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; len(e.Records) > 0 || e.Flattens() {
			id := policy.EndpointID(pool.Name, e.Name)
			if _, problems := zonefile.Records(e); len(problems) > 0 {
				list = append(list, fmt.Sprintf("%s: skipping records that this version cannot read: %s", id, problems[0].String()))
			}

			if e.Flattens() {
				if _, err := s.State.Flatten(e.Hostname); err != nil {
					list = append(list, fmt.Sprintf("%s flattens %s and is skipped: %v", id, e.Hostname, err.Error()))
				} else if r, _ := s.State.ResolutionOf(e); r.Failing != 0 {
					list = append(list, fmt.Sprintf("%s flattens %s: %s", id, e.Hostname, r.Problem()))
				}
			}
		}
	}

	return list
}

// maxHintWarnings is the number of hint warnings that are listed individually.
const maxHintWarnings = 20

// HintWarnings warns of a zone's SVCB and HTTPS records whose address hints are for a steered name. Clients may connect
// to the hinted addresses without a lookup (RFC 9460 section 7.3), bypassing steering.
func HintWarnings(state *policy.State, z *dnszone.Zone) (list []string) {
	steered := sync.OnceValue(func() map[dnszone.Name]string { // few zones have hints
		names := map[dnszone.Name]string{}
		for id, o := range state.Services.All {
			for _, n := range o.Spec.Owners() {
				names[n] = id
			}
		}
		return names
	})

	more := 0
	for name, set := range z.SetsOf(dnszone.TypeSVCB, dnszone.TypeHTTPS) {
		for _, d := range set.Data {
			priority, target, _ := dnszone.ReadSVCB(d)
			hints := zonefile.Hints(d)
			of := dnszone.NameFromRData(target)
			if of == dnszone.Root && priority > 0 {
				of = name
			}
			if len(hints) == 0 {
				continue
			}

			id, ok := steered()[of]
			if !ok {
				continue
			}
			if len(list) == maxHintWarnings {
				more++
				continue
			}

			list = append(list, fmt.Sprintf("zone %s: the %s record of %s hints at %s for %s, which service %s steers, so clients may bypass steering; remove the hints, or move the record to the endpoints (records: {%s: [...]})",
				z.Name, zonefile.TypeString(set.Type), name, hints[0], of, id, zonefile.TypeString(set.Type)))
		}
	}

	if more > 0 {
		list = append(list, fmt.Sprintf("zone %s: %d more such hints", z.Name, more))
	}
	return list
}

// aliasWarnings returns warnings for a service that has both hostname and address endpoints.
func (svc *Service) aliasWarnings(tree *steer.Tree) (list []string) {
	if path := tree.SplitPath(); path != "" {
		list = append(list, fmt.Sprintf("service %s: %s divides clients between addresses and a hostname. A CNAME holds for every type, so each client network or resolver always gets the same one of the two, and the weights hold only over many of them; set resolve: flatten on the hostname to divide every query", svc.ID, path))
	}
	if tree.Mixed() && !tree.HasAddresses(policy.IPv4) {
		list = append(list, fmt.Sprintf("service %s: its addresses are all IPv6, so IPv4 clients get no answer while one of them is served in place of a hostname; add IPv4 addresses, or set resolve: flatten on the hostname", svc.ID))
	}
	return list
}

// A health-checked service gets a warning if its TTL, in seconds, is outside this range.
const (
	shortTTL = 30
	longTTL  = 300
)

// ttlWarnings warns of a health-checked service with an unusually short or long TTL.
func (s *Snapshot) ttlWarnings(svc *Service) []string {
	if svc.isInside || (svc.TTL >= shortTTL && svc.TTL <= longTTL) { // both sides have the same TTL
		return nil
	}

	checked := slices.ContainsFunc(svc.Pools(), func(p *steer.Pool) bool {
		o := s.State.Pools.Ref(p.Name)
		return o != nil && o.Spec.Monitored()
	})
	switch {
	case !checked:
	case svc.TTL > longTTL:
		return []string{fmt.Sprintf("service %s: resolvers can cache a failed server for the full TTL of %d s; %d to %d s is typical with health checks", svc.ID, svc.TTL, shortTTL, longTTL)}
	case svc.TTL < shortTTL && svc.minTTL == svc.TTL:
		return []string{fmt.Sprintf("service %s: a TTL of %d s causes frequent queries, and some resolvers cache for %d s anyway; %d to %d s is typical with health checks", svc.ID, svc.TTL, shortTTL, shortTTL, longTTL)}
	}

	return nil
}

// WithoutTTLWarnings removes from the warnings of a later snapshot those that a writer has had already. Despite its
// name, these are of two kinds: warnings about TTLs that s has too, and warnings about fences.
func (s *Snapshot) WithoutTTLWarnings(warnings []string) []string {
	return slices.DeleteFunc(warnings, func(text string) bool { return s.repeatsTTLWarning(text) || s.repeatsFenceWarning(text) })
}

// repeatsTTLWarning reports whether text is a warning about a TTL that s has too. Whoever chose it has been warned.
func (s *Snapshot) repeatsTTLWarning(text string) bool {
	subject, _, _ := strings.Cut(text, ": ")
	i, ok := s.serviceIndex(strings.TrimPrefix(subject, "service "))
	return ok && slices.Contains(s.ttlWarnings(s.Services.Last(i)), text)
}

// repeatsFenceWarning reports whether text is a warning about a fence, at a feature level at which the change that adds
// a fence has a warning of its own.
func (s *Snapshot) repeatsFenceWarning(text string) bool {
	return s.State.Feature >= feature.Codes && strings.HasSuffix(text, fenceWarning)
}
