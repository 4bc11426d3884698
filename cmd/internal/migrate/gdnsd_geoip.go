package migrate

import (
	"path/filepath"
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// translateMetaResource translates a metafo or geoip resource, or only its datacenter dc if that is not empty.
func (g *gdnsdImporter) translateMetaResource(plugin, name, dc string, s paramScope) (gdnsdResource, bool) {
	m := &metaResource{g: g, name: name, plugin: plugin, scope: s, datacenters: map[string]gdnsdResource{}}
	dcmap := s[0].get("dcmap")
	if dcmap == nil {
		g.noteSkipped(s[0].at, "%s resource %s has no dcmap", plugin, name)
		return gdnsdResource{}, false
	}

	if plugin == "geoip" {
		m.geoMap = s[1].get("maps").get(s[0].get("map").str())
		if m.geoMap == nil {
			g.noteSkipped(s[0].at, "geoip resource %s: there is no map %q", name, s[0].get("map").str())
			return gdnsdResource{}, false
		}
	}

	order := s[0].get("datacenters").strs()
	if plugin == "geoip" {
		order = m.geoMap.get("datacenters").strs()
	}

	m.checkKeys(order)
	for _, d := range order {
		if v := dcmap.get(d); v != nil && (dc == "" || dc == d) {
			if r, ok := m.translateDatacenter(d, v); ok {
				m.datacenters[d] = r
			}
		}
	}

	if dc != "" {
		r, ok := m.datacenters[dc]
		if !ok {
			g.noteSkipped(s[0].at, "%s resource %s has no datacenter %q to import: it is either missing from the gdnsd configuration or was skipped earlier in this import", plugin, name, dc)
		}
		return r, ok
	}

	if len(m.datacenters) == 0 {
		return gdnsdResource{}, false // the reasons were noted for each datacenter
	}

	if v := s.get("skip_first"); v.isTrue() {
		m.skipFirst = true
		if plugin == "geoip" && m.geoMap.get("auto_dc_coords") != nil {
			g.noteSkipped(v.at, `gdnsd's "skip_first" setting in resource %s is only partly imported: Meridian skips the first datacenter in lists that you wrote out, but does not skip the nearest one when it chooses by distance`, name)
		}
	}

	r := m.mergeAnswerCounts()
	if plugin == "metafo" {
		list, ok := m.failoverOver(s[0].at, order)
		r.steer = list
		return r, ok
	}

	var ok bool
	r.steer, ok = m.geoTree(order)
	return r, ok
}

// metaResource holds the state of translating a metafo or geoip resource, which chooses among datacenters.
type metaResource struct {
	g            *gdnsdImporter
	plugin, name string
	scope        paramScope
	geoMap       *vscfValue // the geoip map; nil for metafo
	datacenters  map[string]gdnsdResource
	skipFirst    bool
}

// mergeAnswerCounts returns a resource with the largest number of endpoints per answer among the datacenters, and notes
// if they differ.
func (m *metaResource) mergeAnswerCounts() (r gdnsdResource) {
	for _, d := range m.datacenters {
		if r.answers > 0 && d.answers > 0 && r.answers != d.answers {
			m.g.note(m.scope[0].at, "%s resource %s: answers from any of its datacenters may now hold up to %d addresses, because Meridian has one limit per service, while gdnsd had a different limit per datacenter", m.plugin, m.name, max(r.answers, d.answers))
		}
		r.answers = max(r.answers, d.answers)
	}
	return r
}

// translateDatacenter translates an entry of dcmap. Its pools go in a region named after the datacenter.
func (m *metaResource) translateDatacenter(dc string, v *vscfValue) (gdnsdResource, bool) {
	g := m.g
	var where *location.Place
	if lat, lon, ok := parseCoordinates(m.geoMap.get("auto_dc_coords").get(dc)); ok {
		where = placeAt(lat, lon)
	}

	name := m.name + "-" + dc
	inner := m.scope.push(v)
	plugin := "multifo"
	if p := inner.get("plugin"); p != nil {
		plugin = p.str()
	}

	switch {
	case v.kind == 's' && strings.Contains(v.text, "!"):
		ref := v.text
		if strings.HasPrefix(ref, "!") {
			ref = plugin + ref
		}
		return g.translateReference(v.at, ref)
	case v.kind == 's':
		e, err := parseEndpoint("1", v.text)
		if err != nil {
			g.noteSkipped(v.at, "datacenter %s of %s: %v", dc, m.name, err)
			return gdnsdResource{}, false
		}
		p := policy.Pool{Name: name, Region: g.addRegion(g.prefixed(dc), where), Endpoints: []policy.Endpoint{e}}
		p.Monitor = g.monitorForScope(inner)
		return gdnsdResource{steer: poolLeaf(g.addPool(p))}, true
	case v.kind == '[':
		plugin = "multifo"
	case plugin == "metafo":
		return g.translateMetaResource(plugin, name, "", inner)
	}

	return g.translateAddressPlugin(plugin, name, inner, g.addRegion(g.prefixed(dc), where))
}

// failoverOver returns a failover tree over the named datacenters, skipping those that were not translated.
func (m *metaResource) failoverOver(where position, names []string) (policy.Steering, bool) {
	var list []policy.Steering
	for _, n := range names {
		if r, ok := m.datacenters[n]; ok {
			list = append(list, r.steer)
		} else if m.scope[0].get("dcmap").get(n) == nil && !m.scope.get("undefined_datacenters_ok").isTrue() {
			m.g.noteSkipped(where, "%s resource %s has no datacenter %q", m.plugin, m.name, n)
		}
	}

	if m.skipFirst && len(list) > 1 {
		list = list[1:]
	}
	if len(list) == 0 {
		return policy.Steering{}, false
	}
	return failoverTree(list), true
}

// geoTree returns the steering tree of a geoip resource: geo branches for its nets and map, and a default.
func (m *metaResource) geoTree(order []string) (policy.Steering, bool) {
	g := m.g
	auto := m.geoMap.get("auto_dc_coords") != nil
	places := m.geoMap.get("map")

	fallback := &vscfValue{at: m.geoMap.at, kind: '['}
	for _, o := range order {
		fallback.list = append(fallback.list, &vscfValue{kind: 's', text: o})
	}

	if auto {
		fallback = &vscfValue{at: m.geoMap.at, kind: 's', text: "auto"}
	}
	if d := places.get("default"); d != nil {
		fallback = d
	}

	geo := policy.Steering{Geo: []policy.Branch{}, Fence: true}
	found := map[string]int{} // branch index by datacenter list
	add := func(v *vscfValue, put func(*policy.Match)) {
		if v.kind == '[' && len(v.list) == 0 {
			g.noteSkipped(v.at, "this geoip map entry is skipped, because it has an empty datacenter list, which Meridian supports only as the map's top-level default; its clients are steered by the rest of the map instead of getting NODATA")
			return
		}

		key := strings.Join(v.strs(), "\x00")
		if i, ok := found[key]; ok {
			put(geo.Geo[i].Match)
			return
		}

		if tree, ok := m.treeForChoice(v, order); ok {
			b := policy.Branch{Steering: tree, Match: &policy.Match{}}
			put(b.Match)
			found[key] = len(geo.Geo)
			geo.Geo = append(geo.Geo, b)
		}
	}

	m.addNets(add)
	m.walkMap(places, nil, add)
	tree, ok := m.treeForChoice(fallback, order)
	empty := fallback.kind == '[' && len(fallback.list) == 0
	switch {
	case len(geo.Geo) == 0 && empty:
		g.noteSkipped(fallback.at, "geoip resource %s is skipped, because it would give no client an address: its map's default lists no datacenter, and no other entry has a datacenter that could be imported", m.name)
		return policy.Steering{}, false
	case len(geo.Geo) == 0:
		return tree, ok
	case ok:
		geo.Default = &tree
	}

	return geo, ok || empty
}

// treeForChoice returns the tree for a map entry: a failover for a list of datacenters, or nearest for "auto".
func (m *metaResource) treeForChoice(v *vscfValue, order []string) (policy.Steering, bool) {
	coords := m.geoMap.get("auto_dc_coords")
	if v.kind != 's' || v.text != "auto" || coords == nil {
		return m.failoverOver(v.at, v.strs())
	}
	if limit := m.geoMap.get("auto_dc_limit"); limit != nil {
		m.g.note(limit.at, "gdnsd's setting auto_dc_limit %s is ignored: Meridian tries the three nearest datacenters in order of distance, then all the others", limit.str())
	}

	near := policy.Steering{Nearest: []policy.Branch{}}
	for _, o := range order {
		lat, lon, ok := parseCoordinates(coords.get(o))
		r, known := m.datacenters[o]
		if known && !ok {
			m.g.note(coords.at, "geoip resource %s: datacenter %s has no coordinates, so it is never chosen by distance", m.name, o)
		}
		if ok && known {
			near.Nearest = append(near.Nearest, policy.Branch{Steering: r.steer, Place: placeAt(lat, lon)})
		}
	}

	if len(near.Nearest) == 0 {
		m.g.noteSkipped(coords.at, "geoip resource %s: none of its datacenters has coordinates", m.name)
		return policy.Steering{}, false
	}
	return near, true
}

// addNets calls add for each network in the map's nets, which are inline or in a file.
func (m *metaResource) addNets(add func(*vscfValue, func(*policy.Match))) {
	nets := m.geoMap.get("nets")
	if nets != nil && nets.kind == 's' {
		file := nets.text
		if !filepath.IsAbs(file) {
			file = filepath.Join(m.g.dir, "geoip", file)
		}

		read, err := readVSCF(file, 0)
		if err != nil {
			m.g.noteSkipped(nets.at, "nets: %v", err)
			return
		}
		nets = read
	}

	if nets == nil {
		return
	}

	for _, k := range nets.keys {
		p, ok := parseNetwork(k)
		if !ok {
			m.g.noteSkipped(nets.items[k].at, "%q is not a network", k)
			continue
		}
		add(nets.items[k], func(match *policy.Match) { match.CIDRs = append(match.CIDRs, p) })
	}
}

// subdivisionCode matches an ISO 3166-2 code without its country.
var subdivisionCode = regexp.MustCompile(`^[A-Z0-9]{1,3}$`)

// walkMap calls add for each location at or below one level of a geoip map. path holds the codes that lead to that
// level.
func (m *metaResource) walkMap(level *vscfValue, path []string, add func(*vscfValue, func(*policy.Match))) {
	if level == nil {
		return
	}

	for _, k := range level.keys {
		v := level.items[k]
		here := append(path[:len(path):len(path)], k)
		if k == "default" {
			if len(path) > 0 {
				m.addLocation(v, path, add)
			}
			continue
		}

		if v.kind == '{' {
			m.walkMap(v, here, add)
			continue
		}
		m.addLocation(v, here, add)
	}
}

// addLocation calls add for the continent, country or subdivision at path. It notes cities as untranslatable.
func (m *metaResource) addLocation(v *vscfValue, path []string, add func(*vscfValue, func(*policy.Match))) {
	code := path[len(path)-1]
	if len(path) <= 2 {
		code = strings.ToUpper(code)
	}

	switch {
	case len(path) == 1:
		add(v, func(match *policy.Match) { match.Continents = append(match.Continents, code) })
	case len(path) == 2:
		add(v, func(match *policy.Match) { match.Countries = append(match.Countries, code) })
	case subdivisionCode.MatchString(code):
		add(v, func(match *policy.Match) {
			match.Subdivisions = append(match.Subdivisions, strings.ToUpper(path[1])+"-"+code)
		})
	default:
		m.g.noteSkipped(v.at, "cannot match the city %s, because Meridian does not steer by city, so this geoip map entry is skipped; use a country, subdivision, network or AS number instead", strings.Join(path, " "))
	}
}
