package zonefile

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// commonTLDs are top-level domains that are rarely used for anything else. Labels such as "us", "eu", "dev" and "app"
// often name a site or a stage.
var commonTLDs = strings.Fields("com net org edu gov io info biz arpa uk de fr nl ch jp au br cn ru aws goog")

// checkFinalDots warns of targets that look like a full name to which the zone's name was appended, and that have no
// records.
func (c *checker) checkFinalDots(name dnszone.Name, set dnszone.RRset) {
	for _, data := range set.Data {
		target := targetName(set.Type, data)
		if meant := c.withoutOrigin(target); meant != "" {
			c.warnf(finding{name: name, typ: set.Type, data: data},
				"%s %s points to %s, which seems to have lost its final dot; if you mean %s, write %q",
				name, TypeString(set.Type), target, meant, meant+".")
		}
	}
}

// withoutOrigin returns the name that target was evidently meant to be, or "".
func (c *checker) withoutOrigin(target dnszone.Name) string {
	if target == "" || !target.Under(c.z.Name) || target.Labels() < c.z.Name.Labels()+2 || c.z.Owner(target) != nil {
		return ""
	}

	origin := "." + c.z.Name.String()
	meant, ok := strings.CutSuffix(target.String(), origin)
	last := meant[strings.LastIndexByte(meant, '.')+1:]
	if !ok || (!slices.Contains(commonTLDs, last) && !strings.HasSuffix(origin, "."+last)) {
		return ""
	}
	if strings.HasSuffix("."+meant, origin) { // the parser warns of a repeated zone name
		return ""
	}
	if _, hidden := c.occludedBy(target); hidden != 0 { // another zone may have it
		return ""
	}
	return meant
}
