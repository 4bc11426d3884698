package edition

import (
	"iter"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [UpdateSerials].
func Settle(oldState, newState *policy.State) { UpdateSerials(oldState, newState) }

// Deprecated: Use [AddSerial].
func Add(serial, by uint32) uint32 { return AddSerial(serial, by) }

// Deprecated: Use [LeapSerial].
func Leap(serial uint32, since time.Duration) uint32 { return LeapSerial(serial, since) }

// Deprecated: Use [WithServedSerial].
func Exported(s *policy.State, z *policy.Zone) *policy.Zone { return WithServedSerial(s, z) }

// Deprecated: Use [SameSigning].
func SignsAlike(a, b *zonesign.Signing) bool { return SameSigning(a, b) }

// Deprecated: Use [DueForRenewal].
func Renewable(s *policy.State, now int64) (keys []string) { return DueForRenewal(s, now) }

// Deprecated: Use [RenewSignatures].
func Renew(s *policy.State, now int64) { RenewSignatures(s, now) }

// Deprecated: Use [TrimState].
func Essence(s *policy.State) *policy.State { return TrimState(s) }

// Deprecated: Use [StaleServices].
func Stale(checked, s *policy.State) (services []string) { return StaleServices(checked, s) }

// Deprecated: Use [TransferredName].
type Copy = TransferredName

// Deprecated: Use [TransferredNames].
func Copies(s *policy.State, q policy.WindowQuery) iter.Seq[Copy] { return TransferredNames(s, q) }

// Deprecated: Use [Version.ChangedKeys].
func (v Version) Touched(earlier Version) (keys []string, ok bool) { return v.ChangedKeys(earlier) }

// Deprecated: Use [TransferZone].
func Flatten(s *policy.State, z *policy.Zone) *policy.Zone { return TransferZone(s, z) }
