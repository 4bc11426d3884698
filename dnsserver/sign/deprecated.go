package sign

import (
	"iter"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [BitmapTypes].
func Listed(denial zonesign.Denial, types []uint16, cut bool) []uint16 {
	return BitmapTypes(denial, types, cut)
}

// Deprecated: Use [Signer.EntriesWithDenial].
func (s *Signer) Chained(z *policy.Zone) iter.Seq[Entry] { return s.EntriesWithDenial(z) }

// Deprecated: Use [Signer.SignZone].
func (s *Signer) Zone(z *policy.Zone, at time.Time, yield func(policy.Name, policy.RRset) bool) error {
	return s.SignZone(z, at, yield)
}
