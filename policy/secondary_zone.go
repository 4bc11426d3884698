package policy

import (
	"cmp"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strings"
)

// Limits on secondary zones.
const (
	MaxZonePrimaries  = 16
	MaxFetchedRecords = 2_000_000
	MaxCatalogZones   = 100_000
)

// SecondaryZone configures a zone, or a catalog of zones, that is transferred from other nameservers.
type SecondaryZone struct {
	Name         Name           `json:"name"`
	Primaries    []string       `json:"primaries"`     // IP or IP:PORT, in order of preference
	Key          Name           `json:"key,omitempty"` // a TSIG key
	TLS          *PrimaryTLS    `json:"tls,omitempty"`
	Catalog      bool           `json:"catalog,omitempty"` // its members inherit these settings (RFC 9432)
	ServeExpired bool           `json:"serveExpired,omitempty"`
	AllowNotify  []netip.Prefix `json:"allowNotify,omitempty"` // besides the primaries
	MaxRecords   int            `json:"maxRecords,omitempty"`
}

// PrimaryTLS authenticates transfers over TLS (RFC 9103).
type PrimaryTLS struct {
	ServerName        string     `json:"serverName,omitempty"` // default: the primary's address
	CA                *SecretRef `json:"ca,omitempty"`         // default: the system's authorities
	ClientCertificate *SecretRef `json:"clientCertificate,omitempty"`
}

// ID returns the zone's name as text.
func (z *SecondaryZone) ID() string { return z.Name.String() }

// RecordLimit returns the maximum number of records that the zone may have.
func (z *SecondaryZone) RecordLimit() int { return cmp.Or(z.MaxRecords, MaxFetchedRecords) }

// Addresses returns the addresses of the primaries, with the default port where none is given.
func (z *SecondaryZone) Addresses() []netip.AddrPort {
	port := uint16(53)
	if z.TLS != nil {
		port = 853
	}
	list := make([]netip.AddrPort, len(z.Primaries))
	for i, text := range z.Primaries {
		to, err := netip.ParseAddrPort(text)
		if err != nil {
			addr, _ := netip.ParseAddr(strings.Trim(text, "[]")) // validate reports it
			to = netip.AddrPortFrom(addr, port)
		}
		list[i] = netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
	}
	return list
}

// AcceptsNotify reports whether a NOTIFY may start a refresh. key is the one that signed it, or "".
func (z *SecondaryZone) AcceptsNotify(from netip.Addr, key Name) bool {
	return key != "" && key == z.Key ||
		slices.ContainsFunc(z.Addresses(), func(a netip.AddrPort) bool { return a.Addr() == from }) ||
		slices.ContainsFunc(z.AllowNotify, func(p netip.Prefix) bool { return p.Contains(from) })
}

// Secrets iterates over the secrets that the zone refers to, each with its JSON pointer.
func (z *SecondaryZone) Secrets() iter.Seq2[string, *SecretRef] {
	return func(yield func(string, *SecretRef) bool) {
		if z.TLS == nil {
			return
		}
		for _, s := range (TLSTrust{z.TLS.CA, z.TLS.ClientCertificate}).secretFields() {
			if s.ref != nil && !yield("/tls/"+s.key+"/secret", s.ref) {
				return
			}
		}
	}
}

func (c *Config) validateSecondaryZones(p *Problems) {
	index(p, "/secondaryZones", c.SecondaryZones, func(z SecondaryZone) string { return z.ID() }, func(string) error { return nil })
	for i := range c.SecondaryZones {
		c.SecondaryZones[i].validate(fmt.Sprintf("/secondaryZones/%d", i), p)
	}
}

func (z *SecondaryZone) validate(at string, p *Problems) {
	if z.Name == "" || z.Name.Wildcard() {
		p.Add(at+"/name", "a secondary zone needs the name of a zone, such as example.com")
	}
	if n := len(z.Primaries); n == 0 || n > MaxZonePrimaries {
		p.Add(at+"/primaries", "a secondary zone needs 1 to %d primaries, but has %d", MaxZonePrimaries, n)
		return
	}
	addresses := z.Addresses()
	for i, a := range addresses {
		at := fmt.Sprintf("%s/primaries/%d", at, i)
		if !a.IsValid() || a.Port() == 0 || a.Addr().IsUnspecified() || a.Addr().IsMulticast() {
			p.Add(at, "%q is not the IP address of a server; write it like 192.0.2.1, 192.0.2.1:5353 or [2001:db8::1]:53", z.Primaries[i])
		} else if slices.Contains(addresses[:i], a) {
			p.Add(at, "primary %s is listed twice", a)
		}
	}
	if z.MaxRecords < 0 || z.MaxRecords > MaxFetchedRecords {
		p.Add(at+"/maxRecords", "maxRecords must be from 1 to %d, not %d", MaxFetchedRecords, z.MaxRecords)
	}
}
