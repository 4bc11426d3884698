package zonefile

import "github.com/meridian-gtm/meridian/policy/base/dnszone"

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
