package rollover

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// The parent is asked often after a change, and less often as time passes.
const (
	backoff            = 20
	maxIntervalWaiting = 5 * time.Minute
	maxIntervalSecure  = time.Hour
)

// NextCheck returns when the leader should check a zone again, if it last did so at clock.
func NextCheck(s *zonesign.Signing, clock int64) int64 {
	limit := maxIntervalWaiting
	if StateOf(s) == Secure && !slices.ContainsFunc(s.Foreign, isRemoved) {
		limit = maxIntervalSecure
	}

	age := time.Duration(clock - max(s.Wait.Began, s.Parent.Since))
	interval := min(max(age/backoff, time.Second), limit)
	if every := time.Duration(s.Policy.ParentOrDefault().CheckEvery); every != 0 && (every < interval || !Propagating(s)) {
		interval = every
	}

	_, due := Due(s)
	deadlines := []int64{due, s.Wait.Until, parentCacheExpiry(s), s.Delegation.Settles}
	for _, r := range s.Foreign {
		deadlines = append(deadlines, r.DropAt)
	}

	next := clock + int64(interval)
	for _, at := range deadlines {
		if at > clock {
			next = min(next, at)
		}
	}
	return next
}
