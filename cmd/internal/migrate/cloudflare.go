package migrate

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// File is an input file, with the name to use in messages.
type File struct {
	Name string
	Text []byte
}

// cloudflareImporter holds the state of one Cloudflare translation.
type cloudflareImporter struct {
	*builder
	poolsByID    map[string]*cfPool
	monitorsByID map[string]*cfMonitor
	places       map[string][]string // by region code: countries, and subdivisions such as US-CA

	// These describe the load balancer being translated.
	balancer *cfBalancer
	name     dnszone.Name
	used     []*cfPool
}

// Cloudflare translates load balancers, pools and monitors from the JSON of Cloudflare's API. The files may also hold
// the mapping of regions, and can come in any order.
func Cloudflare(files ...File) (*Result, error) {
	c := &cloudflareImporter{builder: &builder{}, poolsByID: map[string]*cfPool{}, monitorsByID: map[string]*cfMonitor{}, places: map[string][]string{}}
	var objects cfObjects
	for _, f := range files {
		if err := c.readCloudflareFile(f, &objects); err != nil {
			return nil, err
		}
	}

	balancers, err1 := decodeElements[cfBalancer](objects.balancers)
	pools, err2 := decodeElements[cfPool](objects.pools)
	monitors, err3 := decodeElements[cfMonitor](objects.monitors)
	regions, err4 := decodeElements[cfRegions](objects.regions)
	switch err := cmp.Or(err1, err2, err3, err4); {
	case err != nil:
		return nil, err
	case len(balancers) == 0:
		return nil, errors.New("the files hold no load balancer; add the response of GET /zones/ZONE_ID/load_balancers")
	case len(pools) == 0:
		return nil, errors.New("the files hold no pool; add the response of GET /accounts/ACCOUNT_ID/load_balancers/pools")
	}

	for i := range pools {
		c.poolsByID[pools[i].ID] = &pools[i]
	}

	for i := range monitors {
		c.monitorsByID[monitors[i].ID] = &monitors[i]
	}

	for _, r := range regions {
		c.readRegions(r)
	}

	for i := range balancers {
		c.addBalancer(&balancers[i])
	}
	return c.finish()
}

// readRegions records the countries and subdivisions of Cloudflare's regions.
func (c *cloudflareImporter) readRegions(list cfRegions) {
	c.noteUnknown(list.at, "the regions", list.unknown...)
	for _, r := range list.Regions {
		for _, country := range r.Countries {
			if len(country.Subdivisions) == 0 {
				c.places[r.Code] = append(c.places[r.Code], country.Code)
			}
			for _, s := range country.Subdivisions {
				c.places[r.Code] = append(c.places[r.Code], country.Code+"-"+s.Code)
			}
		}
	}
}

// addBalancer turns a load balancer into a service. Its pools and monitors are named after it, so that they do
// not clash with those of another import.
func (c *cloudflareImporter) addBalancer(lb *cfBalancer) {
	name, err := dnszone.ParseName(lb.Name)
	if err != nil {
		c.noteSkipped(lb.at, "load balancer: %v", err)
		return
	}
	if !enabled(lb.Enabled) {
		c.note(lb.at, "%s is disabled and was skipped", name)
		return
	}

	c.balancer = lb
	c.name = name
	c.used = nil
	c.prefix = strings.Replace(name.String(), "*", "wildcard", 1)

	c.noteBalancerFields()
	steer, ok := c.policyTree()
	fallback, hasFallback := c.poolTree(lb.FallbackPool, false)
	switch {
	case ok && hasFallback:
		steer.LastResort = &policy.LastResort{Steering: fallback}
	case hasFallback:
		steer = fallback
	case !ok:
		c.noteSkipped(lb.at, "%s: none of its pools can be translated", name)
		return
	default:
		c.note(lb.at, "%s has no usable fallback pool; when all pools are down, Meridian answers as if all were up", name)
	}

	ttl := units.Seconds(cmp.Or(lb.TTL, 30))
	s := policy.Service{Name: name, TTL: c.serviceTTL(lb.at, ttl, ttl), Steer: steer}
	if slices.ContainsFunc(c.used, func(p *cfPool) bool { return p.OriginSteering.Policy == "hash" }) {
		s.Sticky = &policy.Sticky{}
		c.note(lb.at, `%s: a pool uses Cloudflare's hash steering, so the imported service is "sticky": each client network keeps getting the same endpoint. Unlike at Cloudflare, this applies to all of the service's pools`, name)
	}
	if slices.ContainsFunc(c.used, func(p *cfPool) bool { return len(p.Origins) > 1 }) && s.Sticky == nil {
		c.note(position{file: lb.at.file}, `each DNS answer of the imported service holds one endpoint, chosen by weight; to return several, set the service's "answers" field`)
	}
	c.addService(lb.at, s)
}

// noteBalancerFields reports the settings of the current load balancer that have no equivalent.
func (c *cloudflareImporter) noteBalancerFields() {
	lb := c.balancer
	c.noteUnknown(lb.at, c.name.String(), lb.unknown...)
	if lb.Proxied {
		c.noteSkipped(lb.at, "%s is proxied, but Meridian answers with the origins' own addresses. Clients will connect to them directly, without Cloudflare's certificates, cache or firewall", c.name)
	}
	if lb.SessionAffinity != "" && lb.SessionAffinity != "none" {
		c.noteSkipped(lb.at, `%s: session_affinity %s needs an HTTP proxy, which Meridian is not; the closest DNS equivalent is to set "sticky: client" on the service, which keeps each client network on one endpoint`, c.name, lb.SessionAffinity)
	}

	for i, rule := range lb.Rules {
		if rule["disabled"] != true {
			c.noteSkipped(lb.at, `%s: rule %d (%v) is skipped, because Cloudflare's custom rules cannot be imported; if the rule depends on the client's address, recreate it as a "geo" branch in the service's steering`, c.name, i+1, cmp.Or(rule["name"], any("unnamed")))
		}
	}

	if len(lb.PoolSets) > 0 {
		c.noteSkipped(lb.at, `%s: Cloudflare's "pool_sets" cannot be imported and are skipped; recreate each set as a "geo" branch (steering by client location) in the service`, c.name)
	}

	for _, network := range lb.Networks {
		if network != "cloudflare" {
			c.note(lb.at, `%s: Cloudflare's "networks" entry %s is ignored, because Meridian has no such setting`, c.name, network)
		}
	}
}

// policyTree returns the tree for the current load balancer's steering policy.
func (c *cloudflareImporter) policyTree() (policy.Steering, bool) {
	lb := c.balancer
	kind := lb.SteeringPolicy
	located := len(lb.CountryPools)+len(lb.RegionPools)+len(lb.PopPools) > 0
	if kind == "" && located {
		kind = "geo"
	}
	if located && kind != "geo" {
		c.note(lb.at, "%s: country_pools, region_pools and pop_pools are skipped, because steering_policy is %s", c.name, kind)
	}
	if s := lb.LocationStrategy; (kind == "geo" || kind == "proximity") && s.PreferECS != "always" && cmp.Or(s.PreferECS, "proximity") != kind {
		c.note(lb.at, `%s: Cloudflare's "location_strategy" (mode %s) is not imported, so some clients may get a different pool. Meridian locates clients by their EDNS client subnet, or else by their resolver's address`, c.name, cmp.Or(s.Mode, "pop"))
	}

	switch kind {
	case "", "off":
	case "geo":
		return c.geoTree()
	case "least_outstanding_requests", "least_connections":
		c.noteSkipped(lb.at, "%s: the steering policy %s needs an HTTP proxy, which Meridian is not, so the imported service chooses among the pools by their weights only", c.name, kind)
		fallthrough
	case "random":
		list := c.branches(func(p *cfPool, b *policy.Branch) {
			w, ok := lb.RandomSteering.PoolWeights[p.ID]
			if !ok {
				w = *cmp.Or(lb.RandomSteering.DefaultWeight, new(1.0))
			}
			b.Weight = new(hundredths(w))
		})
		return policy.Steering{Weighted: list}, len(list) > 0
	case "proximity":
		list := c.branches(c.setPlace)
		return policy.Steering{Nearest: list}, len(list) > 0
	case "dynamic_latency":
		c.note(lb.at, "%s: Cloudflare measures latency itself, but Meridian steers by geographic distance until you send it latency measurements (see meridian latency --help)", c.name)
		list := c.branches(c.setPlace)
		return policy.Steering{Latency: list}, len(list) > 0
	default:
		c.noteSkipped(lb.at, "%s: unknown steering_policy %q; default_pools are used in order", c.name, kind)
	}

	return c.failoverOver(lb.DefaultPools)
}

// hundredths converts a Cloudflare weight, from 0 to 1 in steps of 0.01, to an integer.
func hundredths(weight float64) int { return int(math.Round(min(weight, policy.MaxWeight) * 100)) }

// branches returns a branch for each default pool that can be translated, completed by set.
func (c *cloudflareImporter) branches(set func(*cfPool, *policy.Branch)) (list []policy.Branch) {
	for _, id := range c.balancer.DefaultPools {
		if tree, ok := c.poolTree(id, true); ok {
			b := policy.Branch{Steering: tree}
			set(c.poolsByID[id], &b)
			list = append(list, b)
		}
	}
	return list
}

// setPlace gives a branch its pool's coordinates.
func (c *cloudflareImporter) setPlace(p *cfPool, b *policy.Branch) {
	if p.Latitude == nil || p.Longitude == nil {
		c.noteSkipped(p.at, `%s: pool %s has no coordinates, which steering by distance needs; in the imported service, give the pool's branch a location in its "place" field, such as {iata: FRA}`, c.name, p.Name)
		return
	}
	b.Place = placeAt(*p.Latitude, *p.Longitude)
}

// failoverOver returns a failover tree over the pools that can be translated.
func (c *cloudflareImporter) failoverOver(ids []string) (policy.Steering, bool) {
	var list []policy.Steering
	for _, id := range ids {
		if tree, ok := c.poolTree(id, true); ok {
			list = append(list, tree)
		}
	}
	return failoverTree(list), len(list) > 0
}

// geoTree translates geo steering. Countries take precedence over regions. As at Cloudflare, a location whose pools are
// all down goes to the fallback pool, and not to the default pools.
func (c *cloudflareImporter) geoTree() (policy.Steering, bool) {
	lb := c.balancer
	for _, pop := range slices.Sorted(maps.Keys(lb.PopPools)) {
		c.noteSkipped(lb.at, "%s: pop_pools %s is skipped, because Meridian cannot steer by Cloudflare data centre; those clients get the pools for their country or region, or else the default pools", c.name, pop)
	}

	tree, taken := policy.Steering{Fence: true}, map[string]bool{}
	branchOf := map[string]*policy.Match{} // by list of pools, because a branch can have only 64 children
	add := func(places, ids []string) {
		key := strings.Join(ids, " ")
		for _, place := range places {
			country, _, isSubdivision := strings.Cut(place, "-")
			if taken[country] || taken[place] {
				continue
			}

			taken[place] = true
			if branchOf[key] == nil {
				steer, ok := c.failoverOver(ids)
				if !ok {
					steer, ok = c.poolTree(lb.FallbackPool, false)
				}
				if !ok {
					c.noteSkipped(lb.at, "%s: the location %s has no usable pool, so clients there get the load balancer's default pools", c.name, place)
					continue
				}

				branchOf[key] = &policy.Match{}
				tree.Geo = append(tree.Geo, policy.Branch{Steering: steer, Match: branchOf[key]})
			}

			m := branchOf[key]
			if isSubdivision {
				m.Subdivisions = append(m.Subdivisions, place)
				c.note(lb.at, "%s: some Cloudflare regions cover only part of a country, so Meridian needs a city-level GeoIP database to tell which clients are in them; set geo.database to such a database in each node's configuration", c.name)
			} else {
				m.Countries = append(m.Countries, place)
			}
		}
	}

	for _, country := range slices.Sorted(maps.Keys(lb.CountryPools)) {
		add([]string{strings.ToUpper(country)}, lb.CountryPools[country])
	}

	for _, region := range slices.Sorted(maps.Keys(lb.RegionPools)) {
		if len(c.places[region]) == 0 {
			c.noteSkipped(lb.at, "%s: the countries of region %s are unknown; add the response of GET /accounts/ACCOUNT_ID/load_balancers/regions", c.name, region)
		}
		add(c.places[region], lb.RegionPools[region])
	}

	others, ok := c.failoverOver(lb.DefaultPools)
	if !ok {
		others, ok = c.poolTree(lb.FallbackPool, false)
	}
	if len(tree.Geo) == 0 {
		return others, ok
	}
	if ok {
		tree.Default = &others
	}

	return tree, true
}
