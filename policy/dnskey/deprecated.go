package dnskey

import "github.com/meridian-gtm/meridian/policy/dnszone"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [SignedByKSK].
func KeySet(zone, owner dnszone.Name, typ uint16) bool { return SignedByKSK(zone, owner, typ) }
