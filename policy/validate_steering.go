package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// treeValidator collects the problems of services and of the templates that they share.
type treeValidator struct {
	c          *Config
	p          *apierr.Problems
	pools      map[string]int
	monitors   map[string]int
	templates  map[string]int
	sizes      map[string]treeSize // by template name
	path       []string            // the templates being measured, outermost first
	onPath     map[string]int      // the index of each in path
	aliases    bool                // some pool has an endpoint that is answered as a CNAME
	validLists map[branchListKey]bool
}

// branchListKey identifies a long list of branches whose validation is cached. Thousands of services may share one
// list.
type branchListKey struct {
	first         *Branch
	length, depth int
	kind          string
}

// minCachedList is the length from which the validation of a list of branches is cached.
const minCachedList = 8

// anyAlias reports whether any endpoint of the pools is answered as a CNAME.
func anyAlias(pools []Pool) bool {
	return slices.ContainsFunc(pools, func(p Pool) bool {
		return slices.ContainsFunc(p.Endpoints, func(e Endpoint) bool { return e.IsCNAME() })
	})
}

// treeSize is the size of a steering tree with its templates expanded.
type treeSize struct{ depth, branches int }

// newTreeValidator returns a validator for the document's services, after validating its templates.
func newTreeValidator(c *Config, pools, monitors map[string]int, p *apierr.Problems) *treeValidator {
	t := &treeValidator{c: c, p: p, pools: pools, monitors: monitors, sizes: map[string]treeSize{}, onPath: map[string]int{}, aliases: anyAlias(c.Pools), validLists: map[branchListKey]bool{}}
	t.templates = validate.UniqueNames(p, "/templates", c.Templates, func(o Template) string { return o.Name }, apierr.CheckLabel)
	for i := range c.Templates {
		at := fmt.Sprintf("/templates/%d", i)
		t.validateBranch(at+"/steer", &c.Templates[i].Steer, 1)
		t.measureTemplate(at, c.Templates[i].Name)
	}
	return t
}

// measureTemplate returns the size of a template, and adds a problem if the template refers back to itself.
func (v *treeValidator) measureTemplate(at, name string) treeSize {
	if e, ok := v.sizes[name]; ok {
		return e
	}

	if i, ok := v.onPath[name]; ok {
		v.p.Add(at, "templates form a cycle: %s", strings.Join(append(v.path[i:len(v.path):len(v.path)], name), " -> "))
		v.sizes[name] = treeSize{1, 1}
		return treeSize{1, 1}
	}

	i, ok := v.templates[name]
	if !ok {
		return treeSize{1, 1} // reported at the branch that refers to it
	}

	v.onPath[name] = len(v.path)
	v.path = append(v.path, name)
	e := v.measure(at, &v.c.Templates[i].Steer)
	v.path = v.path[:len(v.path)-1]
	delete(v.onPath, name)
	v.sizes[name] = e
	return e
}

// measure returns the size of a tree with its templates expanded.
func (v *treeValidator) measure(at string, s *Steering) treeSize {
	if s.Template != "" {
		return v.measureTemplate(at, s.Template)
	}

	e := treeSize{1, 1}
	add := func(s *Steering) {
		in := v.measure(at, s)
		e.depth = max(e.depth, in.depth+1)
		e.branches = min(e.branches+in.branches, 2*MaxBranches)
	}

	_, children := s.Kind()
	for i := range children {
		add(&children[i].Steering)
	}

	if s.LastResort != nil && s.LastResort.Mode == "" {
		add(&s.LastResort.Steering)
	}
	return e
}

// validateService checks a service's names, TTL and other settings, and its steering tree.
func (v *treeValidator) validateService(at string, s *Service) {
	p := v.p
	if len(s.Owners()) == 0 {
		p.Add(at, "a service needs a name to answer for; set the key \"name\" or \"names\"")
	}

	seen := map[dnszone.Name]bool{}
	for _, n := range s.Owners() {
		if seen[n] {
			p.Add(at, "%s is listed twice", n)
		}
		seen[n] = true
	}

	switch ttl := s.TTLRange(feature.Latest); {
	case ttl.Max > 86400:
		p.Add(at+"/ttl", "a TTL of %d s would keep clients on a failed region for over a day; the limit is 86400", ttl.Max)
	case !ttl.Fixed() && ttl.Min == 0:
		p.Add(at+"/ttl", `ttl needs both "max" and "min" when it is given as a range; max is %d s, but min is missing or 0`, ttl.Max)
	case ttl.Min > ttl.Max:
		p.Add(at+"/ttl", "the minimum TTL (%d s) is above the maximum (%d s)", ttl.Min, ttl.Max)
	}

	if s.Families != "" && s.Families != FamiliesTogether && s.Families != FamiliesIndependent {
		p.Add(at+"/families", "unknown families value %q; use together or independent, to say whether a client's A and AAAA queries go to the same region or are steered separately", s.Families)
	}

	if k := s.Sticky; k != nil {
		if d := k.WithDefaults(); d.IPv4 < 1 || d.IPv4 > 32 || d.IPv6 < 1 || d.IPv6 > 128 {
			p.Add(at+"/sticky", `the prefix lengths in the "sticky" setting must be 1 to 32 for IPv4 and 1 to 128 for IPv6, not /%d and /%d`, d.IPv4, d.IPv6)
		}
		if s.Answers > 1 {
			p.Add(at, "\"sticky\" keeps a client on one endpoint, but \"answers: %d\" returns several; remove one of the two settings", s.Answers)
		}
	}

	if s.Answers < 0 || s.Answers > MaxAnswers {
		p.Add(at+"/answers", `the "answers" setting (endpoints per DNS answer) must be between 1 and %d, not %d`, MaxAnswers, s.Answers)
	}

	if !s.InsideOnly() {
		v.validateTree(at, &s.Steer, s.LastResort)
	} else if s.LastResort != nil {
		p.Add(at+"/lastResort", `the service has no "steer" section, so it answers only internal clients, and its top-level "lastResort" is never used; to set their answer for when everything is down, move "lastResort" into the "inside" section`)
	}

	if s.Inside != nil {
		v.validateInside(at+"/inside", s.Inside)
	}
}

// validateTree checks the steer and lastResort keys of the object at a JSON pointer.
func (v *treeValidator) validateTree(at string, tree *Steering, resort *LastResort) {
	p := v.p
	v.validateBranch(at+"/steer", tree, 1)
	v.validateLastResort(at+"/lastResort", resort, 1)
	if resort != nil && tree.LastResort != nil {
		p.Add(at+"/lastResort", `lastResort is set on both the service and its top branch (the one directly under "steer"); remove one of the two`)
	}

	e := v.measure(at+"/steer", tree)
	if e.depth > MaxDepth {
		p.Add(at+"/steer", "the steering tree is more than %d branches deep", MaxDepth)
	}
	if e.branches > MaxBranches {
		p.Add(at+"/steer", "the steering tree has more than %d branches with its templates expanded", MaxBranches)
	}
}

// validateLastResort checks the steering tree of a last resort that has one instead of a mode.
func (v *treeValidator) validateLastResort(at string, r *LastResort, depth int) {
	if r != nil && r.Mode == "" {
		v.validateBranch(at, &r.Steering, depth+1)
	}
}

// validateBranch checks a branch and its descendants.
func (v *treeValidator) validateBranch(at string, s *Steering, depth int) {
	p := v.p
	if depth > MaxDepth {
		p.Add(at, "the steering tree is more than %d branches deep", MaxDepth)
		return
	}

	set := 0
	for _, k := range s.kinds() {
		if k.isSet() {
			set++
		}
	}

	if set != 1 {
		p.Add(at, "a branch needs exactly one of %s as a key, to say how it steers; found %d", branchKindNames(), set)
		return
	}

	kind, children := s.Kind()
	if kind != BranchGeo && (s.Default != nil || s.Fence) {
		p.Add(at, `the keys "default" and "fence" apply only to geo branches, not to %s branches; remove them from this branch`, kind)
	}

	v.validateLastResort(at+"/lastResort", s.LastResort, depth)
	if kind != BranchPool && s.Role != "" {
		p.Add(at+"/role", "the key \"role\" applies only to a pool branch, not to %s; move it to a branch that names a pool", kind)
	}

	switch kind {
	case BranchPool:
		if i, ok := v.pools[s.Pool]; !ok {
			p.AddMissing("pool/"+s.Pool, at+"/pool", "there is no pool %q", s.Pool)
		} else if s.Role != "" {
			v.validateRole(at+"/role", s.Role, &v.c.Pools[i])
		}
		if s.MinAvailable != 0 {
			p.Add(at+"/minAvailable", `the key "minAvailable" is not allowed on a branch that names a pool; set minAvailable on the pool, not on its branch`)
		}
		return
	case BranchTemplate:
		if _, ok := v.templates[s.Template]; !ok {
			p.AddMissing("template/"+s.Template, at+"/template", "there is no template %q", s.Template)
		}
		if s.MinAvailable != 0 {
			p.Add(at+"/minAvailable", `the key "minAvailable" is not allowed on a branch that names a template; set minAvailable on the branches inside the template`)
		}
		return
	}

	if len(children) == 0 || len(children) > MaxChildren {
		p.Add(at+"/"+kind, "%s has %d branches; the allowed range is 1 to %d branches in one steering list", kind, len(children), MaxChildren)
	}
	if s.MinAvailable < 0 || s.MinAvailable > len(children) {
		p.Add(at+"/minAvailable", "minAvailable must be between 0 and the number of branches (%d), not %d", len(children), s.MinAvailable)
	}

	if len(children) >= minCachedList && s.Default == nil {
		list, found := branchListKey{&children[0], len(children), depth, kind}, len(*p)
		if v.validLists[list] {
			return
		}
		defer func() { v.validLists[list] = len(*p) == found }()
	}

	taken := map[string]string{}
	for i := range children {
		c, at := &children[i], fmt.Sprintf("%s/%s/%d", at, kind, i)
		if i >= len(s.Geo) && kind == BranchGeo {
			at = strings.TrimSuffix(at, fmt.Sprintf("/geo/%d", i)) + "/default"
		} else if kind == BranchGeo {
			c.Match.validate(at+"/match", taken, p)
		}

		v.validateOptions(at, kind, c)
		if c.To != nil {
			p.Add(at+"/to", `the key "to" is allowed only in documents for meridian apply, not in this request; remove "to" and move its contents up one level, into the steering branch itself`)
			continue
		}
		v.validateBranch(at, &c.Steering, depth+1)
	}
}

// validateRole checks that role is valid, and that monitors can detect it on every endpoint of the pool.
func (v *treeValidator) validateRole(at, role string, pool *Pool) {
	if role != monitor.RolePrimary && role != monitor.RoleReplica {
		v.p.Add(at, "unknown role %q; use %s (for writes) or %s (for reads)", role, monitor.RolePrimary, monitor.RoleReplica)
		return
	}

	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; !v.detectsRole(role, pool, e) {
			v.p.Add(at, `this branch selects database servers with the role %s, but endpoint %q of pool %q has no monitor that detects roles; add "role: observe" to its postgres, mysql or redis monitor, or "roles" to its http or https monitor`, role, e.Name, pool.Name)
			return
		}
	}
}

// detectsRole reports whether a monitor of the endpoint can detect that it has the role.
func (v *treeValidator) detectsRole(role string, pool *Pool, e *Endpoint) bool {
	names, _ := pool.MonitorsOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool {
		at, ok := v.monitors[name]
		return ok && v.c.Monitors[at].ObservesRoles() && (role == monitor.RolePrimary || !v.c.Monitors[at].RequiresPrimary())
	})
}

// validateOptions checks a child's weight, bias, place and match against the kind of its parent.
func (v *treeValidator) validateOptions(at, parent string, c *Branch) {
	p := v.p
	if w := c.WeightOr1(); w < 0 || w > MaxWeight {
		p.Add(at+"/weight", "weight must be between 0 and %d, not %d", MaxWeight, w)
	}
	if c.Weight != nil && (parent == BranchFailover || parent == BranchGeo) {
		p.Add(at+"/weight", `branches of %s are chosen by order and cannot have a weight; remove the key "weight" from this branch`, parent)
	}
	if c.Bias < -99 || c.Bias > 99 {
		p.Add(at+"/bias", "bias must be between -99 and 99, not %d", c.Bias)
	}
	if parent != BranchNearest && parent != BranchLatency && (c.Bias != 0 || c.Place != nil) {
		p.Add(at, "the keys \"bias\" and \"place\" apply only under \"nearest\" and \"latency\", not under %s; remove them from this branch", parent)
	}
	if parent != BranchGeo && c.Match != nil {
		p.Add(at+"/match", "the key \"match\" applies only under geo, not under %s; remove it from this branch", parent)
	}
	c.Place.Validate(at+"/place", p)
}

// validateCNAMEs rejects a service that would return a CNAME to one client and records of other types to another,
// because resolvers use a cached CNAME for every type. A CNAME must also be the only record in its answer.
func (v *treeValidator) validateCNAMEs(at string, s *Service) {
	if !v.aliases {
		return
	}

	alias, records := "", ""
	for name := range poolsOf(s, v.findTemplate) {
		i, ok := v.pools[name]
		if !ok {
			continue
		}

		for j := range v.c.Pools[i].Endpoints {
			switch e := &v.c.Pools[i].Endpoints[j]; {
			case e.IsCNAME() && alias == "":
				alias = EndpointID(name, e.Name)
			case len(e.Records) > 0 && records == "":
				records = EndpointID(name, e.Name)
			}
		}
	}

	if alias != "" && records != "" {
		v.p.Add(at, "service %s mixes %s (a hostname, returned as a CNAME) with %s (which has records); a CNAME cannot coexist with other records (RFC 2181 section 10.1): set resolve: flatten on the hostname, or remove the records", s.ID(), alias, records)
	}
	if alias != "" && s.Answers > 1 {
		v.p.Add(at+"/answers", "service %s returns %d endpoints per answer, but %s is returned as a CNAME, which must be the only record; set resolve: flatten on it, or answers: 1", s.ID(), s.Answers, alias)
	}
}

// findTemplate returns the tree of the named template, or nil.
func (v *treeValidator) findTemplate(name string) *Steering {
	if i, ok := v.templates[name]; ok {
		return &v.c.Templates[i].Steer
	}
	return nil
}

// validate checks a match. taken maps the entries of the earlier branches to their JSON pointers, because an entry in
// two branches of one geo would be ambiguous.
func (m *Match) validate(at string, taken map[string]string, p *apierr.Problems) {
	if m == nil {
		p.Add(at, `a geo branch needs a match, such as match: {countries: [DE]}, to select its clients; to steer all other clients, add the key "default" next to "geo"`)
		return
	}

	n := len(m.CIDRs) + len(m.ASNs) + len(m.Subdivisions) + len(m.Countries) + len(m.Continents)
	if n == 0 || n > MaxMatches {
		p.Add(at, "the match has %d entries (the countries, networks and so on that select this geo branch's clients); the allowed range is 1 to %d", n, MaxMatches)
	}

	take := func(at, what string) {
		if other, ok := taken[what]; ok {
			p.Add(at, `%s is already matched at %s; it can appear only once in a "geo" list, so remove one of the two`, what, other)
			return
		}
		taken[what] = at
	}

	for i, c := range m.CIDRs {
		at := fmt.Sprintf("%s/cidrs/%d", at, i)
		if location.CheckCIDR(at, c, p) {
			take(at, c.String())
		}
	}

	for i, asn := range m.ASNs {
		at := fmt.Sprintf("%s/asns/%d", at, i)
		if asn == 0 {
			p.Add(at, "AS number 0 is reserved (RFC 7607); use 1 to 4294967295")
		}
		take(at, fmt.Sprintf("AS%d", asn))
	}

	for i, s := range m.Subdivisions {
		at := fmt.Sprintf("%s/subdivisions/%d", at, i)
		if country, rest, ok := strings.Cut(s, "-"); !ok || !location.IsISOCode(country, 2, 2) || !location.IsISOCode(rest, 1, 3) {
			p.Add(at, "%q is not a subdivision; use an ISO 3166-2 code, such as US-CA", s)
		}
		take(at, s)
	}

	for i, c := range m.Countries {
		at := fmt.Sprintf("%s/countries/%d", at, i)
		if !location.IsISOCode(c, 2, 2) {
			p.Add(at, "%q is not a country; use a two-letter ISO 3166-1 code in capitals, such as DE", c)
		}
		take(at, "country "+c)
	}

	for i, c := range m.Continents {
		at := fmt.Sprintf("%s/continents/%d", at, i)
		if !slices.Contains(location.Continents, c) {
			p.Add(at, "%q is not a continent; use one of %s", c, strings.Join(location.Continents, ", "))
		}
		take(at, "continent "+c)
	}
}
