package policy

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// Limits on secondary zones.
const (
	MaxZonePrimaries    = 16
	MaxSecondaryRecords = 2_000_000
	MaxCatalogZones     = 100_000
)

// SecondaryZone configures a zone, or a catalog of zones, that is transferred from other nameservers.
type SecondaryZone struct {
	Name         dnszone.Name   `json:"name"`
	Owner        *string        `json:"owner,omitempty"` // who manages it; see OwnerName
	Primaries    []string       `json:"primaries"`       // IP or IP:PORT, in order of preference
	Key          dnszone.Name   `json:"key,omitempty"`   // a TSIG key
	TLS          *PrimaryTLS    `json:"tls,omitempty"`
	Catalog      bool           `json:"catalog,omitempty"` // its members inherit these settings (RFC 9432)
	ServeExpired bool           `json:"serveExpired,omitempty"`
	AllowNotify  []netip.Prefix `json:"allowNotify,omitempty"` // besides the primaries
	MaxRecords   int            `json:"maxRecords,omitempty"`
}

// PrimaryTLS authenticates transfers over TLS (RFC 9103).
type PrimaryTLS struct {
	ServerName        string       `json:"serverName,omitempty"` // default: the primary's address
	CA                *secrets.Ref `json:"ca,omitempty"`         // default: the system's authorities
	ClientCertificate *secrets.Ref `json:"clientCertificate,omitempty"`
}

// ID returns the zone's name as text.
func (z *SecondaryZone) ID() string { return z.Name.String() }

// RecordLimit returns the maximum number of records that the zone may have.
func (z *SecondaryZone) RecordLimit() int { return cmp.Or(z.MaxRecords, MaxSecondaryRecords) }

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
func (z *SecondaryZone) AcceptsNotify(from netip.Addr, key dnszone.Name) bool {
	return (key != "" && key == z.Key) ||
		slices.ContainsFunc(z.Addresses(), func(a netip.AddrPort) bool { return a.Addr() == from }) ||
		slices.ContainsFunc(z.AllowNotify, func(p netip.Prefix) bool { return p.Contains(from) })
}

// Secrets iterates over the secrets that the zone refers to, each with its JSON pointer.
func (z *SecondaryZone) Secrets() iter.Seq2[string, *secrets.Ref] {
	return func(yield func(string, *secrets.Ref) bool) {
		if z.TLS == nil {
			return
		}
		if ref := z.TLS.CA; ref != nil && !yield("/tls/ca/secret", ref) {
			return
		}
		if ref := z.TLS.ClientCertificate; ref != nil {
			yield("/tls/clientCertificate/secret", ref)
		}
	}
}

func (c *Config) validateSecondaryZones(p *apierr.Problems) {
	validate.UniqueNames(p, "/secondaryZones", c.SecondaryZones, func(z SecondaryZone) string { return z.ID() }, func(string) error { return nil })
	for i := range c.SecondaryZones {
		c.SecondaryZones[i].validate(fmt.Sprintf("/secondaryZones/%d", i), p)
	}
}

func (z *SecondaryZone) validate(at string, p *apierr.Problems) {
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

	if z.MaxRecords < 0 || z.MaxRecords > MaxSecondaryRecords {
		p.Add(at+"/maxRecords", "maxRecords must be from 1 to %d, not %d", MaxSecondaryRecords, z.MaxRecords)
	}
}

// SecondaryZoneState is the transfer state of a secondary zone. From the first transfer on, State.Zones holds the zone's records
// exactly as they arrived. A catalog's own records are not kept. Times are by the state clock.
type SecondaryZoneState struct {
	Zone    dnszone.Name `json:"zone"`
	Expired bool         `json:"expired,omitempty"` // queries get SERVFAIL

	Last        *CompletedTransfer `json:"last,omitempty"` // nil before the first transfer
	Transferred int64              `json:"transferred,omitempty"`
	Refreshed   int64              `json:"refreshed,omitempty"` // when a primary last confirmed the serial
	Problem     string             `json:"problem,omitempty"`   // why the last refresh failed
	Why         *message.Reason    `json:"why,omitempty"`       // from feature.Codes
	Failing     int64              `json:"failing,omitempty"`   // when refreshes began to fail
	Blocked     bool               `json:"blocked,omitempty"`   // it now arrives signed, but has services

	Asked   uint64 `json:"asked,omitempty"`   // log index of the last request or change of settings; earlier refreshes are void
	Pending bool   `json:"pending,omitempty"` // no refresh has finished since Asked
	Full    bool   `json:"full,omitempty"`    // the next refresh takes the whole zone, whatever its serial

	// These are for a member of a catalog.
	Catalog  dnszone.Name `json:"catalog,omitempty"`
	MemberID string       `json:"memberID,omitempty"`
	MovesTo  dnszone.Name `json:"movesTo,omitempty"` // the catalog that may take it over (RFC 9432 section 4.3.1)
	Held     bool         `json:"held,omitempty"`    // the catalog dropped it, and an operator must approve

	// These are for a catalog.
	Hold    string         `json:"hold,omitempty"`    // why dropped members are held
	Skipped []dnszone.Name `json:"skipped,omitempty"` // the first few members that exist here for another reason

	// Awaiting lists new members that are not transferred until an operator approves them. From feature.Grants.
	Awaiting     []AwaitingMember `json:"awaiting,omitempty"`
	MoreAwaiting int              `json:"moreAwaiting,omitempty"` // how many did not fit in the list
}

// AwaitingMember is a member of a catalog that would take names from another zone.
type AwaitingMember struct {
	Zone   dnszone.Name `json:"zone"`
	ID     string       `json:"id"`
	Parent dnszone.Name `json:"parent"` // the zone that holds those names
}

// CompletedTransfer describes a completed transfer.
type CompletedTransfer struct {
	dnszone.SOATimers
	Primary          string `json:"primary"`
	Incremental      bool   `json:"incremental,omitempty"`
	SignaturesExpire int64  `json:"signaturesExpire,omitempty"` // Unix time of the earliest; 0 if unsigned
}

// Expires returns the state clock at which the SOA's expire timer runs out, or 0 before the first transfer.
func (f *SecondaryZoneState) Expires() int64 {
	if f.Last == nil {
		return 0
	}
	return f.Refreshed + int64(f.Last.Expire)*int64(time.Second)
}

// SecondarySettings returns the settings of a secondary zone, which are its own or its catalog's. It returns nil if there are
// none.
func (s *State) SecondarySettings(f *SecondaryZoneState) *SecondaryZone {
	if o := s.SecondaryZones.Ref(cmp.Or(f.Catalog, f.Zone).String()); o != nil {
		return &o.Spec
	}
	return nil
}

// IsCatalog reports whether a name is configured as a catalog to consume.
func (s *State) IsCatalog(name dnszone.Name) bool {
	o := s.SecondaryZones.Ref(name.String())
	return o != nil && o.Spec.Catalog
}

// SecondaryZoneExpired reports whether a secondary zone has expired at state clock now, and must no longer be served.
func (s *State) SecondaryZoneExpired(f *SecondaryZoneState, now int64) bool {
	if f.Last == nil || f.Held || now < f.Expires() {
		return false
	}
	source := s.SecondarySettings(f)
	return source != nil && !source.ServeExpired && !s.IsCatalog(f.Zone)
}

// WithExpired returns a shallow copy of the state in which the secondary zones with the given keys are marked as
// expired.
func (s *State) WithExpired(keys []string) *State {
	if len(keys) == 0 {
		return s
	}

	c := *s
	c.Fetched = s.Fetched.Copy()
	for _, key := range keys {
		if f, ok := c.Fetched.Get(key); ok {
			f.Expired = true
			c.Fetched.Set(key, f)
		}
	}
	return &c
}

// Presigned reports whether a zone is served with its primary's signatures.
func (s *State) Presigned(z *dnszone.Zone) bool {
	key := z.Name.Key()
	return s.Fetched.Has(key) && !s.Signings.Has(key) && z.Signed()
}

// PendingTransfer holds the next version of a secondary zone while its pieces pass through the Raft log. Building it piece by
// piece keeps each log entry quick to apply. No query is answered from it.
type PendingTransfer struct{ Zone *dnszone.Zone }

// MarshalJSON encodes the zone's binary form as a JSON string.
func (a PendingTransfer) MarshalJSON() ([]byte, error) {
	wire, err := a.Zone.MarshalBinary()
	if err != nil {
		return nil, err
	}
	return json.Marshal(wire)
}

// UnmarshalJSON decodes the output of MarshalJSON.
func (a *PendingTransfer) UnmarshalJSON(text []byte) (err error) {
	var wire []byte
	if err = json.Unmarshal(text, &wire); err == nil {
		a.Zone, err = dnszone.Parse(wire)
	}
	return err
}

// hashArrival returns a pending zone transfer's contribution to the state hash.
func hashArrival(key string, a PendingTransfer) uint64 {
	return statehash.Mix(statehash.Bytes(key) + a.Zone.Owners.Sum())
}

// HiddenSet identifies an dnszone.RRset of a secondary zone that is not served, because a service answers in its place.
type HiddenSet struct {
	Zone, Name dnszone.Name
	Type       uint16
	Service    string
}

// VisibleRRsets returns the RRsets at a steered name that are served beside the service. It does not modify sets. Services
// hide records only in secondary zones; in other zones, a clash is refused. In both, a delegation beats the service.
func (s *State) VisibleRRsets(svc *Service, z *dnszone.Zone, name dnszone.Name, sets []dnszone.RRset) []dnszone.RRset {
	below := name != z.Name
	if len(sets) == 0 || !s.Fetched.Has(z.Name.Key()) || (below && (&dnszone.Owner{RRsets: sets}).Find(dnszone.TypeNS) != nil) {
		return sets
	}

	return slices.DeleteFunc(slices.Clone(sets), func(set dnszone.RRset) bool {
		kind, steerable := AnswerKindOf(set.Type)
		return set.Type == dnszone.TypeCNAME || (steerable && s.Displaces(svc, kind)) || (below && s.AnyEndpoint(svc, (*Endpoint).IsCNAME))
	})
}

// AnyEndpoint reports whether any endpoint of a service matches, whatever its health.
func (s *State) AnyEndpoint(svc *Service, matches func(*Endpoint) bool) bool {
	for name := range s.PoolsOf(svc) {
		if p := s.Pools.Ref(name); p != nil {
			for i := range p.Spec.Endpoints {
				if matches(&p.Spec.Endpoints[i]) {
					return true
				}
			}
		}
	}
	return false
}

// HiddenRRsets returns the RRsets that services hide in all secondary zones, ordered by service.
func (s *State) HiddenRRsets() (list []HiddenSet) {
	if s.Fetched.Len() == 0 {
		return nil
	}
	for _, o := range s.Services.Refs {
		list = append(list, s.HiddenBy(&o.Spec)...)
	}
	return list
}

// HiddenBy returns the RRsets that one service hides.
func (s *State) HiddenBy(svc *Service) (list []HiddenSet) {
	for _, name := range svc.Owners() {
		z := s.ZoneFor(name)
		if z == nil || z.Owner(name) == nil {
			continue
		}

		sets := z.Owner(name).RRsets
		visible := dnszone.Owner{RRsets: s.VisibleRRsets(svc, z, name, sets)}
		for _, set := range sets {
			if visible.Find(set.Type) == nil {
				list = append(list, HiddenSet{z.Name, name, set.Type, svc.ID()})
			}
		}
	}

	return list
}

// Hides reports whether a service hides a zone's record set.
func (s *State) Hides(z *dnszone.Zone, name dnszone.Name, typ uint16) bool {
	if !s.Fetched.Has(z.Name.Key()) {
		return false
	}
	id, steered := s.SteeredBy(name)[name]
	return steered && slices.Contains(s.HiddenBy(&s.Services.Ref(id).Spec), HiddenSet{z.Name, name, typ, id})
}
