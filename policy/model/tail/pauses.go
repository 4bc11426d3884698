package tail

import (
	"math"
	"slices"
)

// recurring is how many similar pauses within the Lookback make a pattern.
const recurring = 3

// A pause is a time without requests between two times with some.
type pause struct {
	from, to int64
	steady   int64 // the longer of the two times, for which every second had requests
}

// pauses returns the pauses between two times. A period without data is not a pause.
func (g group) pauses(from, to int64) (list []pause) {
	var idle, run, previous int64
	for t := from; t < to; t++ {
		switch rate, ok := g.mean(t, t+1); {
		case !ok:
			idle = 0
		case rate > 0:
			if idle > 0 {
				list = append(list, pause{from: t - idle, to: t, steady: previous})
				run = 0
			}

			idle = 0
			run++
			if n := len(list); n > 0 {
				list[n-1].steady = max(list[n-1].steady, run)
			}
		case run > 0:
			previous = run
			idle++
		}
	}
	return list
}

// binWidth returns the shortest period, in seconds, over which a rate of requests proves anything. A log that arrives in
// bursts needs twice its longest pause.
func (g group) binWidth(start int64, before *float64) int64 {
	if before == nil || *before == 0 {
		return g.idleWidth(start)
	}
	return widthFor(*before, g.pauses(start-baselinePeriod, start))
}

// curveWidth is like binWidth, but for drawing the curve, on which no verdict rests. It ignores an interruption of steady
// traffic, such as an earlier outage, which says nothing about how the log arrives.
func (g group) curveWidth(start int64, before *float64) int64 {
	if before == nil || *before == 0 {
		return g.idleWidth(start)
	}

	recent := g.pauses(start-baselinePeriod, start)
	if len(recent) == 0 {
		return widthFor(*before, nil)
	}

	all := g.pauses(start-Lookback, start)
	return widthFor(*before, slices.DeleteFunc(recent, func(p pause) bool {
		similar, steady := 0, false
		for _, other := range all {
			if 2*(other.to-other.from) >= p.to-p.from {
				similar++
			}
			steady = steady || (other.to == p.to && other.steady >= minPeriod)
		}
		return steady && similar < recurring
	}))
}

// idleWidth is the width for a group that had no requests before start. Those that it has had since then show how far
// apart they come.
func (g group) idleWidth(start int64) int64 {
	end := g.end()
	for last := end; last > max(start, end-idlePeriod); last-- {
		if rate, _ := g.mean(last-1, last); rate == 0 {
			continue
		}

		from := max(start, last-baselinePeriod)
		if rate, ok := g.mean(from, last); ok {
			return min(widthFor(rate, g.pauses(from, last)), idlePeriod)
		}
		break
	}
	return idlePeriod
}

// widthFor returns a period that has minRequests at a rate, and twice the longest of some pauses.
func widthFor(rate float64, pauses []pause) int64 {
	var longest int64
	for _, p := range pauses {
		longest = max(longest, p.to-p.from)
	}
	return int64(min(max(math.Ceil(minRequests/rate), float64(2*longest)), MaxSilence))
}
