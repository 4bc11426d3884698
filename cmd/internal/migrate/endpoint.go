package migrate

import (
	"net/netip"
	"strconv"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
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
	n, err := dnszone.ParseName(text)
	e.Hostname = n
	return e, err
}

// atoiOr parses an integer, or returns fallback if text is not one.
func atoiOr(text string, fallback int) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return fallback
}
