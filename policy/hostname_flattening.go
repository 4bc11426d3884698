package policy

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxAliases is the longest CNAME chain that flattening follows.
const maxAliases = 16

// cnameChain is the result of following a host name's CNAMEs through the hosted zones.
type cnameChain struct {
	name     dnszone.Name
	ttl      uint32         // the smallest along the chain
	owner    *dnszone.Owner // the records at the end of the chain
	external error          // set instead of owner if the chain leaves the hosted zones; it names the place

	fetched bool // only with an error: the chain passed through a secondary zone
}

// followCNAMEs follows a host name's CNAMEs through the hosted zones.
func (s *State) followCNAMEs(n dnszone.Name) (cnameChain, error) {
	ttl, failed := uint32(dnszone.MaxTTL), cnameChain{}
	for range maxAliases {
		z := s.ZoneFor(n)
		if z == nil {
			return cnameChain{name: n, ttl: ttl, external: message.Errorf("%s is not in any hosted zone", n)}, nil
		}

		failed.fetched = failed.fetched || s.Fetched.Has(z.Name.Key())
		o, at, hidden := dnszone.Lookup(z.Owners, z.Name, n)
		switch {
		case hidden && o.Find(dnszone.TypeNS) != nil && at != z.Name:
			return cnameChain{name: n, ttl: ttl, external: message.Errorf("%s is delegated to other servers at %s", n, at)}, nil
		case hidden:
			return failed, fmt.Errorf("%s is below the DNAME at %s, which flatten does not follow", n, at)
		case o == nil:
			return failed, fmt.Errorf("the zone %s has no %s", z.Name, n)
		}

		alias := o.Find(dnszone.TypeCNAME)
		if alias == nil {
			if o.Find(dnszone.TypeA) == nil && o.Find(dnszone.TypeAAAA) == nil {
				return failed, fmt.Errorf("%s has neither A nor AAAA records in the zone %s", n, z.Name)
			}
			return cnameChain{name: n, ttl: ttl, owner: o}, nil
		}

		ttl = min(ttl, alias.TTL)
		n = dnszone.NameFromRData(alias.Data[0])
	}

	return failed, message.Errorf("the hostname's CNAME chain has more than %d links", maxAliases)
}

// AwaitsPrimary reports whether a host name cannot be flattened and its CNAME chain passes through a secondary zone.
// The configuration must stay valid in that case, because transfers are not refused for it.
func (s *State) AwaitsPrimary(host dnszone.Name) bool {
	t, _ := s.followCNAMEs(host)
	return t.fetched
}

// The prefixes into which DNS64 resolvers map IPv4 addresses (RFC 6052, RFC 8215).
var (
	wellKnownNAT64 = netip.MustParsePrefix("64:ff9b::/96")
	localNAT64     = netip.MustParsePrefix("64:ff9b:1::/48")
)

// IsNAT64 reports whether an address works only behind a NAT64 gateway. Flattening leaves those out.
func IsNAT64(a netip.Addr) bool { return wellKnownNAT64.Contains(a) || localNAT64.Contains(a) }

// ErrOnlyNAT64 is the error for a host name whose addresses are all left out by [IsNAT64].
var ErrOnlyNAT64 = errors.New("it has only NAT64 addresses (64:ff9b:...), which are never served")

// Flatten returns the A and AAAA records of a host name, indexed by AnswerKind. It follows CNAMEs through the hosted
// zones, and uses the vantages' resolution if they lead outside. The TTL is the smallest along the chain. The error
// explains why there are no addresses.
func (s *State) Flatten(n dnszone.Name) (sets [2]dnszone.RRset, err error) {
	isNAT64 := func(data []byte) bool {
		a, _ := netip.AddrFromSlice(data)
		return IsNAT64(a)
	}

	sets, err = s.addressSets(n)
	if s.Feature < feature.NAT64 || !slices.ContainsFunc(sets[IPv6].Data, isNAT64) {
		return sets, err
	}

	sets[IPv6].Data = slices.DeleteFunc(slices.Clone(sets[IPv6].Data), isNAT64)
	if len(sets[IPv4].Data)+len(sets[IPv6].Data) == 0 {
		return [2]dnszone.RRset{}, ErrOnlyNAT64
	}
	return sets, nil
}

// addressSets is like Flatten, but includes NAT64 addresses.
func (s *State) addressSets(n dnszone.Name) (sets [2]dnszone.RRset, err error) {
	t, err := s.followCNAMEs(n)
	if err != nil {
		return sets, err
	}

	if t.external == nil {
		for k := IPv4; k <= IPv6; k++ {
			if set := t.owner.Find(k.Type()); set != nil {
				sets[k] = *set
				sets[k].TTL = min(t.ttl, set.TTL)
			}
		}
		return sets, nil
	}

	r, ok := s.Resolutions.Get(t.name.Key())
	switch {
	case s.Feature < feature.Roles:
		return sets, t.external
	case !ok:
		return sets, fmt.Errorf("%w, and the vantages have not resolved it yet", t.external)
	case len(r.Addresses) == 0:
		return sets, message.Errorf("%w, and %s", t.external, r.failureText())
	}
	return [2]dnszone.RRset{r.addressSet(IPv4, t.ttl), r.addressSet(IPv6, t.ttl)}, nil
}

// EndpointHas is like [Endpoint.Has], but also considers the current addresses of a flattened host name.
func (s *State) EndpointHas(e *Endpoint, k AnswerKind) bool {
	if e.Flattens() && k.IsAddress() {
		sets, _ := s.Flatten(e.Hostname)
		return len(sets[k].Data) > 0
	}
	return e.Has(k)
}

// ResolvedAddrs is like [Endpoint.Addrs], but returns the current addresses of a flattened host name.
func (s *State) ResolvedAddrs(e *Endpoint) (list []netip.Addr) {
	if !e.Flattens() {
		return e.Addrs()
	}

	sets, _ := s.Flatten(e.Hostname)
	for _, data := range slices.Concat(sets[IPv4].Data, sets[IPv6].Data) {
		address, _ := netip.AddrFromSlice(data)
		list = append(list, address)
	}
	return list
}

// Limits on external host names, which are those outside the hosted zones.
const (
	MaxResolutions       = 500  // names that one configuration may need resolved
	MaxResolvedAddresses = 16   // addresses kept per name and family: the first in sorted order
	MaxResolvedTTL       = 3600 // seconds; longer TTLs are capped, so that no older data is served
)

// Resolution holds the addresses of an external host name, as agreed by the vantages. Endpoints with resolve: flatten
// are answered from it.
type Resolution struct {
	Name      dnszone.Name `json:"name"`
	Addresses []netip.Addr `json:"addresses,omitempty"` // sorted, IPv4 first; empty if the name has never resolved
	TTL       uint32       `json:"ttl,omitempty"`       // the longest that the vantages saw recently, in seconds
	At        int64        `json:"at"`                  // state clock at the last change of Addresses or TTL
	Quick     int          `json:"quick,omitempty"`     // number of address changes in quick succession
	Failing   int64        `json:"failing,omitempty"`   // state clock since which too few vantages get an answer; otherwise 0
	Error     string       `json:"error,omitempty"`     // the error when it began to fail
}

// Problem describes since when and why the name fails to resolve, and what is served meanwhile. It returns "" if the
// name resolves.
func (r *Resolution) Problem() string { return r.failureText().String() }

// failureText describes since when and why the name fails to resolve. It is empty if the name resolves.
func (r *Resolution) failureText() (text message.Text) {
	if r.Failing == 0 {
		return text
	}
	text = message.Sprintf("%s has failed to resolve since %s: %s", r.Name, time.Unix(0, r.Failing).UTC().Format(time.RFC3339), r.Error)
	if len(r.Addresses) > 0 {
		text = message.Sprintf("%s; its last addresses stay in use until the hostname resolves again", text)
	}
	return text
}

// ResolutionView is a Resolution as the API returns it.
type ResolutionView struct {
	Name         string       `json:"name"`
	Addresses    []netip.Addr `json:"addresses"` // the addresses served; empty if the name has never resolved
	TTL          uint32       `json:"ttl"`
	Since        time.Time    `json:"since,omitzero"`        // last change of Addresses or TTL
	FailingSince time.Time    `json:"failingSince,omitzero"` // zero while the name resolves
	Problem      string       `json:"problem,omitempty"`     // with failingSince
}

// View converts the resolution to its API form.
func (r *Resolution) View() *ResolutionView {
	v := &ResolutionView{Name: r.Name.String(), Addresses: append([]netip.Addr{}, r.Addresses...), TTL: r.TTL, Problem: r.Problem()}
	if r.At != 0 {
		v.Since = time.Unix(0, r.At).UTC()
	}
	if r.Failing != 0 {
		v.FailingSince = time.Unix(0, r.Failing).UTC()
	}
	return v
}

// addressSet returns the addresses of one family as an dnszone.RRset whose TTL is at most ttl.
func (r *Resolution) addressSet(k AnswerKind, ttl uint32) dnszone.RRset {
	set := dnszone.RRset{Type: k.Type(), TTL: min(ttl, r.TTL)}
	for _, a := range r.Addresses {
		if a.Is4() == (k == IPv4) {
			set.Data = append(set.Data, a.AsSlice())
		}
	}
	return set
}

// ExternalName returns the external name that the vantages must resolve to flatten host: host itself, or the end of its
// CNAME chain in the hosted zones. It returns "" if the hosted zones hold the addresses, or show that there are none.
func (s *State) ExternalName(host dnszone.Name) dnszone.Name {
	if t, err := s.followCNAMEs(host); err == nil && t.external != nil {
		return t.name
	}
	return ""
}

// ExternalNames returns the external names that the vantages must resolve for all endpoints with resolve: flatten,
// sorted and without duplicates.
func (s *State) ExternalNames() []dnszone.Name {
	var list []dnszone.Name
	if s.Feature < feature.Roles {
		return nil
	}

	for _, o := range s.FlatteningPools {
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; e.Flattens() {
				if n := s.ExternalName(e.Hostname); n != "" {
					list = append(list, n)
				}
			}
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// ResolutionOf returns the resolution of an endpoint's external host name. The result is false if the vantages do not
// resolve the endpoint.
func (s *State) ResolutionOf(e *Endpoint) (Resolution, bool) {
	if !e.Flattens() || s.Feature < feature.Roles {
		return Resolution{}, false
	}

	n := s.ExternalName(e.Hostname)
	if n == "" {
		return Resolution{}, false
	}

	r, ok := s.Resolutions.Get(n.Key())
	if !ok {
		r.Name = n
	}
	return r, true
}
