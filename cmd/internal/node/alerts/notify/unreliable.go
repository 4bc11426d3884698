package notify

import (
	"math"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// notCalm is the result of calmSince for a place that still fails some probes.
const notCalm = math.MaxInt64

// calmSince returns when an unreliable endpoint or pool stopped failing, notCalm if it has not, and 0 for any other place.
// It must be called for a pool's endpoints before the pool.
func (ev *evaluation) calmSince(p assess.Place) int64 {
	i := p.Incident
	if !i.Unreliable() {
		return 0
	}

	calm := i.Calm
	if calm == 0 || p.Flaps {
		calm = notCalm
	}

	pool := p.Pools[0]
	if i.Pool {
		ev.calm[pool] = max(ev.calm[pool], calm)
	}
	if p.Target == "pool/"+pool {
		return ev.calm[pool]
	}
	return calm
}

// markUnreliable keeps the condition of a place open while it is unreliable, although it is not down, and for holdFor
// after calm.
func (c *condition) markUnreliable(s *policy.State, p assess.Place, calm int64) {
	if calm == 0 || s.Clock-int64(holdFor) >= calm {
		return
	}
	if calm != notCalm {
		c.mended, c.due = true, calm+int64(holdFor)
	}

	c.down, c.unreliable = true, true
	c.since = p.Incident.Began
	c.text = p.Incident.Text() + "; " + p.Incident.Effect()
}
