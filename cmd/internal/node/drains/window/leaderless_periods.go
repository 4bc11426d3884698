package window

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// maxLeaderPeriods bounds the size of a leaderLog.
const maxLeaderPeriods = 64

// leaderLog records the periods in which this process had a leader.
type leaderLog struct {
	mu      sync.Mutex
	periods []policy.Period // oldest first
}

// record records whether the node has a leader from now on.
func (l *leaderLog) record(hasLeader bool, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	last := len(l.periods) - 1
	switch open := last >= 0 && l.periods[last].To.IsZero(); {
	case open && !hasLeader:
		l.periods[last].To = now
	case !open && hasLeader:
		l.periods = append(l.periods, policy.Period{From: now})
		if len(l.periods) > maxLeaderPeriods {
			l.periods[1].From = l.periods[0].From // forget the oldest gap
			l.periods = slices.Delete(l.periods, 0, 1)
		}
	}
}

// leaderPeriodsReply is a leaderLog as sent to a peer: the ages of each period's start and end. The end's age is 0
// while the period lasts.
type leaderPeriodsReply [][2]time.Duration

// ages returns the periods as ages at now.
func (l *leaderLog) ages(now time.Time) leaderPeriodsReply {
	l.mu.Lock()
	defer l.mu.Unlock()
	reply := make(leaderPeriodsReply, len(l.periods))
	for i, p := range l.periods {
		reply[i][0] = now.Sub(p.From)
		if !p.To.IsZero() {
			reply[i][1] = max(1, now.Sub(p.To))
		}
	}
	return reply
}

// runningSince returns when each node that answered first had a leader, by label.
func runningSince(replies []rpc.Reply[leaderPeriodsReply]) map[string]time.Time {
	since := map[string]time.Time{}
	for _, r := range replies {
		if len(r.Value) > 0 {
			since[r.Node] = r.ReceivedAt.Add(-r.Value[0][0])
		}
	}
	return since
}

// leaderlessPeriods returns the periods in which none of the nodes that answered had a leader.
// It returns none unless some node has had one, or if most did not answer: those may have had a leader throughout.
func leaderlessPeriods(replies []rpc.Reply[leaderPeriodsReply]) (gaps []policy.Period) {
	var hasLeader []policy.Period
	silent := 0
	for _, r := range replies {
		if r.Err != nil {
			silent++
		}
		for _, ages := range r.Value {
			p := policy.Period{From: r.ReceivedAt.Add(-ages[0])}
			if ages[1] != 0 {
				p.To = r.ReceivedAt.Add(-ages[1])
			}
			hasLeader = append(hasLeader, p)
		}
	}

	if len(hasLeader) == 0 || 2*silent > len(replies) {
		return nil
	}

	slices.SortFunc(hasLeader, func(a, b policy.Period) int { return a.From.Compare(b.From) })
	var until time.Time
	for _, p := range hasLeader {
		if p.From.After(until) {
			gaps = append(gaps, policy.Period{From: until, To: p.From})
		}
		if p.To.IsZero() {
			return gaps
		}
		until = timing.Later(until, p.To)
	}

	return append(gaps, policy.Period{From: until})
}
