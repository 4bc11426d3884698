package zonefile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// checkRRset applies the rules that concern a single RRset.
func (c *checker) checkRRset(name dnszone.Name, set dnszone.RRset) {
	f := finding{name: name, typ: set.Type}
	if err := ttlInRange(set.TTL); err != nil {
		c.errorf(f, "%s %s: %v", name, TypeString(set.Type), err)
	}
	if err := CheckStorable(set.Type); err != nil {
		c.errorf(f, "%s: %v", name, err)
	}
	if n := len(set.Data); n > 1 && (set.Type == dnszone.TypeCNAME || set.Type == dnszone.TypeDNAME || set.Type == dnszone.TypeSOA) {
		f.nth = 1
		c.errorf(f, "%s has %d %s records; only one is allowed per name", name, n, TypeString(set.Type))
	}
	if set.Type == dnszone.TypeSOA && name != c.z.Name {
		c.errorf(f, "%s has an SOA record, but the zone apex is %s; import each zone separately", name, c.z.Name)
	}
	if set.Type == dnszone.TypeNS && name.Wildcard() {
		c.errorf(f, "%s has NS records; a wildcard cannot be delegated (RFC 4592 section 4.2)", name)
	}
	if n := AnswerSize(c.z.Name, name, set); n > MaxSafeResponse {
		f.nth = len(set.Data) - 1
		c.warnf(f, "%s %s produces a response of about %d bytes; responses over %d need TCP, or are fragmented and may be lost (RFC 9715)", name, TypeString(set.Type), n, MaxSafeResponse)
	}
}

// MaxSafeResponse is the size, in bytes, of the largest UDP response that avoids fragmentation (RFC 9715 section 3.2).
const MaxSafeResponse = 1232

// AnswerSize returns the size in bytes of an unsigned response with an RRset: header, question, records with compressed
// owners, and OPT. A name in the data that is inside the zone counts as compressed down to the apex.
func AnswerSize(apex, name dnszone.Name, set dnszone.RRset) int {
	n := 12 + len(name) + 4 + 11
	for _, d := range set.Data {
		n += 2 + 10 + len(d)
		if t := targetName(set.Type, d); t != "" && set.Type != dnszone.TypeSRV && set.Type != dnszone.TypeDNAME && t.Under(apex) {
			n -= len(apex) - 2
		}
	}
	return n
}

// checkApex applies the rules for the zone's apex.
func (c *checker) checkApex(o *dnszone.Owner) {
	f := finding{name: c.z.Name, typ: dnszone.TypeSOA}
	if o.Find(dnszone.TypeSOA) == nil {
		c.errorf(f, "%s has no SOA record; a zone needs one at its apex", c.z.Name)
	}

	switch ns := o.Find(dnszone.TypeNS); {
	case ns == nil:
		c.errorf(f, "%s has no NS record; a zone needs its name servers at its apex", c.z.Name)
	case len(ns.Data) == 1:
		f.typ = dnszone.TypeNS
		c.warnf(f, "%s has a single name server; two or more keep it reachable (RFC 2182 section 5)", c.z.Name)
	}

	for _, typ := range []uint16{dns.TypeRRSIG, dns.TypeDNSKEY, dns.TypeNSEC3PARAM} {
		if o.Find(typ) != nil {
			f.typ = typ
			c.warnf(f, "%s", SignatureWarning(c.z.Name))
			break
		}
	}

	if o.Find(dnszone.TypeDS) != nil {
		f.typ = dnszone.TypeDS
		c.warnf(f, "%s has a DS record, which belongs in the parent zone (RFC 4035 section 2.4)", c.z.Name)
	}
}

// SignatureWarning returns the warning that a zone's imported signatures are not served. It does not apply to zones
// that Meridian signs.
func SignatureWarning(zone dnszone.Name) string {
	return fmt.Sprintf("%s is signed (DNSSEC), but Meridian does not serve imported signatures; if its parent has DS records, let Meridian sign it before you delegate it (see meridian zone key --help), or validating resolvers will reject every answer", zone)
}

// checkOwner applies the rules for one name. Names must be passed in canonical order.
func (c *checker) checkOwner(name dnszone.Name, o *dnszone.Owner) {
	c.checkCoexistence(name, o)
	if c.currentCut != "" && name != c.currentCut && name.Under(c.currentCut) {
		c.checkOccluded(name, o)
		return
	}

	c.currentCut = ""
	ns, dname := o.Find(dnszone.TypeNS), o.Find(dnszone.TypeDNAME)
	switch {
	case ns != nil && name != c.z.Name:
		c.currentCut, c.currentCutType = name, dnszone.TypeNS
		c.checkOccluded(name, o)
	case dname != nil:
		c.currentCut, c.currentCutType = name, dnszone.TypeDNAME
	}

	if ns == nil && o.Find(dnszone.TypeDS) != nil && name != c.z.Name {
		c.warnf(finding{name: name, typ: dnszone.TypeDS}, "%s has DS records and no NS; DS belongs to a delegation", name)
	}

	for _, set := range o.RRsets {
		c.checkFinalDots(name, set)
		switch set.Type {
		case dnszone.TypeNS, dnszone.TypeMX, dnszone.TypeSRV:
			c.checkTargets(name, set)
		case dnszone.TypeSVCB, dnszone.TypeHTTPS:
			c.checkAliasMode(name, set)
		case dnszone.TypeTXT:
			c.checkTexts(name, set)
		}
	}
}

// checkCoexistence reports a CNAME or DNAME beside types that it conflicts with.
func (c *checker) checkCoexistence(name dnszone.Name, o *dnszone.Owner) {
	if o.Find(dnszone.TypeCNAME) != nil {
		var others []string
		f := finding{name: name, typ: dnszone.TypeCNAME}
		for _, s := range o.RRsets {
			switch s.Type {
			case dnszone.TypeCNAME, dns.TypeRRSIG, dns.TypeNSEC, dns.TypeKEY, dns.TypeSIG, dns.TypeNXT:
			default:
				if f.with == 0 {
					f.with = s.Type
				}
				if len(others) < 5 {
					others = append(others, TypeString(s.Type))
				}
			}
		}

		switch {
		case name == c.z.Name:
			c.errorf(finding{name: name, typ: dnszone.TypeCNAME}, "%s is the zone's apex and cannot be a CNAME; use addresses or a service there (RFC 2181 section 10.1)", name)
		case len(others) > 0:
			c.errorf(f, "%s has a CNAME and also %s; a CNAME cannot coexist with other records (RFC 2181 section 10.1)", name, strings.Join(others, ", "))
		}
	}

	if name != c.z.Name && o.Find(dnszone.TypeDNAME) != nil && o.Find(dnszone.TypeNS) != nil {
		c.errorf(finding{name: name, typ: dnszone.TypeDNAME, with: dnszone.TypeNS}, "%s has DNAME and NS; a name is redirected or delegated, not both (RFC 6672 section 2.3)", name)
	}
}

// checkOccluded warns of data that is never served: everything at or below a delegation except the delegation itself
// and glue, and everything below a DNAME.
func (c *checker) checkOccluded(name dnszone.Name, o *dnszone.Owner) {
	for _, set := range o.RRsets {
		switch set.Type {
		case dnszone.TypeNS, dnszone.TypeDS:
			if name == c.currentCut {
				continue
			}
		case dnszone.TypeA, dnszone.TypeAAAA:
			if c.currentCutType == dnszone.TypeNS && (c.nsTargets == nil || c.nsTargets[name]) {
				continue
			}
		case dns.TypeRRSIG, dns.TypeNSEC, dns.TypeNSEC3:
			continue
		}

		kind := "delegation"
		if c.currentCutType == dnszone.TypeDNAME {
			kind = "DNAME"
		}

		c.warnf(finding{name: name, typ: set.Type}, "%s %s is never served: the %s at %s hides it", name, TypeString(set.Type), kind, c.currentCut)
		return
	}
}

// noAddressWarning returns the warning that the target of a name's NS or MX record has no address.
func noAddressWarning(name dnszone.Name, typ uint16, target dnszone.Name) string {
	return fmt.Sprintf("%s %s points to %s, which has no address in the zone", name, TypeString(typ), target)
}

// WithoutSteeredTargets removes from warnings about the records in z those that a target has no address, if steered
// reports that a service gives it one. The zone alone does not show that.
func WithoutSteeredTargets(warnings []string, z *dnszone.Zone, steered func(dnszone.Name) bool) []string {
	if len(warnings) == 0 {
		return warnings
	}

	for name, set := range z.SetsOf(dnszone.TypeNS, dnszone.TypeMX) {
		for _, data := range set.Data {
			if t := targetName(set.Type, data); t != "" && steered(t) {
				text := noAddressWarning(name, set.Type, t)
				warnings = slices.DeleteFunc(warnings, func(w string) bool { return w == text || strings.HasSuffix(w, " "+text) })
			}
		}
	}
	return warnings
}

// checkTargets warns of NS, MX and SRV records whose in-zone target is an alias, and of NS and MX targets
// without an address.
func (c *checker) checkTargets(name dnszone.Name, set dnszone.RRset) {
	seen := map[dnszone.Name]bool{}
	for _, d := range set.Data {
		t := targetName(set.Type, d)
		if t == "" || t == dnszone.Root || seen[t] || !t.Under(c.z.Name) {
			continue
		}

		seen[t] = true
		if len(c.warnings) > maxProblems {
			return
		}

		f := finding{name: name, typ: set.Type, data: d}
		_, hidden := c.occludedBy(t)
		o := c.findOwner(t, hidden != 0)
		addresses := o != nil && (o.Find(dnszone.TypeA) != nil || o.Find(dnszone.TypeAAAA) != nil)
		typ := TypeString(set.Type)
		switch {
		case hidden != 0 && (set.Type != dnszone.TypeNS || hidden != dnszone.TypeNS):
			// The target belongs to another zone.
		case o != nil && o.Find(dnszone.TypeCNAME) != nil:
			c.warnf(f, "%s %s points to %s, which is an alias (CNAME); it must be a name with addresses (RFC 2181 section 10.3)", name, typ, t)
		case addresses || set.Type == dnszone.TypeSRV || c.withoutOrigin(t) != "":
		case hidden != 0:
			c.warnf(f, "%s NS points to %s, which is below a delegation and has no glue: add its A or AAAA record", name, t)
		default:
			c.warnf(f, "%s", noAddressWarning(name, set.Type, t))
		}
	}
}
