package migrate

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// pdnsImporter holds the state of one PowerDNS translation.
type pdnsImporter struct {
	*builder
	record   steeredRecord // the record being translated
	poolName string        // base name of that record's pools
}

// luaService is a translated LUA record: its steering tree and the settings of its service.
type luaService struct {
	steer   policy.Steering
	answers int
	sticky  bool
}

// PowerDNS translates a zone file with LUA records. name is the zone's name, and may be empty unless the file has
// relative names without $ORIGIN.
func PowerDNS(text []byte, file string, name dnszone.Name) (*Result, error) {
	text, err := textfile.Decode(text, file)
	if err != nil {
		return nil, err
	}

	p := &pdnsImporter{builder: &builder{}}
	serviceIndex, seen := map[dnszone.Name]int{}, map[setKey]bool{}
	list := p.extractSteeredRecords(text, name, file, 0, func(t string) bool { return t == "LUA" || t == "ALIAS" })
	switch {
	case len(p.zones) > 0:
		p.prefix = p.zones[0].Name.String()
	case name != "":
		p.prefix = name.String()
	case len(list) > 0:
		p.prefix = list[0].owner.String()
	}

	var aliases []steeredRecord
	for _, r := range list {
		p.record = r
		if _, ok := parseTTL(r.ttl); !ok && r.ttl != "" {
			p.noteSkipped(r.at, "%s: %q is not a TTL; the default is used", r.owner, r.ttl)
		}

		ttl := parseTTLOr(r.ttl, p.defaultTTL(&r))
		if r.typ == "ALIAS" {
			aliases = append(aliases, r)
			continue
		}
		if len(r.data) < 2 {
			p.noteSkipped(r.at, "%s: a LUA record needs a type and Lua code", r.owner)
			continue
		}

		typ := strings.ToUpper(r.data[0].text)
		if typ != "A" && typ != "AAAA" && typ != "CNAME" {
			p.noteSkipped(r.at, "%s: LUA %s: only A, AAAA and CNAME records are supported", r.owner, typ)
			continue
		}

		p.poolName = r.owner.String()
		s, err := p.translateLua(r.data[1:])
		if err != nil {
			p.noteSkipped(r.at, "%s: LUA %s: %v", r.owner, typ, err)
			continue
		}
		if seen[setKey{r.owner, typ}] {
			p.noteSkipped(r.at, "%s: PowerDNS combines the answers of several LUA %s records; only the first is translated", r.owner, typ)
			continue
		}

		seen[setKey{r.owner, typ}] = true
		if i, ok := serviceIndex[r.owner]; ok {
			p.mergeRecord(&p.services[i].spec, s, typ)
			p.mergeTTL(r.at, &p.services[i].spec, ttl)
			continue
		}

		serviceIndex[r.owner] = len(p.services)
		service := policy.Service{Names: []dnszone.Name{r.owner}, TTL: p.serviceTTL(r.at, ttl, ttl), Steer: s.steer, Answers: s.answers}
		if s.sticky {
			service.Sticky = &policy.Sticky{}
		}
		p.addService(r.at, service)
	}

	for _, r := range aliases {
		p.addAlias(r, serviceIndex)
	}
	return p.finish()
}

// addAlias translates an ALIAS record. If its target has a LUA record, it gets that name's steering, because a steered
// name cannot be flattened.
func (p *pdnsImporter) addAlias(r steeredRecord, serviceIndex map[dnszone.Name]int) {
	if len(r.data) != 1 {
		p.noteSkipped(r.at, "%s: an ALIAS record needs one name, not %d words", r.owner, len(r.data))
		return
	}

	target, err := absoluteName(r.data[0].text, r.origin)
	if err != nil {
		p.noteSkipped(r.at, "%s: ALIAS: %v", r.owner, err)
		return
	}

	ttl := parseTTLOr(r.ttl, p.defaultTTL(&r))
	s := policy.Service{TTL: p.serviceTTL(r.at, ttl, ttl), Steer: p.flattenedTree(r.owner, target)}
	if i, ok := serviceIndex[target]; ok {
		s = p.services[i].spec
	}

	s.Names = []dnszone.Name{r.owner}
	p.addService(r.at, s)
}

// mergeRecord merges a name's further LUA record, of another type, into the name's service.
func (p *pdnsImporter) mergeRecord(first *policy.Service, s luaService, typ string) {
	err := p.mergeTrees(&first.Steer, &s.steer)
	if err == nil && (s.sticky != (first.Sticky != nil) || max(s.answers, 1) != max(first.Answers, 1)) {
		err = fmt.Errorf("the name's LUA records differ in how many addresses they return per answer, or in whether a client always gets the same address")
	}
	if err != nil {
		p.noteSkipped(p.record.at, "the LUA %s record of %s is steered differently from that name's earlier LUA record of another type, but Meridian uses one set of steering rules for all of a name's record types: %v", typ, p.record.owner, err)
	}
}

// defaultTTL returns the TTL for a record that has none: from $TTL, else from the zone's SOA record, else
// defaultRecordTTL.
func (p *pdnsImporter) defaultTTL(r *steeredRecord) units.Seconds {
	if r.defaultTTL != "" {
		return parseTTLOr(r.defaultTTL, defaultRecordTTL)
	}
	for _, z := range p.zones {
		if soa := z.SOA(); soa != nil && r.owner.Under(z.Name) {
			return units.Seconds(soa.TTL)
		}
	}
	return defaultRecordTTL
}

// translateLua parses and translates the Lua code of the current record.
func (p *pdnsImporter) translateLua(words []zoneToken) (s luaService, err error) {
	var b strings.Builder
	for _, w := range words {
		b.WriteString(w.text)
	}

	if strings.Contains(b.String(), "ifurlextup") {
		return s, fmt.Errorf("ifurlextup checks each address at a different URL, which cannot be translated automatically; create a pool and a monitor for each address")
	}

	prog, err := parseLua(b.String())
	if err != nil {
		return s, err
	}

	s.steer, err = p.translateProgram(prog, &s)
	return s, err
}

// translateProgram translates an expression, or an if statement into geo branches. It sets the service's options in s.
func (p *pdnsImporter) translateProgram(prog *luaProgram, s *luaService) (policy.Steering, error) {
	if prog.expr != nil {
		return p.translateExpr(prog.expr, s)
	}

	tree := policy.Steering{Geo: []policy.Branch{}}
	for i, a := range prog.branches {
		var own luaService
		child, err := p.translateProgram(a.body, &own)
		if err != nil {
			return tree, err
		}
		if (own.answers != s.answers || own.sticky != s.sticky) && i > 0 {
			p.note(p.record.at, `%s: the if/else branches of its Lua code select addresses differently, but Meridian uses one method for all branches; check "answers" (addresses per answer) and "sticky" (same address for a client) in the imported service`, p.record.owner)
		}

		s.answers, s.sticky = max(s.answers, own.answers), s.sticky || own.sticky
		if a.condition == nil {
			tree.Default = &child
			continue
		}

		m, err := translateCondition(a.condition)
		if err != nil {
			return tree, err
		}

		tree.Geo = append(tree.Geo, policy.Branch{Steering: child, Match: m})
		if i > 0 {
			p.note(p.record.at, "%s: Lua uses the first matching condition, but Meridian uses the most specific one (in the order network, AS number, subdivision, country, continent), so check any conditions that overlap", p.record.owner)
		}
	}

	tree.Fence = true // Lua does not try another branch when this one is down
	if tree.Default == nil {
		p.note(p.record.at, "%s: there is no else, so clients that match no condition get NODATA, as in Lua", p.record.owner)
	}
	return tree, nil
}

// translateCondition converts country('DE'), continent({'EU', 'NA'}), asnum(64500) or netmask({'192.0.2.0/24'}) to a
// match.
func translateCondition(e *luaExpr) (*policy.Match, error) {
	if e.kind != 'c' || len(e.items) != 1 {
		return nil, fmt.Errorf("a condition must be country, continent, asnum or netmask, with one argument")
	}

	list := e.items[0].items
	if e.items[0].kind != '{' {
		list = e.items[:1]
	}

	m := &policy.Match{}
	for _, v := range list {
		text := strings.ToUpper(v.text)
		switch e.text {
		case "country":
			m.Countries = append(m.Countries, text)
		case "continent":
			m.Continents = append(m.Continents, text)
		case "asnum":
			n, err := strconv.ParseUint(strings.TrimPrefix(text, "AS"), 10, 32)
			if err != nil {
				return nil, fmt.Errorf("%q is not an AS number", v.text)
			}
			m.ASNs = append(m.ASNs, uint32(n))
		case "netmask":
			n, err := netip.ParsePrefix(v.text)
			if err != nil {
				return nil, err
			}
			m.CIDRs = append(m.CIDRs, n.Masked())
		default:
			return nil, fmt.Errorf("%s(): the supported conditions are country, continent, asnum and netmask", e.text)
		}
	}

	return m, nil
}

// translateExpr translates the value that a record or a branch returns. It sets the service's options in s.
func (p *pdnsImporter) translateExpr(e *luaExpr, s *luaService) (policy.Steering, error) {
	switch {
	case e.kind == 's' || e.kind == '{':
		if e.kind == '{' {
			s.answers = policy.MaxAnswers
		}
		return p.addressPool(e, "", nil)
	case e.kind != 'c':
		return policy.Steering{}, fmt.Errorf("%s is not an address", e.text)
	}

	arg := func(i int) *luaExpr {
		if i < len(e.items) {
			return &e.items[i]
		}
		return &luaExpr{}
	}

	p.noteUnusedArguments(e)
	switch e.text {
	case "pickrandom", "pickhashed":
		s.sticky = s.sticky || e.text == "pickhashed"
		return p.addressPool(arg(0), "", nil)
	case "pickwrandom", "pickwhashed":
		s.sticky = s.sticky || e.text == "pickwhashed"
		return p.weightedPool(arg(0))
	case "pickrandomsample":
		n, err := strconv.Atoi(arg(0).text)
		if err != nil || n < 1 {
			return policy.Steering{}, fmt.Errorf("pickrandomsample: %q is not a number", arg(0).text)
		}
		s.answers = max(s.answers, n)
		return p.addressPool(arg(1), "", nil)
	case "all":
		s.answers = policy.MaxAnswers
		return p.addressPool(arg(0), "", nil)
	case "pickclosest":
		return p.nearestTree(arg(0), "")
	case "ifportup":
		port, err := strconv.Atoi(arg(0).text)
		if err != nil {
			return policy.Steering{}, fmt.Errorf("ifportup: %q is not a port", arg(0).text)
		}
		m := p.monitorTimings(arg(2))
		m.Name, m.TCP = fmt.Sprintf("tcp-%d", port), &monitor.TCPCheck{Port: port}
		return p.monitoredTree(m, arg(1), arg(2), s)
	case "ifurlup":
		m, err := p.urlMonitor(arg(0).text, arg(2))
		if err != nil {
			return policy.Steering{}, err
		}
		return p.monitoredTree(m, arg(1), arg(2), s)
	}

	return policy.Steering{}, fmt.Errorf("the function %s is not supported", e.text)
}

// luaDataArguments holds the number of arguments of each supported function, apart from a table of options.
var luaDataArguments = map[string]int{
	"pickrandom": 1, "pickhashed": 1, "pickwrandom": 1, "pickwhashed": 1, "pickclosest": 1, "all": 1,
	"pickrandomsample": 2, "ifportup": 2, "ifurlup": 2,
}

// noteUnusedArguments reports the surplus arguments of a call, and named fields in its tables of addresses.
func (p *pdnsImporter) noteUnusedArguments(call *luaExpr) {
	n, known := luaDataArguments[call.text]
	if !known {
		return
	}

	var walk func([]luaExpr)
	walk = func(list []luaExpr) {
		for _, e := range list {
			p.noteUnknown(p.record.at, p.record.owner.String()+": "+call.text, slices.Sorted(maps.Keys(e.keys))...)
			walk(e.items)
		}
	}

	walk(call.items[:min(n, len(call.items))])
	if strings.HasPrefix(call.text, "if") {
		n++
	}
	if len(call.items) > n {
		p.noteSkipped(p.record.at, "%s: the Lua function %s is called with %d arguments, but only the first %d can be imported; the rest are skipped", p.record.owner, call.text, len(call.items), n)
	}
}

// addressPool adds a pool for a string or a table of strings, and returns its tree. weights may be nil.
func (p *pdnsImporter) addressPool(e *luaExpr, monitor string, weights []int) (policy.Steering, error) {
	list := e.items
	if e.kind == 's' {
		list = []luaExpr{*e}
	}

	pool := policy.Pool{Name: p.poolName, Monitor: monitor}
	for i, v := range list {
		end, err := parseEndpoint(strconv.Itoa(i+1), v.text)
		switch isCNAME := strings.EqualFold(p.record.data[0].text, "CNAME"); {
		case v.kind != 's' || err != nil:
			return policy.Steering{}, fmt.Errorf("addresses must be strings in a table, such as {'192.0.2.1', '192.0.2.2'}")
		case (end.Hostname != "") != isCNAME:
			return policy.Steering{}, fmt.Errorf("%q is not a valid %s value", v.text, strings.ToUpper(p.record.data[0].text))
		}

		if weights != nil && weights[i] != 1 {
			end.Weight = &weights[i]
		}
		pool.Endpoints = append(pool.Endpoints, end)
	}

	if len(pool.Endpoints) == 0 {
		return policy.Steering{}, fmt.Errorf("there is no address in the Lua code's list of addresses")
	}
	return poolLeaf(p.addPool(pool)), nil
}

// weightedPool adds a pool for {{weight, address}, ...}, and returns its tree.
func (p *pdnsImporter) weightedPool(e *luaExpr) (policy.Steering, error) {
	plain := &luaExpr{kind: '{'}
	weights := []int{}
	for _, pair := range e.items {
		if len(pair.items) != 2 {
			return policy.Steering{}, fmt.Errorf("weights must be in the form {{10, '192.0.2.1'}, {20, '192.0.2.2'}}")
		}
		n, err := strconv.Atoi(pair.items[0].text)
		if err != nil {
			return policy.Steering{}, fmt.Errorf("%q is not a weight", pair.items[0].text)
		}
		weights = append(weights, n)
		plain.items = append(plain.items, pair.items[1])
	}

	return p.addressPool(plain, "", weights)
}

// nearestTree translates pickclosest into a nearest tree with one pool per address. Like PowerDNS, it locates each
// address with geographic data.
func (p *pdnsImporter) nearestTree(e *luaExpr, monitor string) (policy.Steering, error) {
	table, err := geo.Embedded()
	if err != nil {
		return policy.Steering{}, err
	}

	s := policy.Steering{Nearest: []policy.Branch{}}
	for i := range e.items {
		tree, err := p.addressPool(&e.items[i], monitor, nil)
		if err != nil {
			return s, err
		}

		b := policy.Branch{Steering: tree}
		a, err := netip.ParseAddr(e.items[i].text)
		var found geo.Place
		if err == nil {
			n, _ := table.Lookup(a)
			found = table.Places()[n]
		}

		if found.Located {
			b.Place = placeAt(found.Point.Lat, found.Point.Lon)
			p.note(p.record.at, `%s: %s was placed at the centre of %s, because only its country is known; set its exact location in the "place" field of its steering branch`, p.record.owner, e.items[i].text, found.Country)
		} else {
			p.noteSkipped(p.record.at, `%s: cannot locate %s geographically; set the "place" field of its steering branch, such as {iata: FRA}`, p.record.owner, e.items[i].text)
		}
		s.Nearest = append(s.Nearest, b)
	}

	if len(s.Nearest) == 0 {
		return s, fmt.Errorf("there is no address in the Lua code's list of addresses")
	}
	return s, nil
}
