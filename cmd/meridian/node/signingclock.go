package node

import (
	"context"
	"slices"
	"time"
)

const (
	signingClockTick = 100 * time.Millisecond
	maxClockInterval = 5 * time.Second
)

// runClock sets the time for DNSSEC signatures to the median of the nodes' wall clocks, so that one wrong
// clock cannot make a zone bogus. While no peer answers, the last result runs on by the monotonic clock.
func (svc *signingService) runClock(ctx context.Context) error {
	var next time.Time
	measured, pause := false, signingClockTick
	return every(ctx, signingClockTick, func() {
		s := svc.state()
		if s.Signings.Len() == 0 || time.Now().Before(next) {
			return
		}
		if len(svc.others()) == 0 {
			svc.dns.SetSigningTime(time.Time{})
			return
		}
		ahead := svc.clocksAhead(ctx)
		known := time.Unix(0, s.Clock)
		if measured {
			known = svc.dns.SigningTime()
		}
		switch {
		case len(ahead) > 1:
			svc.dns.SetSigningTime(time.Now().Add(agreedClock(ahead, time.Until(known))))
			measured = true
		case !measured && svc.wall().Before(known): // restarted alone, with a clock that went back
			svc.dns.SetSigningTime(known)
			measured = true
		}
		next, pause = time.Now().Add(pause), min(2*pause, maxClockInterval)
	})
}

// clocksAhead returns how far each reachable node's wall clock is ahead of time.Now, starting with this node's.
func (svc *signingService) clocksAhead(ctx context.Context) []time.Duration {
	ahead := []time.Duration{time.Until(svc.wall())}
	for _, r := range broadcast[statusReply](ctx, svc.peers, svc.others(), time.Second, "status", struct{}{}, nil) {
		if !r.value.At.IsZero() {
			ahead = append(ahead, time.Duration(clockDifference(r.sentAt, r.receivedAt.Sub(r.sentAt), r.value.At).Difference))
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
