package zonefile

import (
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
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
