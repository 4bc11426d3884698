package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	tokenWarning = 14 * 24 * time.Hour // the longest notice of an expiry
	tokenIdle    = 35 * 24 * time.Hour // the longest pause of a token in use, which allows for a monthly job
)

// ExpiringTokens returns the long-lived tokens that are in use and about to expire, the earliest first.
func ExpiringTokens(s *policy.State, now time.Time) (list []policy.Token) {
	for _, t := range s.Tokens.All {
		created, expires := time.Unix(0, t.CreatedAt), time.Unix(0, t.ExpiresAt)
		inUse := now.Sub(time.Unix(0, t.UsedAt)) <= min(tokenIdle, expires.Sub(created)/2)
		if t.LongLived() && inUse && now.Before(expires) && RenewalOverdue(created, expires, now, tokenWarning) {
			list = append(list, t)
		}
	}

	slices.SortStableFunc(list, func(a, b policy.Token) int { return cmp.Compare(a.ExpiresAt, b.ExpiresAt) })
	return list
}
