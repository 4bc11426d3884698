package policy

import (
	"cmp"
	"encoding/binary"
	"time"
)

// Fetched is the transfer state of a secondary zone. From the first transfer on, State.Zones holds the zone's records
// exactly as they arrived. A catalog's own records are not kept. Times are by the state clock.
type Fetched struct {
	Zone    Name `json:"zone"`
	Expired bool `json:"expired,omitempty"` // queries get SERVFAIL

	Last        *FetchedVersion `json:"last,omitempty"` // nil before the first transfer
	Transferred int64           `json:"transferred,omitempty"`
	Refreshed   int64           `json:"refreshed,omitempty"` // when a primary last confirmed the serial
	Problem     string          `json:"problem,omitempty"`   // why the last refresh failed
	Why         *Reason         `json:"why,omitempty"`       // from FeatureCodes
	Failing     int64           `json:"failing,omitempty"`   // when refreshes began to fail
	Blocked     bool            `json:"blocked,omitempty"`   // it now arrives signed, but has services

	Asked   uint64 `json:"asked,omitempty"`   // log index of the last request or change of settings; earlier refreshes are void
	Pending bool   `json:"pending,omitempty"` // no refresh has finished since Asked
	Full    bool   `json:"full,omitempty"`    // the next refresh takes the whole zone, whatever its serial

	// These are for a member of a catalog.
	Catalog  Name   `json:"catalog,omitempty"`
	MemberID string `json:"memberID,omitempty"`
	MovesTo  Name   `json:"movesTo,omitempty"` // the catalog that may take it over (RFC 9432 section 4.3.1)
	Held     bool   `json:"held,omitempty"`    // the catalog dropped it, and an operator must approve

	// These are for a catalog.
	Hold    string `json:"hold,omitempty"`    // why dropped members are held
	Skipped []Name `json:"skipped,omitempty"` // the first few members that exist here for another reason

	// Awaiting lists new members that are not transferred until an operator approves them. From FeatureGrants.
	Awaiting     []AwaitingMember `json:"awaiting,omitempty"`
	MoreAwaiting int              `json:"moreAwaiting,omitempty"` // how many did not fit in the list
}

// AwaitingMember is a member of a catalog that would take names from another zone.
type AwaitingMember struct {
	Zone   Name   `json:"zone"`
	ID     string `json:"id"`
	Parent Name   `json:"parent"` // the zone that holds those names
}

// FetchedVersion describes a completed transfer.
type FetchedVersion struct {
	SOATimers
	Primary          string `json:"primary"`
	Incremental      bool   `json:"incremental,omitempty"`
	SignaturesExpire int64  `json:"signaturesExpire,omitempty"` // Unix time of the earliest; 0 if unsigned
}

// SOATimers are the fields of an SOA record that drive a secondary. Durations are in seconds.
type SOATimers struct {
	Serial  uint32 `json:"serial"`
	Refresh uint32 `json:"refresh"`
	Retry   uint32 `json:"retry"`
	Expire  uint32 `json:"expire"`
}

// ReadSOATimers parses well-formed SOA RDATA. It bounds the timers, so a zone cannot expire before its first retry.
func ReadSOATimers(rdata []byte) SOATimers {
	const fourWeeks = 28 * 24 * 3600
	field := func(i int) uint32 { return binary.BigEndian.Uint32(rdata[len(rdata)-serialFromEnd+4*i:]) }
	refresh, retry := min(max(field(1), 1), fourWeeks), min(max(field(2), 1), fourWeeks)
	return SOATimers{Serial: field(0), Refresh: refresh, Retry: retry, Expire: max(field(3), refresh+retry, 3)}
}

// Expires returns the state clock at which the SOA's expire timer runs out, or 0 before the first transfer.
func (f *Fetched) Expires() int64 {
	if f.Last == nil {
		return 0
	}
	return f.Refreshed + int64(f.Last.Expire)*int64(time.Second)
}

// SourceOf returns the settings of a secondary zone, which are its own or its catalog's. It returns nil if there are
// none.
func (s *State) SourceOf(f *Fetched) *SecondaryZone {
	if o := s.SecondaryZones.Ref(cmp.Or(f.Catalog, f.Zone).String()); o != nil {
		return &o.Spec
	}
	return nil
}

// IsCatalog reports whether a name is configured as a catalog to consume.
func (s *State) IsCatalog(name Name) bool {
	o := s.SecondaryZones.Ref(name.String())
	return o != nil && o.Spec.Catalog
}

// Lapsed reports whether a secondary zone has expired at state clock now, and must no longer be served.
func (s *State) Lapsed(f *Fetched, now int64) bool {
	if f.Last == nil || f.Held || now < f.Expires() {
		return false
	}
	source := s.SourceOf(f)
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

// Signed reports whether the zone's own records include signatures.
func (z *Zone) Signed() bool {
	apex := z.Owner(z.Name)
	return apex != nil && apex.Find(TypeRRSIG) != nil
}

// Presigned reports whether a zone is served with its primary's signatures.
func (s *State) Presigned(z *Zone) bool {
	key := z.Name.Key()
	return s.Fetched.Has(key) && !s.Signings.Has(key) && z.Signed()
}
