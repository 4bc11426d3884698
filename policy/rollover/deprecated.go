package rollover

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [KeySpec].
type Order = KeySpec

// Deprecated: Use [KeySpec.Generate].
func (o Order) Make(maker KeyMaker) (keys []zonesign.Key, _ error) { return o.Generate(maker) }

// Deprecated: Use [LogPosition].
type Now = LogPosition

// Deprecated: Use [NextCheck].
func NextLook(s *zonesign.Signing, clock int64) int64 { return NextCheck(s, clock) }

// Deprecated: Use [Propagating].
func Spreading(s *zonesign.Signing) bool { return Propagating(s) }

// Deprecated: Use [ZonesUnder].
func Family(s *policy.State, top policy.Name) (zones []*policy.Zone) { return ZonesUnder(s, top) }

// Deprecated: Use [BeginUnsign].
func Leave(was *zonesign.Signing, moved bool, now Now) *zonesign.Signing {
	return BeginUnsign(was, moved, now)
}

// Deprecated: Use [CancelUnsign].
func Stay(was *zonesign.Signing, now Now) *zonesign.Signing { return CancelUnsign(was, now) }

// Deprecated: Use [LoweredTTL].
func Lowered(was, is *policy.Zone) (ttl uint32) { return LoweredTTL(was, is) }

// Deprecated: Use [DamagedKeys].
type Damage = DamagedKeys

// Deprecated: Use [WithdrawnTags].
func Withdrawn(was *zonesign.Signing, records []zonesign.ForeignRecord) (tags []uint16) {
	return WithdrawnTags(was, records)
}

// Deprecated: Use [KeysToShare].
func ToShare(s *zonesign.Signing) (keys [][]byte) { return KeysToShare(s) }

// Deprecated: Use [HasSharedKeys].
func SharedBy(s *zonesign.Signing, z *policy.Zone) bool { return HasSharedKeys(s, z) }
