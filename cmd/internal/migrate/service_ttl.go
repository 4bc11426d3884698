package migrate

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// parseTTL parses a TTL in zone file syntax: 300, 30M, 1h30m.
func parseTTL(text string) (units.Seconds, bool) {
	var total, n uint64
	digits := false
	for _, c := range strings.ToLower(text) {
		unit := map[rune]uint64{'s': 1, 'm': 60, 'h': 3600, 'd': 86400, 'w': 604800}[c]
		switch {
		case c >= '0' && c <= '9':
			n, digits = n*10+uint64(c-'0'), true
		case unit > 0 && digits:
			total += n * unit
			n = 0
			digits = false
		default:
			return 0, false
		}

		if n > dnszone.MaxTTL || total > dnszone.MaxTTL {
			return 0, false
		}
	}

	total += n
	return units.Seconds(total), text != "" && total <= dnszone.MaxTTL
}

// maxServiceTTL is the largest TTL of a service, in seconds.
const maxServiceTTL = 86400

// serviceTTL returns a TTL range clamped to the limits of a service, and notes a reduction.
func (b *builder) serviceTTL(at position, longest, least units.Seconds) *policy.TTL {
	if longest > maxServiceTTL {
		b.note(at, "TTL reduced from %d s to %d s, the maximum for a service", longest, maxServiceTTL)
	}
	longest = min(longest, maxServiceTTL)
	least = min(least, longest)
	if least == 0 && longest > 0 {
		least = 1
	}
	return &policy.TTL{Max: longest, Min: least}
}

// mergeTTL lowers a service's fixed TTL to that of a further record of its name, and notes if they differ.
func (b *builder) mergeTTL(at position, s *policy.Service, ttl units.Seconds) {
	ttl = min(ttl, maxServiceTTL)
	if ttl != s.TTL.Max {
		b.note(at, "%s: its record sets have TTLs of %d and %d s, but a service has only one TTL; using the smaller", s.ID(), s.TTL.Max, ttl)
		s.TTL = b.serviceTTL(at, min(ttl, s.TTL.Max), ttl)
	}
}

// parseTTLOr is like parseTTL, but returns fallback for invalid text.
func parseTTLOr(text string, fallback units.Seconds) units.Seconds {
	if s, ok := parseTTL(text); ok {
		return s
	}
	return fallback
}

// defaultRecordTTL is the TTL of an octoDNS or PowerDNS record that has none, in seconds.
const defaultRecordTTL = 3600
