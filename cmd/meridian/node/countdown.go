package node

import (
	"maps"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// countdownEvery is how often the countdown is updated. TTLs are whole seconds.
const countdownEvery = time.Second

// countdown estimates how soon each verdict may change, so that services with a TTL range can lower their TTL in time.
type countdown struct {
	of   map[string]policy.Duration
	next time.Time
}

// step updates the estimates if that is due, and reports whether they changed. Without a leader there are none, because
// no verdict can change.
func (c *countdown) step(s *policy.State, list *checkList, h *hearing, led bool, now time.Time) (changed bool) {
	if now.Before(c.next) {
		return false
	}
	c.next = now.Add(countdownEvery)
	var near map[string]policy.Duration
	if list.anyRanged && led {
		near = health.Near(s, list.checks, list.ranged, h.all(s, list), list.rule(true))
	}
	if maps.Equal(near, c.of) {
		return false
	}
	c.of = near
	return true
}
