package edition

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// LagGrace is how long a secondary may be out of step before that is a problem. A change usually takes under 3 s.
const LagGrace = 5 * time.Second

// Lags reports whether a secondary has been out of step for LagGrace, without making progress.
func Lags(p policy.TransferPeer, now time.Time) bool {
	return !p.BehindSince.IsZero() && !p.CheckedAt.IsZero() && now.Sub(p.BehindSince) >= LagGrace
}

// SecondaryProblems describes each secondary of a zone that lags, with the cause.
func SecondaryProblems(status policy.TransferStatus, now time.Time) (list []string) {
	for _, p := range status.Secondaries {
		if !Lags(p, now) || p.State == policy.PeerCurrent || p.State == policy.PeerNotified {
			continue
		}

		text := fmt.Sprintf("secondary %s of zone %s is %s", p.Address, status.Zone, p.State)
		if p.Serial != nil {
			text += fmt.Sprintf(", at serial %d instead of %d", *p.Serial, status.Serial)
		}
		if p.Problem != "" {
			text += ": " + p.Problem
		}
		list = append(list, text)
	}

	return list
}

// ExpiredSignatures describes the problem of a secondary zone that is served with its primary's signatures, if some have
// expired. Otherwise it returns "". f may be nil.
func ExpiredSignatures(s *policy.State, f *policy.SecondaryZoneState, now time.Time) string {
	if f == nil || f.Last == nil || f.Last.SignaturesExpire == 0 || now.Unix() <= f.Last.SignaturesExpire {
		return ""
	}
	if z, ok := s.Zones.Get(f.Zone.Key()); !ok || !s.Presigned(z) {
		return ""
	}
	return fmt.Sprintf("signatures in secondary zone %s expired at %s, so validating resolvers reject those records; sign the zone again at its primary, and raise its serial",
		f.Zone, time.Unix(f.Last.SignaturesExpire, 0).UTC().Format(time.RFC3339))
}
