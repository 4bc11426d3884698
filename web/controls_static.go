package web

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxNamed limits the records that a warning lists.
const maxNamed = 20

// staticWarnings warns of static records that contain an address of an endpoint that c removes from answers, since
// controls do not affect them. It scans every record, so it runs outside of applying the control.
func staticWarnings(s *policy.State, c policy.Control) []string {
	t, err := policy.ParseTarget(c.Target)
	if err != nil || !c.Removes() {
		return nil
	}

	addresses := map[string]bool{} // keys are in RDATA form
	for _, e := range s.CoveredEndpoints(t) {
		for _, a := range s.ResolvedAddrs(e) {
			addresses[string(a.AsSlice())] = true
		}
	}

	if len(addresses) == 0 {
		return nil
	}

	var named []string
	total := 0
	for _, z := range s.Zones.All {
		for key, o := range z.Owners.All {
			for i := range o.RRsets {
				if set := &o.RRsets[i]; containsAddress(set, addresses) && !s.Hides(z, dnszone.NameOfKey(key), set.Type) {
					total++
					if len(named) < maxNamed {
						named = append(named, dnszone.NameOfKey(key).String()+" "+addressTypes[set.Type])
					}
				}
			}
		}
	}

	if total == 0 {
		return nil
	}

	records := message.ListOf(named, total)
	if total == 1 {
		return []string{fmt.Sprintf("a static record points to an address of %s, and drains do not affect it: %s", c.Target, records)}
	}
	return []string{fmt.Sprintf("%d static records point to an address of %s, and drains do not affect them: %s", total, c.Target, records)}
}

// addressTypes maps the record types that can hold IP addresses to their names.
var addressTypes = map[uint16]string{dnszone.TypeA: "A", dnszone.TypeAAAA: "AAAA", dnszone.TypeSVCB: "SVCB", dnszone.TypeHTTPS: "HTTPS"}

// containsAddress reports whether an RRset has one of the addresses, as A or AAAA data or as an SVCB or HTTPS hint.
func containsAddress(set *dnszone.RRset, addresses map[string]bool) bool {
	switch set.Type {
	case dnszone.TypeA, dnszone.TypeAAAA:
		for _, d := range set.Data {
			if addresses[string(d)] {
				return true
			}
		}
	case dnszone.TypeSVCB, dnszone.TypeHTTPS:
		for _, d := range set.Data {
			_, _, params := dnszone.ReadSVCB(d)
			for _, hint := range []struct {
				key  uint16
				size int
			}{{dnszone.ParamIPv4Hint, 4}, {dnszone.ParamIPv6Hint, 16}} {
				for v, _ := dnszone.SVCBParam(params, hint.key); len(v) >= hint.size; v = v[hint.size:] {
					if addresses[string(v[:hint.size])] {
						return true
					}
				}
			}
		}
	}

	return false
}
