package zonefile

import (
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// checkAliasMode warns of SVCB and HTTPS data that clients ignore: parameters in AliasMode, and other records beside
// one in AliasMode (RFC 9460 sections 2.4.1 and 2.4.2).
func (c *checker) checkAliasMode(name dnszone.Name, set dnszone.RRset) {
	typ := TypeString(set.Type)
	for _, d := range set.Data {
		priority, _, params := dnszone.ReadSVCB(d)
		if priority > 0 {
			continue
		}

		f := finding{name: name, typ: set.Type, data: d}
		if len(params) > 0 {
			c.warnf(f, "%s %s has priority 0 (AliasMode), so clients ignore its parameters (RFC 9460 section 2.4.2)", name, typ)
		}
		if len(set.Data) > 1 {
			c.warnf(f, "%s %s has a record with priority 0 (AliasMode), so clients ignore the other records of that name and type, %d in all (RFC 9460 section 2.4.1)", name, typ, len(set.Data)-1)
			return
		}
	}
}
