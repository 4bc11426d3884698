package policy

import (
	"fmt"
	"slices"
	"strings"
)

// treeValidator collects the problems of services and of the templates that they share.
type trees struct {
	c         *Config
	p         *Problems
	pools     map[string]int
	monitors  map[string]int
	templates map[string]int
	measured  map[string]extent // by template name
	path      []string          // the templates being measured, outermost first
	onPath    map[string]int    // the index of each in path
	aliases   bool              // some pool has an endpoint that is answered as a CNAME
	sound     map[soundList]bool
}

// branchListKey identifies a long list of branches whose validation is cached. Thousands of services may share one
// list.
type soundList struct {
	first         *Branch
	length, depth int
	kind          string
}

// minCachedList is the length from which the validation of a list of branches is cached.
const longList = 8

// anyAlias reports whether any endpoint of the pools is answered as a CNAME.
func anyAlias(pools []Pool) bool {
	return slices.ContainsFunc(pools, func(p Pool) bool {
		return slices.ContainsFunc(p.Endpoints, func(e Endpoint) bool { return e.Alias() })
	})
}

// treeSize is the size of a steering tree with its templates expanded.
type extent struct{ depth, branches int }

// newTreeValidator returns a validator for the document's services, after validating its templates.
func newTrees(c *Config, pools, monitors map[string]int, p *Problems) *trees {
	t := &trees{c: c, p: p, pools: pools, monitors: monitors, measured: map[string]extent{}, onPath: map[string]int{}, aliases: anyAlias(c.Pools), sound: map[soundList]bool{}}
	t.templates = index(p, "/templates", c.Templates, func(o Template) string { return o.Name }, CheckLabel)
	for i := range c.Templates {
		at := fmt.Sprintf("/templates/%d", i)
		t.branch(at+"/steer", &c.Templates[i].Steer, 1)
		t.template(at, c.Templates[i].Name)
	}
	return t
}

// measureTemplate returns the size of a template, and adds a problem if the template refers back to itself.
func (t *trees) template(at, name string) extent {
	if e, ok := t.measured[name]; ok {
		return e
	}
	if i, ok := t.onPath[name]; ok {
		t.p.Add(at, "templates form a cycle: %s", strings.Join(append(t.path[i:len(t.path):len(t.path)], name), " -> "))
		t.measured[name] = extent{1, 1}
		return extent{1, 1}
	}
	i, ok := t.templates[name]
	if !ok {
		return extent{1, 1} // reported at the branch that refers to it
	}
	t.onPath[name] = len(t.path)
	t.path = append(t.path, name)
	e := t.extent(at, &t.c.Templates[i].Steer)
	t.path = t.path[:len(t.path)-1]
	delete(t.onPath, name)
	t.measured[name] = e
	return e
}

// measure returns the size of a tree with its templates expanded.
func (t *trees) extent(at string, s *Steering) extent {
	if s.Template != "" {
		return t.template(at, s.Template)
	}
	e := extent{1, 1}
	add := func(s *Steering) {
		in := t.extent(at, s)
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

func (t *trees) service(at string, s *Service) {
	p := t.p
	if len(s.Owners()) == 0 {
		p.Add(at, "a service needs a name, or names")
	}
	seen := map[Name]bool{}
	for _, n := range s.Owners() {
		if seen[n] {
			p.Add(at, "%s is listed twice", n)
		}
		seen[n] = true
	}
	switch ttl := s.TTLRange(); {
	case ttl.Max > 86400:
		p.Add(at+"/ttl", "a TTL of %d s would keep clients on a failed region for over a day; the limit is 86400", ttl.Max)
	case !ttl.Fixed() && ttl.Min == 0:
		p.Add(at+"/ttl", "ttl needs both max and min; max is %d s, but min is missing or 0", ttl.Max)
	case ttl.Min > ttl.Max:
		p.Add(at+"/ttl", "the minimum TTL (%d s) is above the maximum (%d s)", ttl.Min, ttl.Max)
	}
	if s.Families != "" && s.Families != "together" && s.Families != "independent" {
		p.Add(at+"/families", "unknown families value %q; use together or independent", s.Families)
	}
	if k := s.Sticky; k != nil {
		if d := k.WithDefaults(); d.IPv4 < 1 || d.IPv4 > 32 || d.IPv6 < 1 || d.IPv6 > 128 {
			p.Add(at+"/sticky", "sticky prefixes must be 1 to 32 for IPv4 and 1 to 128 for IPv6, not /%d and /%d", d.IPv4, d.IPv6)
		}
		if s.Answers > 1 {
			p.Add(at, "sticky keeps a client on one endpoint, but answers: %d returns several; remove one of the two settings", s.Answers)
		}
	}
	if s.Answers < 0 || s.Answers > MaxAnswers {
		p.Add(at+"/answers", "answers must be between 1 and %d, not %d", MaxAnswers, s.Answers)
	}
	t.branch(at+"/steer", &s.Steer, 1)
	t.resort(at+"/lastResort", s.LastResort, 1)
	if s.LastResort != nil && s.Steer.LastResort != nil {
		p.Add(at+"/lastResort", "lastResort is set on both the service and its top branch; remove one")
	}
	e := t.extent(at+"/steer", &s.Steer)
	if e.depth > MaxDepth {
		p.Add(at+"/steer", "the steering tree is more than %d branches deep", MaxDepth)
	}
	if e.branches > MaxBranches {
		p.Add(at+"/steer", "the steering tree has more than %d branches with its templates expanded", MaxBranches)
	}
}

func (t *trees) resort(at string, r *LastResort, depth int) {
	if r != nil && r.Mode == "" {
		t.branch(at, &r.Steering, depth+1)
	}
}

// validateBranch checks a branch and its descendants.
func (t *trees) branch(at string, s *Steering, depth int) {
	p := t.p
	if depth > MaxDepth {
		p.Add(at, "the steering tree is more than %d branches deep", MaxDepth)
		return
	}
	set := 0
	for _, k := range s.kinds() {
		if k.set {
			set++
		}
	}
	if set != 1 {
		p.Add(at, "a branch needs exactly one of %s; found %d", kindNames(), set)
		return
	}
	kind, children := s.Kind()
	if kind != "geo" && (s.Default != nil || s.Fence) {
		p.Add(at, "default and fence apply only to geo, not to %s", kind)
	}
	t.resort(at+"/lastResort", s.LastResort, depth)
	if kind != "pool" && s.Role != "" {
		p.Add(at+"/role", "role applies only to a pool branch, not to %s", kind)
	}
	switch kind {
	case "pool":
		if i, ok := t.pools[s.Pool]; !ok {
			p.Add(at+"/pool", "there is no pool %q", s.Pool)
		} else if s.Role != "" {
			t.role(at+"/role", s.Role, &t.c.Pools[i])
		}
		if s.MinAvailable != 0 {
			p.Add(at+"/minAvailable", "set minAvailable on the pool, not on its branch")
		}
		return
	case "template":
		if _, ok := t.templates[s.Template]; !ok {
			p.Add(at+"/template", "there is no template %q", s.Template)
		}
		if s.MinAvailable != 0 {
			p.Add(at+"/minAvailable", "set minAvailable on the branches inside the template")
		}
		return
	}
	if len(children) == 0 || len(children) > MaxChildren {
		p.Add(at+"/"+kind, "%s has %d branches; the allowed range is 1 to %d", kind, len(children), MaxChildren)
	}
	if s.MinAvailable < 0 || s.MinAvailable > len(children) {
		p.Add(at+"/minAvailable", "minAvailable must be between 0 and the number of branches (%d), not %d", len(children), s.MinAvailable)
	}
	if len(children) >= longList && s.Default == nil {
		list, found := soundList{&children[0], len(children), depth, kind}, len(*p)
		if t.sound[list] {
			return
		}
		defer func() { t.sound[list] = len(*p) == found }()
	}
	taken := map[string]string{}
	for i := range children {
		c, at := &children[i], fmt.Sprintf("%s/%s/%d", at, kind, i)
		if i >= len(s.Geo) && kind == "geo" {
			at = strings.TrimSuffix(at, fmt.Sprintf("/geo/%d", i)) + "/default"
		} else if kind == "geo" {
			c.Match.validate(at+"/match", taken, p)
		}
		t.options(at, kind, c)
		if c.To != nil {
			p.Add(at+"/to", `"to" is allowed only in documents; here, put its keys directly on the branch`)
			continue
		}
		t.branch(at, &c.Steering, depth+1)
	}
}

// validateRole checks that role is valid, and that monitors can detect it on every endpoint of the pool.
func (t *trees) role(at, role string, pool *Pool) {
	if role != RolePrimary && role != RoleReplica {
		t.p.Add(at, "unknown role %q; use %s (for writes) or %s (for reads)", role, RolePrimary, RoleReplica)
		return
	}
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; !t.sees(role, pool, e) {
			t.p.Add(at, "role %s needs a monitor that detects roles, but endpoint %q of pool %q has none; set role: observe (postgres, mysql, redis) or roles (http, https) on its monitor", role, e.Name, pool.Name)
			return
		}
	}
}

// detectsRole reports whether a monitor of the endpoint can detect that it has the role.
func (t *trees) sees(role string, pool *Pool, e *Endpoint) bool {
	names, _ := pool.SetOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool {
		at, ok := t.monitors[name]
		return ok && t.c.Monitors[at].SeesRoles() && (role == RolePrimary || !t.c.Monitors[at].WantsPrimary())
	})
}

// validateOptions checks a child's weight, bias, place and match against the kind of its parent.
func (t *trees) options(at, parent string, c *Branch) {
	p := t.p
	if w := c.WeightOr1(); w < 0 || w > MaxWeight {
		p.Add(at+"/weight", "weight must be between 0 and %d, not %d", MaxWeight, w)
	}
	if c.Weight != nil && (parent == "failover" || parent == "geo") {
		p.Add(at+"/weight", "branches of %s are chosen by order and cannot have a weight", parent)
	}
	if c.Bias < -99 || c.Bias > 99 {
		p.Add(at+"/bias", "bias must be between -99 and 99, not %d", c.Bias)
	}
	if parent != "nearest" && parent != "latency" && (c.Bias != 0 || c.Place != nil) {
		p.Add(at, "bias and place apply only under nearest and latency, not under %s", parent)
	}
	if parent != "geo" && c.Match != nil {
		p.Add(at+"/match", "match applies only under geo, not under %s", parent)
	}
	c.Place.validate(at+"/place", p)
}

// validateCNAMEs rejects a service that would return a CNAME to one client and records of other types to another,
// because resolvers use a cached CNAME for every type. A CNAME must also be the only record in its answer.
func (t *trees) aliasAlone(at string, s *Service) {
	if !t.aliases {
		return
	}
	alias, records := "", ""
	for name := range poolsOf(s, t.find) {
		i, ok := t.pools[name]
		if !ok {
			continue
		}
		for j := range t.c.Pools[i].Endpoints {
			switch e := &t.c.Pools[i].Endpoints[j]; {
			case e.Alias() && alias == "":
				alias = EndpointID(name, e.Name)
			case len(e.Records) > 0 && records == "":
				records = EndpointID(name, e.Name)
			}
		}
	}
	if alias != "" && records != "" {
		t.p.Add(at, "service %s mixes %s (a hostname, returned as a CNAME) with %s (which has records); a CNAME cannot coexist with other records (RFC 2181 section 10.1): set resolve: flatten on the hostname, or remove the records", s.ID(), alias, records)
	}
	if alias != "" && s.Answers > 1 {
		t.p.Add(at+"/answers", "service %s returns %d endpoints per answer, but %s is returned as a CNAME, which must be the only record; set resolve: flatten on it, or answers: 1", s.ID(), s.Answers, alias)
	}
}

// findTemplate returns the tree of the named template, or nil.
func (t *trees) find(name string) *Steering {
	if i, ok := t.templates[name]; ok {
		return &t.c.Templates[i].Steer
	}
	return nil
}
