package migrate

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// familyScopes returns a scope for each of a resource's addrs_v4 and addrs_v6 hashes, or s itself if it has neither.
func familyScopes(s paramScope) (list []paramScope) {
	for _, key := range []string{"addrs_v4", "addrs_v6"} {
		if v := s[0].get(key); v != nil {
			list = append(list, s.push(v))
		}
	}
	if len(list) == 0 {
		list = append(list, s)
	}
	return list
}

// monitorForFamilies returns the monitor of a resource's first address family, and notes if another family's differs.
func (g *gdnsdImporter) monitorForFamilies(list []paramScope) string {
	m := g.monitorForScope(list[0])
	for _, s := range list[1:] {
		if other := g.monitorForScope(s); other != m {
			g.noteSkipped(s[0].at, "this resource's IPv4 and IPv6 addresses have different health checks, but an imported pool gets one monitor, so both use the monitor of the IPv4 addresses (%s)", cmp.Or(m, "none"))
		}
	}
	return m
}

// translateSimplefo translates a simplefo resource into a failover from a primary pool to a secondary one.
func (g *gdnsdImporter) translateSimplefo(name string, s paramScope, region string) (gdnsdResource, bool) {
	list := familyScopes(s)
	monitor := g.monitorForFamilies(list)
	var trees []policy.Steering
	for _, role := range []string{"primary", "secondary"} {
		pool := policy.Pool{Name: name + "-" + role, Region: region, Monitor: monitor}
		for i, f := range list {
			v := f[0].get(role)
			if v == nil {
				g.noteSkipped(f[0].at, `simplefo resource %s has no %s address; it needs both a "primary" and a "secondary" setting to be imported`, name, role)
				return gdnsdResource{}, false
			}

			a, ok := g.parseAddress(v.at, v.str())
			if !ok {
				return gdnsdResource{}, false
			}
			pool.Endpoints = append(pool.Endpoints, policy.Endpoint{Name: []string{role, role + "-v6"}[i], Address: a})
		}
		trees = append(trees, poolLeaf(g.addPool(pool)))
	}

	return gdnsdResource{steer: failoverTree(trees), answers: 1}, true
}

// translateMultifo translates a multifo resource into one pool, whose answers hold all available endpoints.
func (g *gdnsdImporter) translateMultifo(name string, s paramScope, region string) (gdnsdResource, bool) {
	list := familyScopes(s)
	pool := policy.Pool{Name: name, Region: region, Monitor: g.monitorForFamilies(list)}
	for _, f := range list {
		items, n := f[0].keysExcept(resourceKeys["multifo"]...), 0
		add := func(label string, v *vscfValue) {
			if a, ok := g.parseAddress(v.at, v.str()); ok {
				pool.Endpoints = append(pool.Endpoints, policy.Endpoint{Name: label, Address: a})
				n++
			}
		}

		for _, label := range items {
			add(label, f[0].items[label])
		}

		for i, v := range f[0].list {
			add(strconv.Itoa(i+1), v)
		}

		if f[0].kind == 's' {
			add("1", f[0])
		}

		least := int(math.Ceil(fractionOr(f.get("up_thresh"), 0.5)*float64(n) - 1e-9))
		if least > 1 {
			g.note(f[0].at, "multifo resource %s: when fewer than %d addresses are healthy and there is nothing to fail over to, gdnsd returns all the addresses, but Meridian returns only the healthy ones", name, least)
		}

		switch {
		case pool.MinAvailable.Count == 0:
			pool.MinAvailable.Count = least
		case least != pool.MinAvailable.Count:
			g.note(f[0].at, "multifo resource %s: gdnsd needs %[3]d healthy IPv4 addresses and %[4]d healthy IPv6 addresses to count the resource as up, but Meridian has one minimum for both families, so it uses the smaller, %[2]d", name, min(least, pool.MinAvailable.Count), pool.MinAvailable.Count, least)
			pool.MinAvailable.Count = min(least, pool.MinAvailable.Count)
		}
	}

	if v := cmp.Or(list[len(list)-1][0].get("ignore_health"), list[0].get("ignore_health")); v.isTrue() {
		g.noteSkipped(v.at, `resource %s sets "ignore_health", so it was imported without a health check: its endpoints are unmonitored, and their failure never triggers a failover`, name)
		pool.Monitor = ""
	}
	if len(pool.Endpoints) == 0 {
		g.noteSkipped(s[0].at, "multifo resource %s has no address", name)
		return gdnsdResource{}, false
	}
	return gdnsdResource{steer: poolLeaf(g.addPool(pool)), answers: policy.MaxAnswers}, true
}

// weightedGroup is a group of endpoints in a weighted resource, with their total and largest weight.
type weightedGroup struct {
	endpoints    []policy.Endpoint
	sum, largest int
}

// add appends e with the given weight, and updates the group's total and largest weights.
func (w *weightedGroup) add(e policy.Endpoint, weight int) {
	e.Weight = &weight
	w.endpoints = append(w.endpoints, e)
	w.sum += weight
	w.largest = max(w.largest, weight)
}

// translateWeighted translates a weighted resource into one pool per group.
func (g *gdnsdImporter) translateWeighted(name string, s paramScope, region string) (gdnsdResource, bool) {
	list := familyScopes(s)
	groups, order := map[string]*weightedGroup{}, []string{}
	into := func(group string) *weightedGroup {
		if groups[group] == nil {
			groups[group] = &weightedGroup{}
			order = append(order, group)
		}
		return groups[group]
	}

	for _, f := range list {
		for _, label := range f[0].keysExcept(resourceKeys["weighted"]...) {
			switch v := f[0].items[label]; v.kind {
			case '{':
				for _, member := range v.keys {
					g.addWeightedEndpoint(into(label), member, v.items[member])
				}
			default:
				g.addWeightedEndpoint(into(""), label, v)
			}
		}
	}

	if len(order) == 0 || slices.ContainsFunc(order, func(o string) bool { return len(groups[o].endpoints) == 0 }) {
		g.noteSkipped(s[0].at, "weighted resource %s has no valid address", name)
		return gdnsdResource{}, false
	}

	monitor := g.monitorForFamilies(list)
	multi := list[0].get("multi").isTrue()
	thresh := fractionOr(list[0].get("up_thresh"), 0.5)
	if last := list[len(list)-1]; last.get("multi").isTrue() != multi || fractionOr(last.get("up_thresh"), 0.5) != thresh {
		g.noteSkipped(last[0].at, `weighted resource %s: addrs_v4 and addrs_v6 have different "multi" or "up_thresh" settings, but the import can keep only one set, so both address families use those of addrs_v4`, name)
	}
	if order[0] != "" {
		g.note(s[0].at, `weighted resource %s divides its addresses into groups, and Meridian cannot apply "up_thresh" to groups, so that setting is ignored: the resource counts as up while any one of its addresses is up`, name)
	}

	var branches []policy.Branch
	for _, o := range order {
		w := groups[o]
		pool := policy.Pool{Name: strings.TrimSuffix(name+"-"+o, "-"), Region: region, Monitor: monitor, Endpoints: w.endpoints}
		if o == "" {
			pool.MinAvailable.Count = g.minAvailableFor(s[0].at, name, w, len(list), thresh)
		}
		branches = append(branches, policy.Branch{Steering: poolLeaf(g.addPool(pool)), Weight: new(w.sum)})
	}

	res := gdnsdResource{steer: policy.Steering{Weighted: branches}, answers: 1}
	switch w := groups[order[0]]; {
	case len(order) == 1:
		res.steer = branches[0].Steering
		if multi {
			res.answers = int(math.Round(float64(w.sum) / float64(w.largest) / float64(len(list))))
			g.note(s[0].at, `weighted resource %s sets "multi": Meridian always picks %d endpoints per answer by weight, whereas gdnsd decides separately whether to include each endpoint, so its answers vary in size`, name, res.answers)
		}
	case multi:
		res.answers = len(order)
		g.note(s[0].at, `weighted resource %s has groups and sets "multi": Meridian picks %d endpoints per answer by weight, possibly from the same group, whereas gdnsd picks at most one from each group`, name, res.answers)
	default:
		g.note(s[0].at, "weighted resource %s has groups of addresses: Meridian answers with one endpoint from the group that it picks, whereas gdnsd answers with several", name)
	}

	return res, true
}

// addWeightedEndpoint parses [address or hostname, weight] and adds the endpoint to a group.
func (g *gdnsdImporter) addWeightedEndpoint(w *weightedGroup, label string, v *vscfValue) {
	if v.kind != '[' || len(v.list) != 2 {
		g.noteSkipped(v.at, "%s: expected [address, weight]", label)
		return
	}

	e, err := parseEndpoint(label, v.list[0].str())
	n, err2 := strconv.Atoi(v.list[1].str())
	if err != nil || err2 != nil {
		g.noteSkipped(v.at, "%s: cannot parse %q with weight %q", label, v.list[0].str(), v.list[1].str())
		return
	}
	if n > policy.MaxWeight {
		g.note(v.at, "weight %d of %s is reduced to %d, the largest weight that Meridian allows", n, label, policy.MaxWeight)
	}
	w.add(e, min(n, policy.MaxWeight))
}

// minAvailableFor converts up_thresh, a share of the total weight, to the smallest number of endpoints per address
// family that can reach it.
func (g *gdnsdImporter) minAvailableFor(at position, name string, w *weightedGroup, families int, thresh float64) int {
	var list []int
	for _, e := range w.endpoints {
		list = append(list, e.WeightOr1())
	}

	slices.SortFunc(list, func(a, b int) int { return b - a })
	need, n := int(math.Ceil(thresh*float64(w.sum)-1e-9)), 0
	for sum := 0; n < len(list) && sum < need; n++ {
		sum += list[n]
	}

	if need > list[len(list)-1]*families {
		g.note(at, `weighted resource %s: when too few addresses are healthy to meet "up_thresh" and there is nothing to fail over to, gdnsd picks among all addresses, but Meridian picks only among the healthy ones`, name)
	}
	if list[0] != list[len(list)-1] {
		g.note(at, `weighted resource %s: gdnsd's "up_thresh" is a fraction of the total weight, but Meridian counts endpoints regardless of weight, so the imported pool needs at least %d of its endpoints to be available`, name, max(1, n/families))
	}
	return max(1, n/families)
}

// parseCoordinates parses an array of latitude and longitude.
func parseCoordinates(v *vscfValue) (lat, lon float64, ok bool) {
	list := v.strs()
	if len(list) != 2 {
		return 0, 0, false
	}
	lat, err := strconv.ParseFloat(list[0], 64)
	lon, err2 := strconv.ParseFloat(list[1], 64)
	return lat, lon, err == nil && err2 == nil
}

// parseNetwork parses a key of nets. As in gdnsd, an IPv4-compatible IPv6 prefix stands for an IPv4 prefix.
func parseNetwork(text string) (netip.Prefix, bool) {
	p, err := netip.ParsePrefix(text)
	if err != nil {
		return p, false
	}
	if a := p.Addr(); a.Is6() && p.Bits() >= 96 && a.As16()[0] == 0 && [12]byte(a.AsSlice()[:12]) == [12]byte{} {
		p = netip.PrefixFrom(netip.AddrFrom4([4]byte(a.AsSlice()[12:])), p.Bits()-96)
	}
	return p.Masked(), true
}
