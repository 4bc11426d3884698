package island

import (
	"maps"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// countdownInterval is how often the countdown is updated. TTLs are whole seconds.
const countdownInterval = time.Second

// countdown estimates how soon each verdict may change, so that services with a TTL range can lower their TTL in time.
type countdown struct {
	remaining map[string]units.Duration
	next      time.Time
}

// step updates the estimates if that is due, and reports whether they changed. A node that is behind has none, because
// no verdict reaches it.
func (c *countdown) step(s *policy.State, list *vantage.CheckList, h *vantage.ReportTable, upToDate bool, now time.Time) (changed bool) {
	if now.Before(c.next) {
		return false
	}

	c.next = now.Add(countdownInterval)
	var countdowns map[string]units.Duration
	if list.AnyTTLRange && upToDate {
		countdowns = h.TimeToChange(s, list)
	}
	if maps.Equal(countdowns, c.remaining) {
		return false
	}

	c.remaining = countdowns
	return true
}
