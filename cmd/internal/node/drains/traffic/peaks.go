package traffic

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

const (
	maxPeakTargets = 1000 // loads that are kept for a moment
	maxMoments     = 4    // moments that are kept for an hour
)

// peaks holds, by hour, the moments that may be the worst for some loss: those whose loads no other moment exceeds
// everywhere. They are whole moments, because the separate peaks of two regions would count the clients that moved between
// them twice.
type peaks map[int64][]capacity.Peak

// hourOf returns the number of whole hours from the Unix epoch to t.
func hourOf(t time.Time) int64 { return t.Unix() / 3600 }

// record keeps p unless a moment of its hour covers it. If the hour then has too many, the two most alike become one with
// the higher of each load, so that no forecast improves.
func (all peaks) record(p capacity.Peak) {
	p.Loads = widestLoads(p.Loads)
	hour := hourOf(p.At)
	moments := all[hour]
	if len(p.Loads) == 0 || slices.ContainsFunc(moments, func(old capacity.Peak) bool { return covers(old.Loads, p.Loads) }) {
		return
	}

	moments = slices.DeleteFunc(moments, func(old capacity.Peak) bool { return covers(p.Loads, old.Loads) })
	moments = append(moments, p)
	if len(moments) > maxMoments {
		i, j := mostAlike(moments)
		joined := maps.Clone(moments[i].Loads)
		for target, v := range moments[j].Loads {
			joined[target] = max(joined[target], v)
		}

		moments[i].Loads = widestLoads(joined)
		if moments[j].At.Before(moments[i].At) { // a retraction applies to what came before it
			moments[i].At = moments[j].At
		}
		moments = slices.Delete(moments, j, j+1)
	}
	all[hour] = moments
}

// widestLoads returns at most maxPeakTargets of the loads. Regions say the most, then pools, services and endpoints.
func widestLoads(loads capacity.Loads) capacity.Loads {
	if len(loads) <= maxPeakTargets {
		return loads
	}

	rank := func(target string) int { return strings.IndexByte("rpse", target[0]) }
	targets := slices.SortedFunc(maps.Keys(loads), func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
	kept := make(capacity.Loads, maxPeakTargets)
	for _, t := range targets[:maxPeakTargets] {
		kept[t] = loads[t]
	}
	return kept
}

// covers reports whether a has each load of b, and none is lower.
func covers(a, b capacity.Loads) bool {
	for target, v := range b {
		if have, ok := a[target]; !ok || have < v {
			return false
		}
	}
	return true
}

// mostAlike returns the indexes of the two moments whose loads differ least, with i below j. Each difference counts
// relative to the load, because targets may have units of their own.
func mostAlike(moments []capacity.Peak) (i, j int) {
	least := math.Inf(1)
	for b := range moments {
		for a := range b {
			distance := shortfall(moments[a].Loads, moments[b].Loads) + shortfall(moments[b].Loads, moments[a].Loads)
			if distance < least {
				least = distance
				i, j = a, b
			}
		}
	}
	return i, j
}

// shortfall returns the sum of the squared shares by which the loads in a are below those in b.
func shortfall(a, b capacity.Loads) (sum float64) {
	for target, v := range b {
		if have := a[target]; have < v {
			share := 1 - have/v
			sum += share * share
		}
	}
	return sum
}

// retract drops the moments with a load that an operator has withdrawn. lag is how far the state's clock is behind the wall
// clock, which dates the peaks.
func (all peaks) retract(s *policy.State, lag time.Duration) {
	for _, r := range s.Retractions.All {
		at := time.Unix(0, r.At).Add(lag)
		for hour, moments := range all {
			all[hour] = slices.DeleteFunc(moments, func(p capacity.Peak) bool { return !p.At.After(at) && p.Loads[r.Target] > r.Above })
		}
	}
}

// expire drops the peaks that are over a week away from now.
func (all peaks) expire(now time.Time) {
	maps.DeleteFunc(all, func(hour int64, _ []capacity.Peak) bool { return max(hourOf(now)-hour, hour-hourOf(now)) >= keptHours })
}

// list returns the peaks, oldest first.
func (all peaks) list() []capacity.Peak {
	list := slices.Concat(slices.Collect(maps.Values(all))...)
	slices.SortStableFunc(list, func(a, b capacity.Peak) int { return a.At.Compare(b.At) })
	return list
}
