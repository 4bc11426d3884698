package pace

import (
	"math"
	"testing"
	"time"
)

// A simulated core works through its probes in order, and is offered three times what it can do.
func TestLimitFindsTheCapacity(t *testing.T) {
	for _, capacity := range []int{200, 1000, 10_000} {
		p := New()
		start := time.Now()
		idleAt, due, measured := start, start, start
		var made int
		var longest time.Duration

		for passed := time.Duration(0); passed < time.Minute; passed += minWait {
			now := start.Add(passed)
			queue := max(0, idleAt.Sub(now))
			if measured.IsZero() && !now.Before(due) {
				measured = now.Add(queue)
			}
			if !measured.IsZero() && !now.Before(measured) {
				p.Observe(now, measured.Sub(due))
				due, measured = now.Add(period), time.Time{}
			}

			n, _ := p.Allowed(now)
			n = min(n, 3*capacity/int(time.Second/minWait))
			p.Started(n)
			idleAt = now.Add(queue + time.Duration(n)*time.Second/time.Duration(capacity))
			if passed >= 20*time.Second {
				made += n
				longest = max(longest, queue)
			}
		}

		if rate := made / 40; rate < capacity*3/4 || longest > 4*congestedDelay {
			t.Errorf("a core that can make %d probes a second makes %d, which wait for up to %v", capacity, rate, longest)
		}
		if n, _ := p.Allowed(start.Add(2 * time.Minute)); n != math.MaxInt {
			t.Errorf("a minute after the overload, only %d probes may start", n)
		}
	}
}

func TestRecoversFromABurstOfOtherWork(t *testing.T) {
	const perPeriod = 100
	p, start := New(), time.Now()
	for passed := time.Duration(0); passed < 15*time.Second; passed += period {
		var delay time.Duration
		if passed.Truncate(time.Second) == 5*time.Second {
			delay = 2 * congestedDelay
		}

		p.Observe(start.Add(passed), delay)
		n, _ := p.Allowed(start.Add(passed))
		p.Started(min(n, perPeriod))
		if n < perPeriod && passed > 10*time.Second {
			t.Fatalf("%v after the burst, only %d of %d probes may start", passed-6*time.Second, n, perPeriod)
		}
	}
}

func TestOnePauseSetsNoLimit(t *testing.T) {
	p, now := New(), time.Now()
	p.Observe(now, 3*time.Second)
	if n, _ := p.Allowed(now); n != math.MaxInt {
		t.Errorf("only %d probes may start", n)
	}

	if lost := p.Lost(now.Add(-time.Second), now); lost != time.Second {
		t.Errorf("a probe that was paused for all of its second lost %v", lost)
	}
	if lost := p.Lost(now.Add(time.Second), now.Add(2*time.Second)); lost != 0 {
		t.Errorf("a later probe lost %v", lost)
	}
}
