package edition

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// AddSerial returns serial + by. It skips 0, which some servers take to mean "no zone" (RFC 2136 section 7.11).
func AddSerial(serial, by uint32) uint32 { return max(serial+by, 1) }

// LeapSerial returns a serial beyond any that a lost cluster may have used in the time since serial was recorded.
func LeapSerial(serial uint32, since time.Duration) uint32 {
	const least, perSecond, most = 10_000, 10, 1 << 30
	return AddSerial(serial, uint32(min(least+perSecond*max(0, int64(since/time.Second)), most)))
}

// WithServedSerial returns z with the serial that it is served under, so that another server can continue from it. A secondary
// zone is returned as its primary sent it.
func WithServedSerial(s *policy.State, z *dnszone.Zone) *dnszone.Zone {
	if s.Fetched.Has(z.Name.Key()) {
		return z
	}
	return withSerial(z, s.ServedSerial(z))
}

// sameRecords reports whether two zones differ in nothing but their serials.
func sameRecords(a, b *dnszone.Zone) bool {
	return withSerial(a, b.Serial()).Owners.Sum() == b.Owners.Sum()
}

// withSerial returns z with the given SOA serial. It copies z if the serial differs.
func withSerial(z *dnszone.Zone, serial uint32) *dnszone.Zone {
	if z.Serial() == serial {
		return z
	}

	soa := *z.SOA()
	data := bytes.Clone(soa.Data[0])
	if at := len(data) - 20; at >= 0 { // the first of five 32-bit numbers at the end
		binary.BigEndian.PutUint32(data[at:], serial)
	}

	soa.Data, z = [][]byte{data}, z.Copy()
	put(z, z.Name, soa)
	return z
}
