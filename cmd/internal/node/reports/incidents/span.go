package incidents

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"
)

// Times and durations are in nanoseconds on the state's clock, which the nodes share even if their wall clocks differ.
const (
	second = int64(time.Second)
	minute = int64(time.Minute)
	// forever is the end of a span that still lasts. It is small enough that adding a duration does not overflow.
	forever = int64(math.MaxInt64 / 4 * 3)
	// skew is how far apart two nodes may date the same moment.
	skew = 3 * second
)

// A span is the time from From until just before To.
type span struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

func (s span) length() int64 { return max(0, s.To-s.From) }

func (s span) overlaps(other span) bool { return s.From < other.To && other.From < s.To }

// widened returns s with a margin at both ends.
func (s span) widened(margin int64) span { return span{s.From - margin, s.To + margin} }

// spans is a set of moments. Its spans are sorted, and neither empty nor adjacent.
type spans []span

// unite returns the union of the spans in list, which it reorders.
func unite(list []span) (set spans) {
	slices.SortFunc(list, func(a, b span) int { return cmp.Compare(a.From, b.From) })
	for _, s := range list {
		if last := len(set) - 1; last >= 0 && s.From <= set[last].To {
			set[last].To = max(set[last].To, s.To)
		} else if s.length() > 0 {
			set = append(set, s)
		}
	}
	return set
}

// within returns the parts of the set that are in s.
func (set spans) within(s span) (parts spans) {
	i := sort.Search(len(set), func(i int) bool { return set[i].To > s.From })
	for ; s.length() > 0 && i < len(set) && set[i].From < s.To; i++ {
		parts = append(parts, span{max(s.From, set[i].From), min(s.To, set[i].To)})
	}
	return parts
}

// without returns the parts of the set that are not in other.
func (set spans) without(other spans) (rest spans) {
	for _, s := range set {
		for _, cut := range other.within(s) {
			if cut.From > s.From {
				rest = append(rest, span{s.From, cut.From})
			}
			s.From = cut.To
		}
		if s.length() > 0 {
			rest = append(rest, s)
		}
	}
	return rest
}

// gapsIn returns the parts of s that are not in the set. If the set covers some of s, it leaves out gaps no longer than
// skew, which may stem only from the nodes' different dating.
func (set spans) gapsIn(s span) spans {
	return slices.DeleteFunc(spans{s}.without(set), func(gap span) bool { return gap != s && gap.length() <= skew })
}

// contains reports whether a moment is in the set.
func (set spans) contains(at int64) bool { return len(set.within(span{at, at + 1})) > 0 }

// length returns the total length of the spans.
func (set spans) length() (total int64) {
	for _, s := range set {
		total += s.length()
	}
	return total
}

// clockTime converts a reading of the state's clock to a time in UTC.
func clockTime(clock int64) time.Time { return time.Unix(0, clock).UTC() }

// earliest returns the earlier of two times. A time of 0 means "none", and is ignored.
func earliest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }
