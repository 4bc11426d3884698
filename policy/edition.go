package policy

// Edition is the version of a zone whose serial Meridian manages, because it has secondaries or takes updates.
// It outlives its zone, so that the serial continues if the zone comes back.
type Edition struct {
	Zone   Name   `json:"zone"`
	Serial uint32 `json:"serial"` // served in place of the one in the zone's SOA record; it never falls

	Transfers []string `json:"transfers,omitempty"` // the ZoneTransfers that cover the zone, in order
	Follows   bool     `json:"follows,omitempty"`   // one of them has FollowHealth
	Catalog   bool     `json:"catalog,omitempty"`   // it is the catalog zone of Transfers, and is not in State.Zones
	SignedAt  int64    `json:"signedAt,omitempty"`  // Unix time at which transfers are signed; 0 for an unsigned zone
}

// Transferred reports whether secondaries may fetch the zone. e may be nil.
func (e *Edition) Transferred() bool { return e != nil && len(e.Transfers) > 0 }

// Flat holds the records that secondaries receive for a steered name. It changes only together with its zone's serial.
type Flat struct {
	Zone  Name    `json:"zone"`
	Sets  []RRset `json:"sets"`            // one for each steered type; without data if the answer is NODATA
	Alone bool    `json:"alone,omitempty"` // the name may be a CNAME, which hides all of the zone's records there
}

// SerialAfter reports whether serial a is later than b (RFC 1982).
func SerialAfter(a, b uint32) bool { return int32(a-b) > 0 }

// ServedSerial returns the zone's serial as it appears in answers and transfers.
func (s *State) ServedSerial(z *Zone) uint32 {
	if e := s.Editions.Ref(z.Name.Key()); e != nil {
		return e.Serial
	}
	return z.Serial()
}
