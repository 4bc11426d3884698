package web

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// PowerDNS computes answers from records of these private types, and transfers the records as they are.
const (
	typeALIAS = 65401
	typeLUA   = 65402
)

// computedRecordWarnings warns of a secondary zone's ALIAS and LUA records at names that no service steers. It reads
// the whole zone.
func computedRecordWarnings(state *policy.State, z *dnszone.Zone) (list []string) {
	const maxListed = 20
	var names []dnszone.Name
	var types []uint16
	for name, set := range z.SetsOf(typeALIAS, typeLUA) {
		names, types = append(names, name), append(types, set.Type)
	}

	steered, more := state.SteeredBy(names...), 0
	for i, name := range names {
		switch {
		case steered[name] != "":
		case len(list) == maxListed:
			more++
		case types[i] == typeLUA:
			list = append(list, fmt.Sprintf("%s has a LUA record, which only PowerDNS can run, so it gets no answer here; convert it to a service with meridian import pdns-lua", name))
		default:
			list = append(list, fmt.Sprintf("%s has an ALIAS record, which only PowerDNS can expand, so it gets no address here; convert it to a service with meridian import pdns-lua, or set outgoing-axfr-expand-alias on the primary", name))
		}
	}

	if more > 0 {
		list = append(list, fmt.Sprintf("%d more LUA or ALIAS records get no answer here", more))
	}
	return list
}
