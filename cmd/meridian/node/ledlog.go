package node

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// maxLedPeriods bounds the size of a ledLog.
const maxLedPeriods = 64

// ledLog records the periods in which this process had a leader.
type ledLog struct {
	mu      sync.Mutex
	periods []policy.Period // oldest first
}

// note records whether the node has a leader from now on.
func (l *ledLog) note(hasLeader bool, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := len(l.periods) - 1
	switch open := last >= 0 && l.periods[last].To.IsZero(); {
	case open && !hasLeader:
		l.periods[last].To = now
	case !open && hasLeader:
		if l.periods = append(l.periods, policy.Period{From: now}); len(l.periods) > maxLedPeriods {
			l.periods[1].From = l.periods[0].From // forget the oldest gap
			l.periods = slices.Delete(l.periods, 0, 1)
		}
	}
}

// ledTold is a ledLog as sent to a peer: the ages of each period's start and end. The end's age is 0 while the period
// lasts.
type ledTold [][2]time.Duration

// tell returns the periods as ages at now.
func (l *ledLog) tell(now time.Time) ledTold {
	l.mu.Lock()
	defer l.mu.Unlock()
	told := make(ledTold, len(l.periods))
	for i, p := range l.periods {
		if told[i][0] = now.Sub(p.From); !p.To.IsZero() {
			told[i][1] = max(1, now.Sub(p.To))
		}
	}
	return told
}

// leaderlessPeriods returns the periods in which none of the nodes that answered had a leader.
// It returns none unless some node has had one.
func leaderlessPeriods(replies []reply[ledTold]) (gaps []policy.Period) {
	var led []policy.Period
	for _, r := range replies {
		for _, ages := range r.said {
			p := policy.Period{From: r.got.Add(-ages[0])}
			if ages[1] != 0 {
				p.To = r.got.Add(-ages[1])
			}
			led = append(led, p)
		}
	}
	if len(led) == 0 {
		return nil
	}
	slices.SortFunc(led, func(a, b policy.Period) int { return a.From.Compare(b.From) })
	var until time.Time
	for _, p := range led {
		if p.From.After(until) {
			gaps = append(gaps, policy.Period{From: until, To: p.From})
		}
		if p.To.IsZero() {
			return gaps
		}
		until = later(until, p.To)
	}
	return append(gaps, policy.Period{From: until})
}
