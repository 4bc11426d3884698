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
	return widthFor(before, g.pauses(start-baselinePeriod, start))
}

// curveWidth is like binWidth, but for drawing the curve, on which no verdict rests. It ignores an interruption of steady
// traffic, such as an earlier outage, which says nothing about how the log arrives.
func (g group) curveWidth(start int64, before *float64) int64 {
	recent := g.pauses(start-baselinePeriod, start)
	if len(recent) == 0 {
		return widthFor(before, nil)
	}

	all := g.pauses(start-Lookback, start)
	return widthFor(before, slices.DeleteFunc(recent, func(p pause) bool {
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

// widthFor returns a period that has minRequests at the rate before, and twice the longest of some pauses.
func widthFor(before *float64, pauses []pause) int64 {
	if before == nil || *before == 0 {
		return idlePeriod
	}

	var longest int64
	for _, p := range pauses {
		longest = max(longest, p.to-p.from)
	}
	return int64(min(max(math.Ceil(minRequests / *before), float64(2*longest)), MaxSilence))
}
