package dnssec

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
)

const (
	signingClockTick = 100 * time.Millisecond
	maxClockInterval = 5 * time.Second
)

// RunClock sets the time for DNSSEC signatures to the median of the nodes' wall clocks, so that one wrong
// clock cannot make a zone bogus. While no peer answers, the last result runs on by the monotonic clock.
func (svc *Service) RunClock(ctx context.Context) error {
	var next time.Time
	measured, pause := false, signingClockTick
	return timing.Every(ctx, signingClockTick, func() {
		s := svc.State()
		if s.Signings.Len() == 0 || time.Now().Before(next) {
			return
		}
		if len(svc.Others()) == 0 {
			svc.DNS.SetSigningTime(time.Time{})
			return
		}

		ahead := svc.clocksAhead(ctx)
		known := time.Unix(0, s.Clock).Add(svc.SavedAhead)
		if measured {
			known = svc.DNS.SigningTime()
		}

		switch {
		case len(ahead) > 1:
			svc.DNS.SetSigningTime(time.Now().Add(agreedClock(ahead, time.Until(known))))
			measured = true
		case !measured && svc.Wall().Before(known): // restarted alone, with a clock that went back
			svc.DNS.SetSigningTime(known)
			measured = true
		}
		next, pause = time.Now().Add(pause), min(2*pause, maxClockInterval)
	})
}

// clocksAhead returns how far each reachable node's wall clock is ahead of time.Now, starting with this node's.
func (svc *Service) clocksAhead(ctx context.Context) []time.Duration {
	ahead := []time.Duration{time.Until(svc.Wall())}
	for _, r := range rpc.Broadcast(ctx, svc.Peers, svc.Others(), time.Second, rpc.CallStatus, rpc.StatusRequest{}, nil) {
		if !r.Value.At.IsZero() {
			ahead = append(ahead, time.Duration(rpc.ClockDifference(r.SentAt, r.ReceivedAt.Sub(r.SentAt), r.Value.At).Difference))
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
	if (median - clocks[0]).Abs() <= rpc.MaxClockDifference {
		return clocks[0]
	}
	return median
}
