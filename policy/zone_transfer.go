package policy

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// Limits on outgoing zone transfers.
const (
	MaxTransferSecondaries = 32  // in one ZoneTransfer
	MaxTransferNetworks    = 256 // in one access list
	maxCatalogName         = 200 // bytes; leaves space for the names of the catalog's members
)

// ZoneTransfer lets other nameservers transfer zones. A request needs to satisfy only one of the ZoneTransfers that
// cover its zone.
type ZoneTransfer struct {
	Name  string  `json:"name"`
	Owner *string `json:"owner,omitempty"` // who manages it; see OwnerName
	// Zones are names, or wildcards for all zones below a name: "*.example.com" or "*". They need not exist yet.
	Zones        []dnszone.Name `json:"zones"`
	Secondaries  []string       `json:"secondaries,omitempty"`  // IP or IP:PORT; notified, monitored and allowed
	Allow        []string       `json:"allow,omitempty"`        // more addresses or networks that may transfer
	Key          dnszone.Name   `json:"key,omitempty"`          // the TSIG key that requests must be signed with
	RequireTLS   bool           `json:"requireTLS,omitempty"`   // RFC 9103
	FollowHealth bool           `json:"followHealth,omitempty"` // has no effect from feature.LiveTransfers; see FollowsHealth
	Catalog      dnszone.Name   `json:"catalog,omitempty"`      // a catalog zone that lists Zones (RFC 9432)
}

// FollowHealthWarning is the warning for a request that sets followHealth to false.
const FollowHealthWarning = "followHealth: false is ignored from feature level 21, where transfers always follow failovers and drains; remove the setting"

// FollowsHealth reports whether failovers and drains change what secondaries get, at a feature level.
func (t *ZoneTransfer) FollowsHealth(level int) bool {
	return level >= feature.LiveTransfers || t.FollowHealth
}

// Admits reports whether an address may transfer. If no addresses are listed, the key alone decides.
func (t *ZoneTransfer) Admits(client netip.Addr) bool {
	client = client.Unmap().WithZone("")
	return len(t.Secondaries)+len(t.Allow) == 0 ||
		slices.ContainsFunc(t.Secondaries, func(text string) bool { return secondaryAddress(text).Addr() == client }) ||
		slices.ContainsFunc(t.Allow, func(text string) bool { return allowedNetwork(text).Contains(client) })
}

// secondaryAddress parses IP or IP:PORT. It returns the zero value for anything else.
func secondaryAddress(text string) netip.AddrPort {
	at, _ := netip.ParseAddrPort(text)
	if addr, err := netip.ParseAddr(text); err == nil {
		at = netip.AddrPortFrom(addr, 53)
	}
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
}

// allowedNetwork parses an address or a network. It returns the zero value for anything else.
func allowedNetwork(text string) netip.Prefix {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen())
	}
	network, _ := netip.ParsePrefix(text)
	return network
}

// Secondary is a nameserver that keeps a copy of a zone.
type Secondary struct {
	Address netip.AddrPort
	Key     dnszone.Name // the TSIG key for messages to it, or ""
}

// TransfersOf returns the transfer settings that cover a zone or catalog. The caller must not modify them.
func (s *State) TransfersOf(zone dnszone.Name) (list []*ZoneTransfer) {
	e, _ := s.Editions.Get(zone.Key())
	for _, name := range e.Transfers {
		if o := s.ZoneTransfers.Ref(name); o != nil {
			list = append(list, &o.Spec)
		}
	}
	return list
}

// Secondaries returns the secondaries of a zone or catalog, each address once.
func (s *State) Secondaries(zone dnszone.Name) (list []Secondary) {
	for _, t := range s.TransfersOf(zone) {
		for _, text := range t.Secondaries {
			at := secondaryAddress(text)
			if !slices.ContainsFunc(list, func(other Secondary) bool { return other.Address == at }) {
				list = append(list, Secondary{at, t.Key})
			}
		}
	}
	return list
}

func (c *Config) validateTransfers(p *apierr.Problems) {
	validate.UniqueNames(p, "/zoneTransfers", c.ZoneTransfers, func(t ZoneTransfer) string { return t.Name }, apierr.CheckLabel)
	for i := range c.ZoneTransfers {
		c.ZoneTransfers[i].validate(fmt.Sprintf("/zoneTransfers/%d", i), p)
	}
}

func (t *ZoneTransfer) validate(at string, p *apierr.Problems) {
	if len(t.Zones) == 0 || slices.Contains(t.Zones, "") {
		p.Add(at+"/zones", `list the zones to transfer, or "*" for all of them`)
	}
	if len(t.Secondaries)+len(t.Allow) == 0 && t.Key == "" {
		p.Add(at, "set \"secondaries\", \"allow\" or \"key\" to say who may transfer the zones")
	}
	if n := len(t.Secondaries); n > MaxTransferSecondaries {
		p.Add(at+"/secondaries", "%d secondaries exceed the limit of %d", n, MaxTransferSecondaries)
	}
	if n := len(t.Allow); n > MaxTransferNetworks {
		p.Add(at+"/allow", "%d networks exceed the limit of %d", n, MaxTransferNetworks)
	}

	for i, text := range t.Secondaries {
		to := secondaryAddress(text)
		if a := to.Addr(); to.Port() == 0 || a.IsUnspecified() || a.IsMulticast() || a.Zone() != "" {
			p.Add(fmt.Sprintf("%s/secondaries/%d", at, i), "%q is not a server's IP address, such as 192.0.2.53 or [2001:db8::53]:5353", text)
		}
	}

	for i, text := range t.Allow {
		switch network := allowedNetwork(text); {
		case !network.IsValid() || network.Addr().Is4In6():
			p.Add(fmt.Sprintf("%s/allow/%d", at, i), "%q is not an IP address or a network, such as 192.0.2.0/24", text)
		case network != network.Masked():
			p.Add(fmt.Sprintf("%s/allow/%d", at, i), "%q has host bits set; write %s or %s", text, network.Masked(), network.Addr())
		}
	}

	if c := t.Catalog; c != "" && (c.Wildcard() || c.Labels() == 0 || len(c) > maxCatalogName) {
		p.Add(at+"/catalog", "a catalog zone needs a plain name (not a wildcard or the root) of at most %d octets, such as catalog.invalid", maxCatalogName)
	}
}

// TransferStatus is the replication progress of a zone's secondaries.
type TransferStatus struct {
	Zone         string         `json:"zone"`
	Serial       uint32         `json:"serial"`
	Catalog      bool           `json:"catalog,omitempty"`
	FollowHealth bool           `json:"followHealth,omitempty"`
	Settings     []string       `json:"settings"` // names of ZoneTransfers
	Secondaries  []TransferPeer `json:"secondaries"`
}

// The states of a TransferPeer.
const (
	PeerCurrent  = "current"
	PeerBehind   = "behind"
	PeerAhead    = "ahead"    // it will not transfer until our serial passes its own
	PeerFailing  = "failing"  // it does not answer for the zone
	PeerPending  = "pending"  // it has not been queried yet
	PeerNotified = "notified" // it accepts NOTIFY for a catalog, but answers no queries for it
	PeerUnlisted = "unlisted" // it has transferred the zone, but is not among the secondaries
)

// TransferPeer is the status of one secondary for one zone.
type TransferPeer struct {
	Address      string        `json:"address"`
	State        string        `json:"state"`
	Serial       *uint32       `json:"serial,omitempty"` // from its last answer
	CheckedAt    time.Time     `json:"checkedAt,omitzero"`
	BehindSince  time.Time     `json:"behindSince,omitzero"`
	Problem      string        `json:"problem,omitempty"`
	LastTransfer *SentTransfer `json:"lastTransfer,omitempty"`
}

// SentTransfer describes a completed outgoing zone transfer.
type SentTransfer struct {
	At      time.Time `json:"at"`
	Node    string    `json:"node"`
	Type    string    `json:"type"` // AXFR if it carried the whole zone, else IXFR
	Serial  uint32    `json:"serial"`
	Records int       `json:"records"`
}

// ZoneVersion is the version of a zone whose serial Meridian manages, because it has secondaries or takes updates.
// It outlives its zone, so that the serial continues if the zone comes back.
type ZoneVersion struct {
	Zone   dnszone.Name `json:"zone"`
	Serial uint32       `json:"serial"` // served in place of the one in the zone's SOA record; it never falls

	Transfers []string `json:"transfers,omitempty"` // the ZoneTransfers that cover the zone, in order
	Follows   bool     `json:"follows,omitempty"`   // failovers and drains change it; always from feature.LiveTransfers
	Catalog   bool     `json:"catalog,omitempty"`   // it is the catalog zone of Transfers, and is not in State.Zones
	SignedAt  int64    `json:"signedAt,omitempty"`  // Unix time at which transfers are signed; 0 for an unsigned zone
}

// Transferred reports whether secondaries may fetch the zone. e may be nil.
func (e *ZoneVersion) Transferred() bool { return e != nil && len(e.Transfers) > 0 }

// TransferRRsets holds the records that secondaries receive for a steered name. It changes only together with its zone's serial.
type TransferRRsets struct {
	Zone  dnszone.Name    `json:"zone"`
	Sets  []dnszone.RRset `json:"sets"`            // one for each steered type; without data if the answer is NODATA
	Alone bool            `json:"alone,omitempty"` // the name may be a CNAME, which hides all of the zone's records there
}

// ServedSerial returns the zone's serial as it appears in answers and transfers.
func (s *State) ServedSerial(z *dnszone.Zone) uint32 {
	if e := s.Editions.Ref(z.Name.Key()); e != nil {
		return e.Serial
	}
	return z.Serial()
}

// ServedApex returns the RRsets that are served at a zone's apex: its own, with the managed serial and the DNSSEC keys
// filled in. The caller must not modify them.
func (s *State) ServedApex(z *dnszone.Zone) []dnszone.RRset {
	apex := z.Owner(z.Name)
	if apex == nil {
		return nil
	}

	key := z.Name.Key()
	served := dnszone.Owner{RRsets: slices.Clone(apex.RRsets)}
	if e, soa := s.Editions.Ref(key), served.Find(dnszone.TypeSOA); e != nil && soa != nil {
		if data, ok := dnszone.WithSerial(soa.Data[0], e.Serial); ok {
			soa.Data = [][]byte{data}
		}
	}

	signing := s.Signings.Ref(key)
	if signing == nil {
		return served.RRsets
	}

	sets := slices.DeleteFunc(served.RRsets, func(set dnszone.RRset) bool {
		return slices.Contains([]uint16{dnszone.TypeDNSKEY, dnszone.TypeCDS, dnszone.TypeCDNSKEY, dnszone.TypeNSEC3PARAM, dnszone.TypeNSEC, dnszone.TypeRRSIG}, set.Type)
	})
	for _, set := range signing.Apex() {
		set.Data = slices.CompactFunc(slices.SortedFunc(slices.Values(set.Data), bytes.Compare), bytes.Equal)
		if len(set.Data) > 0 {
			sets = append(sets, set)
		}
	}

	slices.SortFunc(sets, func(a, b dnszone.RRset) int { return int(a.Type) - int(b.Type) })
	return sets
}
