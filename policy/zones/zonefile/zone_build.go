package zonefile

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// buildZone builds and checks the zone from the parsed records. It records any errors and warnings in p.
func (p *parser) buildZone() *dnszone.Zone {
	if !p.findApex() {
		return nil
	}

	p.sets.index = nil // free this memory before building the tree
	sets := p.sets.list
	for i := range sets {
		if !sets[i].name.Under(p.apex) {
			p.fail(diagnosticAt(int(sets[i].lines[0]), 0, "%s is outside zone %s; remove it, or drop the trailing dot if the name is relative", sets[i].name, p.apex))
		}
		p.warnDoubledOrigin(sets[i])
		sets[i].dedupe()
		sets[i].key = sets[i].name.Key()
	}

	if len(p.errs.list) > 0 {
		return nil
	}

	z := p.assemble()
	errs, warnings := checkZone(z)
	for _, f := range errs {
		p.fail(f.locate(&p.sets))
	}

	for _, f := range warnings {
		p.warn(f.locate(&p.sets))
	}
	return z
}

// warnDoubledOrigin warns of names that repeat the zone name, which suggests a missing trailing dot.
func (p *parser) warnDoubledOrigin(s *recordSet) {
	if p.apex == dnszone.Root {
		return
	}

	twice := p.apex[:len(p.apex)-1] + p.apex
	if s.name.Under(twice) {
		p.warn(diagnosticAt(int(s.lines[0]), 0, "%s repeats the zone name; add a trailing dot if you mean %s", s.name, s.name[:len(s.name)-len(p.apex)]+"\x00"))
	}

	for i, d := range s.data {
		if t := targetName(s.typ, d); t != "" && t.Under(twice) {
			p.warn(diagnosticAt(int(s.lines[i]), 0, "%s %s points to %s, which repeats the zone name; add a trailing dot if you mean %s", s.name, TypeString(s.typ), t, t[:len(t)-len(p.apex)]+"\x00"))
		}
	}
}

// rejectRootSOA records an error, and returns true, if the SOA record is at the root by mistake. Some exports begin
// with "$ORIGIN ." and give the SOA record the owner @.
func (p *parser) rejectRootSOA(soa *recordSet) bool {
	if soa.name != dnszone.Root || p.apex == dnszone.Root {
		return false
	}

	common := dnszone.Name("")
	for i := range p.sets.list {
		switch n := p.sets.list[i].name; {
		case n == dnszone.Root && p.sets.list[i].typ != dnszone.TypeSOA:
			return false // the root has other records too, so this is intended
		case n == dnszone.Root:
		case common == "":
			common = n
		default:
			for !n.Under(common) {
				common = common.Parent()
			}
		}
	}

	if common == "" || common == dnszone.Root {
		return false
	}

	p.fail(diagnosticAt(int(soa.lines[0]), 0, "the preceding $ORIGIN puts the SOA record at the DNS root (.) instead of at the zone's apex; write %s as the SOA record's name", common.FQDN()))
	return true
}

// findApex sets the apex to the SOA's owner if none was given. It reports whether the file belongs to that zone, and
// records an error if not.
func (p *parser) findApex() bool {
	var soa []*recordSet
	for i := range p.sets.list {
		if p.sets.list[i].typ == dnszone.TypeSOA {
			soa = append(soa, p.sets.list[i])
		}
	}

	switch {
	case len(soa) == 0:
		p.fail(diagnosticAt(0, 0, "the file has no SOA record; a zone starts with one"))
		return false
	case len(soa) == 1 && p.rejectRootSOA(soa[0]):
		return false
	case p.apex == "" || (len(soa) == 1 && soa[0].name != p.apex && !soa[0].name.Under(p.apex)):
		if p.apex != "" {
			p.fail(diagnosticAt(int(soa[0].lines[0]), 0, "the file's SOA record is for zone %s, not %s", soa[0].name, p.apex))
			return false
		}
		p.apex = soa[0].name
	}

	return true
}

// dedupe removes duplicate records, comparing names without case. It keeps the first of each, in the order of the file.
func (s *recordSet) dedupe() {
	if len(s.data) < 2 {
		return
	}

	type datum struct {
		canon []byte
		at    int
	}

	all := make([]datum, len(s.data))
	for i, d := range s.data {
		all[i] = datum{Canonical(s.typ, d), i}
	}

	slices.SortFunc(all, func(a, b datum) int {
		return cmp.Or(bytes.Compare(a.canon, b.canon), a.at-b.at)
	})
	all = slices.CompactFunc(all, func(a, b datum) bool { return bytes.Equal(a.canon, b.canon) })
	slices.SortFunc(all, func(a, b datum) int { return a.at - b.at })

	data, lines := make([][]byte, len(all)), make([]int32, len(all))
	for i, d := range all {
		data[i], lines[i] = s.data[d.at], s.lines[d.at]
	}
	s.data, s.lines = data, lines
}

// assemble builds the tree of owners.
func (p *parser) assemble() *dnszone.Zone {
	z := dnszone.New(p.apex)
	sets := slices.Clone(p.sets.list)
	slices.SortFunc(sets, func(a, b *recordSet) int {
		return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(a.typ, b.typ))
	})

	fill := z.Fill()
	for _, s := range sets {
		s.key = ""                   // the zone keeps its own copy
		data := slices.Clone(s.data) // s keeps the order of the lines
		slices.SortFunc(data, bytes.Compare)
		if err := fill.Put(s.name, dnszone.RRset{Type: s.typ, TTL: s.ttl, Data: data}); err != nil {
			p.fail(diagnosticAt(int(s.lines[0]), 0, "%v", err))
		}
	}

	fill.Finish()
	return z
}
