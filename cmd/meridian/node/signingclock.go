package node

import (
	"context"
	"slices"
	"time"
)

const (
	signingClockTick  = 100 * time.Millisecond
	signingClockEvery = 5 * time.Second
)

// keepSigningClock sets the time for DNSSEC signatures to the median of the nodes' wall clocks, so that one wrong
// clock cannot make a zone bogus. While no peer answers, the last result runs on by the monotonic clock.
func (n *signingService) keepSigningClock(ctx context.Context) error {
	var next time.Time
	measured, pause := false, signingClockTick
	return every(ctx, signingClockTick, func() {
		s := n.state()
		if s.Signings.Len() == 0 || time.Now().Before(next) {
			return
		}
		if len(n.others()) == 0 {
			n.dns.SetSigningTime(time.Time{})
			return
		}
		ahead := n.clocksAhead(ctx)
		known := time.Unix(0, s.Clock)
		if measured {
			known = n.dns.SigningTime()
		}
		switch {
		case len(ahead) > 1:
			n.dns.SetSigningTime(time.Now().Add(agreedClock(ahead, time.Until(known))))
			measured = true
		case !measured && n.wall().Before(known): // restarted alone, with a clock that went back
			n.dns.SetSigningTime(known)
			measured = true
		}
		next, pause = time.Now().Add(pause), min(2*pause, signingClockEvery)
	})
}

// clocksAhead returns how far each reachable node's wall clock is ahead of time.Now, starting with this node's.
func (n *signingService) clocksAhead(ctx context.Context) []time.Duration {
	ahead := []time.Duration{time.Until(n.wall())}
	for _, r := range askAll[toldStatus](ctx, n.peers, n.others(), time.Second, "status", struct{}{}, nil) {
		if !r.said.At.IsZero() {
			ahead = append(ahead, time.Duration(clockDifference(r.asked, r.got.Sub(r.asked), r.said.At).Difference))
		}
	}
	return ahead
}

// agreedClock returns the median of clock offsets, of which the first is this node's. Of two middle values it takes the
// one nearer to known. It keeps this node's clock if that is close to the median, because NTP is more precise than a
// round trip.
func agreedClock(clocks []time.Duration, known time.Duration) time.Duration {
	sorted := slices.Sorted(slices.Values(clocks))
	median := sorted[(len(sorted)-1)/2]
	if upper := sorted[len(sorted)/2]; (upper - known).Abs() < (median - known).Abs() {
		median = upper
	}
	if (median - clocks[0]).Abs() <= maxClockDifference {
		return clocks[0]
	}
	return median
}
