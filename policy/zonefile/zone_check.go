package zonefile

import (
	"fmt"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/message"
)

// Check validates a zone for serving.
//
// Errors prevent serving it: no SOA or several, an SOA below the apex, no NS at the apex, a CNAME beside other data,
// several CNAME or DNAME records at a name, NS beside DNAME below the apex, NS at a wildcard, a TTL over 2^31-1, or a
// type that no zone can hold.
//
// Warnings point out data that can be served but is probably a mistake: missing glue, cyclic delegations, data hidden
// by a delegation or DNAME, targets that are aliases or have no address, a single name server, DS without NS, or an
// RRset too large for one UDP response.
//
// A Zone has no line numbers, so the problems have only messages. At most 100 errors and 100 warnings are listed.
// [Parse] applies the same rules, with line numbers.
func Check(z *dnszone.Zone) (errs, warnings []apierr.Problem) {
	e, w := checkZone(z)
	var fe, fw problemList
	for _, f := range e {
		fe.add(apierr.Problem{Message: f.msg.String()})
	}
	for _, f := range w {
		fw.add(apierr.Problem{Message: f.msg.String()})
	}
	return fe.sorted("", "mistakes"), fw.sorted("", "warnings")
}

// A finding is a violated rule and the RRset that it concerns.
type finding struct {
	name dnszone.Name
	typ  uint16
	nth  int    // index of the record among the RRset's distinct records, in file order
	data []byte // the record itself; takes precedence over nth
	with uint16 // a conflicting type at the same name, or 0
	msg  message.Text
}

// locate returns the finding with the line of the last record involved in it.
func (f finding) locate(r *recordStore) *diagnostic {
	line := r.line(f.name, f.typ, f.nth)
	if f.data != nil {
		line = r.lineOf(f.name, f.typ, f.data)
	}
	if f.with != 0 {
		line = max(line, r.line(f.name, f.with, 0))
	}
	return &diagnostic{line: line, msg: f.msg.String()}
}

// NameErrors returns the errors that [Check] would report for one name of a zone. Every error belongs to a single name,
// so an edit needs to check only the names that it touches. The cost does not depend on the zone's size.
//
// Every node applies changes by these rules, so altering one needs a new feature level.
func NameErrors(z *dnszone.Zone, name dnszone.Name) []string { return messages(checkName(z, name)) }

// NameErrorTexts is like [NameErrors], but returns structured messages for a caller that may store them.
func NameErrorTexts(z *dnszone.Zone, name dnszone.Name) (list []message.Text) {
	for _, f := range checkName(z, name) {
		list = append(list, f.msg)
	}
	return list
}

// checkName returns the errors for one name of a zone.
func checkName(z *dnszone.Zone, name dnszone.Name) []finding {
	c := checker{z: z}
	o := z.Owner(name)
	if o == nil {
		o = &dnszone.Owner{}
	}

	for _, set := range o.RRsets {
		c.checkRRset(name, set)
	}

	if name == z.Name {
		c.checkApex(o)
	}

	c.checkCoexistence(name, o)
	return c.errs
}

// Warnings returns the warnings that [Check] would report for the given names, as far as those names and their
// ancestors determine them. It skips cyclic delegations and whether an address below a delegation is glue, which need
// the whole zone.
func Warnings(z *dnszone.Zone, names ...dnszone.Name) []string {
	c := checker{z: z}
	for _, name := range names {
		o := z.Owner(name)
		if o == nil {
			continue
		}

		for _, set := range o.RRsets {
			c.checkRRset(name, set)
		}

		if name == z.Name {
			c.checkApex(o)
		}

		c.currentCut, c.currentCutType = c.cutAbove(name)
		c.checkOwner(name, o)
	}

	return messages(c.warnings)
}

// messages returns the text of each finding.
func messages(list []finding) []string {
	var out []string
	for _, f := range list {
		out = append(out, f.msg.String())
	}
	return out
}

// checkZone applies all rules, in canonical order of names. It stops once there are more problems than can be listed.
func checkZone(z *dnszone.Zone) (errs, warnings []finding) {
	c := checker{z: z, nsTargets: map[dnszone.Name]bool{}, cuts: map[dnszone.Name]uint16{}}
	for key, o := range z.Owners.All {
		name := dnszone.NameOfKey(key)
		for _, set := range o.RRsets {
			c.indexRRset(name, set)
			c.checkRRset(name, set)
		}
	}

	apex := z.Owner(z.Name)
	if apex == nil {
		apex = &dnszone.Owner{}
	}

	c.checkApex(apex)
	for key, o := range z.Owners.All {
		if len(c.errs) > maxProblems || len(c.warnings) > maxProblems {
			break
		}
		c.checkOwner(dnszone.NameOfKey(key), o)
	}

	c.checkDelegationCycles()
	return c.errs, c.warnings
}

// A checker collects the errors and warnings for a zone, or for some of its names.
type checker struct {
	z              *dnszone.Zone
	nsTargets      map[dnszone.Name]bool   // targets of all NS records; nil when only some names are checked
	cuts           map[dnszone.Name]uint16 // type of every delegation and DNAME; nil likewise
	currentCut     dnszone.Name            // the delegation or DNAME at or above the current name
	currentCutType uint16

	errs, warnings []finding
}

// errorf records f as an error with the formatted message, unless there are already more than maxProblems.
func (c *checker) errorf(f finding, format string, args ...any) {
	if len(c.errs) <= maxProblems {
		f.msg = message.Sprintf(format, args...)
		c.errs = append(c.errs, f)
	}
}

// warnf is like errorf, but records a warning.
func (c *checker) warnf(f finding, format string, args ...any) {
	if len(c.warnings) <= maxProblems {
		f.msg = message.Sprintf(format, args...)
		c.warnings = append(c.warnings, f)
	}
}

// indexRRset records delegations, DNAMEs and name servers for the later checks.
func (c *checker) indexRRset(name dnszone.Name, set dnszone.RRset) {
	if set.Type == dnszone.TypeDNAME || (set.Type == dnszone.TypeNS && name != c.z.Name) {
		c.cuts[name] = set.Type
	}
	if set.Type == dnszone.TypeNS {
		for _, d := range set.Data {
			c.nsTargets[targetName(set.Type, d)] = true
		}
	}
}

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

// IsSignatureWarning reports whether text contains a SignatureWarning.
//
// Deprecated: Compare with SignatureWarning.
func IsSignatureWarning(text string) bool { return message.LegacyCode(text) == message.SignedImport }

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
			c.warnf(f, "%s %s points to %s, which has no address in the zone", name, typ, t)
		}
	}
}

// cutType returns NS if a name is a delegation, DNAME if it has a DNAME, and otherwise 0. Both hide the names below,
// and a delegation also hides the name itself.
func (c *checker) cutType(name dnszone.Name) uint16 {
	if c.cuts != nil {
		return c.cuts[name]
	}

	o := c.z.Owner(name)
	switch {
	case o == nil:
	case name != c.z.Name && o.Find(dnszone.TypeNS) != nil:
		return dnszone.TypeNS
	case o.Find(dnszone.TypeDNAME) != nil:
		return dnszone.TypeDNAME
	}
	return 0
}

// cutAbove returns the topmost delegation or DNAME strictly above a name, and its type, or 0 if there is none.
func (c *checker) cutAbove(name dnszone.Name) (top dnszone.Name, typ uint16) {
	if c.cuts != nil && len(c.cuts) == 0 {
		return "", 0
	}

	for n := name; n != c.z.Name; {
		n = n.Parent()
		if t := c.cutType(n); t != 0 {
			top, typ = n, t
		}
	}
	return top, typ
}

// occludedBy returns the topmost delegation or DNAME that hides a name, and its type, or 0 if there is none.
func (c *checker) occludedBy(name dnszone.Name) (dnszone.Name, uint16) {
	if top, typ := c.cutAbove(name); typ != 0 {
		return top, typ
	}
	if c.cutType(name) == dnszone.TypeNS {
		return name, dnszone.TypeNS
	}
	return "", 0
}

// findOwner returns the owner that answers for a name, which may be a wildcard (RFC 4592 section 3.3), or nil.
// Wildcards do not apply to hidden names.
func (c *checker) findOwner(name dnszone.Name, hidden bool) *dnszone.Owner {
	if o := c.z.Owner(name); o != nil || hidden {
		return o
	}

	for name = name.Parent(); ; name = name.Parent() {
		if c.z.Owner(name) != nil {
			return c.z.Owner("\x01*" + name)
		}
		if name == c.z.Name {
			return nil
		}
	}
}
