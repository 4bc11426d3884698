// Package feed defines the latencies and loads that operators and clients report, with their limits. It knows nothing of
// how steering uses them. Start reading at [Latency] and [Load].
package feed

import (
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Latency holds the measured round-trip times between one group of clients and the regions.
type Latency struct {
	Subject string `json:"subject"` // the clients, as formatted by LatencySubject.String
	Regions []RTT  `json:"regions"` // sorted by region, without duplicates
}

// RTT is the round-trip time between a group of clients and one region.
type RTT struct {
	Region  string         `json:"region"`
	Ms      float64        `json:"ms"`      // milliseconds, above 0 and at most MaxRTTMillis
	At      int64          `json:"at"`      // state clock when it was recorded
	Samples int            `json:"samples"` // number of measurements; 1 if an operator set it
	MaxAge  units.Duration `json:"maxAge,omitempty"`
	Beacon  bool           `json:"beacon,omitempty"` // clients measured it; never set below feature.Beacons
}

// FromBeacons reports whether clients measured the time, and no operator set it. For times that were stored below
// feature.Beacons, only the number of samples tells.
func (r RTT) FromBeacons() bool { return r.Beacon || r.Samples > 1 }

// ExpiresAt returns the state clock at which the measurement expires.
func (r RTT) ExpiresAt() int64 {
	if r.MaxAge == 0 {
		return r.At + int64(DefaultLatencyAge)
	}
	return r.At + int64(r.MaxAge)
}

// Region returns the round-trip time to the named region, if there is one.
func (l Latency) Region(name string) (RTT, bool) {
	i, ok := slices.BinarySearchFunc(l.Regions, name, func(r RTT, name string) int { return strings.Compare(r.Region, name) })
	if !ok {
		return RTT{}, false
	}
	return l.Regions[i], true
}

// With returns a copy of l in which r is added, or replaces the entry for its region.
func (l Latency) With(r RTT) Latency {
	i, ok := slices.BinarySearchFunc(l.Regions, r.Region, func(r RTT, name string) int { return strings.Compare(r.Region, name) })
	l.Regions = slices.Clone(l.Regions)
	if ok {
		l.Regions[i] = r
	} else {
		l.Regions = slices.Insert(l.Regions, i, r)
	}
	return l
}

// HashLatency hashes a binary form, because JSON is too slow: one change may touch every subject, each with many
// regions.
func HashLatency(key string, l Latency) uint64 {
	b := append(make([]byte, 0, 64+48*len(l.Regions)), l.Subject...)
	for _, r := range l.Regions {
		b = append(b, 0)
		b = append(b, r.Region...)
		b = append(b, 0)
		for _, v := range [...]uint64{math.Float64bits(r.Ms), uint64(r.At), uint64(r.Samples), uint64(r.MaxAge)} {
			b = binary.LittleEndian.AppendUint64(b, v)
		}
		if r.Beacon {
			b = append(b, 1)
		}
	}

	return statehash.Bytes(key, b)
}

// CheckRTT returns an error unless ms is a valid round-trip time in milliseconds.
func CheckRTT(ms float64) error {
	if !(ms > 0 && ms <= MaxRTTMillis) {
		return message.Errorf("a round-trip time must be above 0 and at most %d ms, not %v ms", MaxRTTMillis, ms)
	}
	return nil
}

// LatencySubject is the group of clients that a Latency describes: a network, a country or an autonomous system. Exactly one
// field is set.
type LatencySubject struct {
	Prefix  netip.Prefix
	Country string // ISO 3166-1 alpha-2, in capitals
	ASN     uint32
}

// String returns the subject's key in State.Latencies: "192.0.2.0/24", "country/DE" or "asn/64500".
func (s LatencySubject) String() string {
	switch {
	case s.Prefix.IsValid():
		return s.Prefix.String()
	case s.Country != "":
		return "country/" + s.Country
	}
	return "asn/" + strconv.FormatUint(uint64(s.ASN), 10)
}

// subjectForms lists the syntax of subjects, for error messages.
const subjectForms = "write a network (192.0.2.0/24, 2001:db8::/48), country/DE or asn/64500"

// ParseLatencySubject parses the output of [LatencySubject.String]. It clears a network's host bits, and converts an IPv4-mapped
// network (::ffff:192.0.2.0/120) to IPv4.
func ParseLatencySubject(text string) (LatencySubject, error) {
	switch kind, rest, _ := strings.Cut(text, "/"); kind {
	case "":
		return LatencySubject{}, message.Errorf("%q does not identify any clients; to say which clients the latency applies to, %s", text, subjectForms)
	case "country":
		code := strings.ToUpper(rest)
		if len(code) != 2 || code[0] < 'A' || code[0] > 'Z' || code[1] < 'A' || code[1] > 'Z' {
			return LatencySubject{}, fmt.Errorf("%q is not a country; write the two letters of ISO 3166-1, as in country/DE", text)
		}
		return LatencySubject{Country: code}, nil
	case "asn":
		n, err := strconv.ParseUint(rest, 10, 32)
		if err != nil || n == 0 || rest[0] == '+' {
			return LatencySubject{}, fmt.Errorf("%q is not an autonomous system; write its number, 1 to 4294967295, as in asn/64500", text)
		}
		return LatencySubject{ASN: uint32(n)}, nil
	}

	p, err := netip.ParsePrefix(text)
	if err != nil {
		if a, err := netip.ParseAddr(text); err == nil && a.Zone() == "" {
			return LatencySubject{}, message.Errorf("%q has no prefix length; use a network, such as %s", text, netip.PrefixFrom(a, a.BitLen()))
		}
		return LatencySubject{}, message.Errorf("%q does not identify any clients; to say which clients the latency applies to, %s", text, subjectForms)
	}

	if a := p.Addr(); a.Is4In6() {
		if p.Bits() < 96 {
			return LatencySubject{}, message.Errorf("%q mixes IPv4-mapped and other IPv6 addresses; use the IPv4 network, such as %s", text, netip.PrefixFrom(a.Unmap(), 24).Masked())
		}
		p = netip.PrefixFrom(a.Unmap(), p.Bits()-96)
	}
	return LatencySubject{Prefix: p.Masked()}, nil
}
