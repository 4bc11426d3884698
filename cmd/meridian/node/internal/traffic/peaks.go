package traffic

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/capacity"
)

// maxPeakTargets limits the loads that are kept for an hour.
const maxPeakTargets = 1000

// peaks holds, by hour, the loads at the moment when their total was highest. They are of one moment because the
// separate peaks of two regions would count the clients that moved between them twice.
type peaks map[int64]capacity.Peak

// hourOf returns the number of whole hours from the Unix epoch to t.
func hourOf(t time.Time) int64 { return t.Unix() / 3600 }

func totalOf(loads capacity.Loads) (total float64) {
	for _, v := range loads {
		total += v
	}
	return total
}

// record keeps p if it is its hour's highest so far.
func (all peaks) record(p capacity.Peak) {
	if len(p.Loads) > maxPeakTargets { // regions say the most, then pools, services and endpoints
		rank := func(target string) int { return strings.IndexByte("rpse", target[0]) }
		targets := slices.SortedFunc(maps.Keys(p.Loads), func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
		kept := make(capacity.Loads, maxPeakTargets)
		for _, t := range targets[:maxPeakTargets] {
			kept[t] = p.Loads[t]
		}
		p.Loads = kept
	}

	if old, ok := all[hourOf(p.At)]; len(p.Loads) > 0 && (!ok || totalOf(p.Loads) > totalOf(old.Loads)*(1+1e-9)) {
		all[hourOf(p.At)] = p
	}
}

// expire drops the peaks that are over a week away from now.
func (all peaks) expire(now time.Time) {
	maps.DeleteFunc(all, func(hour int64, _ capacity.Peak) bool { return max(hourOf(now)-hour, hour-hourOf(now)) >= keptHours })
}

// list returns the peaks, oldest first.
func (all peaks) list() []capacity.Peak {
	return slices.SortedFunc(maps.Values(all), func(a, b capacity.Peak) int { return a.At.Compare(b.At) })
}
