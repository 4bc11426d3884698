package policy

import (
	"net/netip"
	"strings"
	"time"
)

// Limits on the observations of client traffic. Each node keeps its own for a short time, outside State.
const (
	ObservationsKept = Duration(24 * time.Hour)
	MaxObservations  = 100_000 // aggregated entries on one node: about 25 MiB
	MaxObserveBatch  = 10_000  // observations in one request
)

// Observation records that a log saw clients reach an endpoint or service.
type Observation struct {
	At       time.Time
	Client   netip.Prefix // a /24 of IPv4 or a /56 of IPv6, or wider
	Endpoint string       // "endpoint/web/a", an address or a host name; "" if only the service is known
	Service  string       // "www.example.com"
	Count    int
	Source   string // the name of the log
}

// ClientPrefix truncates a client's prefix to at most /24 for IPv4 or /56 for IPv6.
func ClientPrefix(p netip.Prefix) netip.Prefix {
	a, bits := p.Addr().WithZone(""), p.Bits()
	if a.Is4In6() && bits >= 96 {
		a, bits = a.Unmap(), bits-96
	}
	if a.Is4() {
		bits = min(bits, 24)
	} else {
		bits = min(bits, 56)
	}
	return netip.PrefixFrom(a, bits).Masked()
}

// ResidualQuery asks which clients still reached drained endpoints during a period.
type ResidualQuery struct {
	Since    time.Time `json:"since"`          // by the wall clock, as in logs
	Until    time.Time `json:"until,omitzero"` // zero for now
	Names    []string  `json:"names"`          // IDs, addresses and host names of the endpoints
	Services []string  `json:"services"`       // services for which every client counts; if empty, only observations of an endpoint count
}

// Residual is the traffic from one client prefix to one drained destination.
type Residual struct {
	Client  netip.Prefix `json:"client"`
	To      string       `json:"to"` // the destination, as named in the observation
	Source  string       `json:"source"`
	Count   int          `json:"count"`
	First   time.Time    `json:"first"`
	Last    time.Time    `json:"last"`
	Country string       `json:"country,omitempty"`
	ASN     uint32       `json:"asn,omitempty"`
}

// Residuals is the answer to a ResidualQuery, merged from the reachable nodes.
type Residuals struct {
	Items   []Residual
	Missing []string
	// Measured is true if every node answered, and a log that has named the targets has entries for the period.
	Measured bool
}

// NamesOf returns the names by which observations can refer to an endpoint: its ID, its addresses and its host name.
func (s *State) NamesOf(id string) (names []string) {
	names = append(names, id)
	pool, name, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
	o, _ := s.Pools.Get(pool)
	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		if e.Name != name {
			continue
		}
		for _, a := range e.Addrs() {
			names = append(names, a.String())
		}
		if e.Hostname != "" {
			names = append(names, e.Hostname.String())
		}
	}
	return names
}
