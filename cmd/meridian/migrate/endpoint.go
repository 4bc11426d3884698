package migrate

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// setAddresses sets e.Address for one distinct address, or e.Addresses for several.
func setAddresses(e *policy.Endpoint, addrs ...netip.Addr) {
	e.Address, e.Addresses = netip.Addr{}, nil
	var list []netip.Addr
	for _, a := range addrs {
		known := false
		for _, b := range list {
			known = known || a == b
		}
		if !known {
			list = append(list, a)
		}
	}
	if len(list) == 1 {
		e.Address = list[0]
	} else {
		e.Addresses = list
	}
}

// parseEndpoint returns an endpoint for text, which is an IP address or else a hostname.
func parseEndpoint(name, text string) (policy.Endpoint, error) {
	e := policy.Endpoint{Name: name}
	if a, err := netip.ParseAddr(text); err == nil {
		e.Address = a.Unmap()
		return e, nil
	}
	n, err := policy.ParseName(text)
	e.Hostname = n
	return e, err
}

// parseTTL parses a TTL in zone file syntax: 300, 30M, 1h30m.
func parseTTL(text string) (policy.Seconds, bool) {
	total, n, digits := uint64(0), uint64(0), false
	for _, c := range strings.ToLower(text) {
		unit := map[rune]uint64{'s': 1, 'm': 60, 'h': 3600, 'd': 86400, 'w': 604800}[c]
		switch {
		case c >= '0' && c <= '9':
			n, digits = n*10+uint64(c-'0'), true
		case unit > 0 && digits:
			total, n, digits = total+n*unit, 0, false
		default:
			return 0, false
		}
		if n > policy.MaxTTL || total > policy.MaxTTL {
			return 0, false
		}
	}
	total += n
	return policy.Seconds(total), text != "" && total <= policy.MaxTTL
}

// maxServiceTTL is the largest TTL of a service, in seconds.
const maxServiceTTL = 86400

// serviceTTL returns a TTL range clamped to the limits of a service, and notes a reduction.
func (b *builder) serviceTTL(at position, longest, least policy.Seconds) *policy.TTL {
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

// atoiOr parses an integer, or returns fallback if text is not one.
func atoiOr(text string, fallback int) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return fallback
}
