package rollover

import (
	"encoding/binary"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// LargestTTL returns the longest time that any answer from a zone may be cached. It reads the whole zone. steered is
// the result of SteeredTTLs.
func LargestTTL(z *dnszone.Zone, steered map[dnszone.Name]uint32) uint32 {
	largest := steered[z.Name]
	for _, o := range z.Owners.All {
		largest = max(largest, largestTTLAt(o))
	}
	return largest
}

// largestTTLAt returns the largest TTL at a name. It counts an SOA record's minimum too, because some servers use it
// uncapped for negative answers.
func largestTTLAt(o *dnszone.Owner) (ttl uint32) {
	if o == nil {
		return 0
	}

	for _, set := range o.RRsets {
		ttl = max(ttl, set.TTL)
		if set.Type == dnszone.TypeSOA && len(set.Data[0]) >= 4 {
			minimum := binary.BigEndian.Uint32(set.Data[0][len(set.Data[0])-4:])
			ttl = max(ttl, min(minimum, dnszone.MaxTTL))
		}
	}
	return ttl
}

// SteeredTTLs returns the largest TTL of a service in each zone.
func SteeredTTLs(s *policy.State) map[dnszone.Name]uint32 {
	largest := map[dnszone.Name]uint32{}
	for _, o := range s.Services.Refs {
		for _, name := range o.Spec.Owners() {
			if z := s.ZoneFor(name); z != nil {
				largest[z.Name] = max(largest[z.Name], uint32(o.Spec.TTLRange(s.Feature).Max))
			}
		}
	}
	return largest
}

// LoweredTTL returns a zone's former largest TTL if an edit lowered it, and otherwise 0. Nodes differ in whether they know
// the edited names, so those are only a shortcut to the same result.
func LoweredTTL(was, is *dnszone.Zone) (ttl uint32) {
	keys, related := is.Owners.Since(was.Owners)
	if !related {
		ttl = LargestTTL(was, nil)
	}

	for _, key := range keys {
		old, _ := was.Owners.Get(key)
		if now, _ := is.Owners.Get(key); largestTTLAt(old) > largestTTLAt(now) {
			ttl = max(ttl, largestTTLAt(old))
		}
	}

	for _, o := range is.Owners.All { // this usually ends at the apex
		if largestTTLAt(o) >= ttl {
			return 0
		}
	}
	return ttl
}
