package tail

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// MaxSilence is the longest time, in seconds, that one report can stand for. A source that is silent for longer has a
// gap in its data.
const MaxSilence = 120

// Dropped is the name of a log that stands for all the logs of an endpoint for which a node had no room.
const Dropped = "(dropped)"

// Sample is the traffic in a period. Times are Unix seconds, and To is exclusive.
type Sample struct {
	From  int64   `json:"from"`
	To    int64   `json:"to"`
	Total float64 `json:"total,omitempty"` // requests, or load times seconds
	// Exact is true if the source vouched for the period. Otherwise Total may have accumulated since the previous sample.
	Exact bool `json:"exact,omitempty"`
}

// InBaseline reports whether the sample counts towards the usual rate of a drain that begins at start.
func (s Sample) InBaseline(start int64) bool { return s.From < start && s.To > start-baselinePeriod }

// rate returns the sample's average traffic per second.
func (s Sample) rate() float64 { return s.Total / float64(s.To-s.From) }

// Series is the traffic that one source reported for one destination. Time without a sample is unknown, not idle.
type Series struct {
	Name    string   `json:"name"`             // an endpoint's ID, address or host name, or the target of a load
	Source  string   `json:"source,omitempty"` // the name of the log
	Load    bool     `json:"load,omitempty"`   // the samples are loads, not requests
	Expires int64    `json:"expires"`          // when the last sample stops being current
	Samples []Sample `json:"samples"`          // sorted, without overlaps
	Proof   *Proof   `json:"proof,omitempty"`  // from the last heartbeat; never modified, only replaced
}

// search returns the index of the first sample that ends after t.
func (s *Series) search(t int64) int {
	return sort.Search(len(s.Samples), func(i int) bool { return s.Samples[i].To > t })
}

// End returns the end of the last sample, or 0 if there is none.
func (s *Series) End() int64 {
	if len(s.Samples) == 0 {
		return 0
	}
	return s.Samples[len(s.Samples)-1].To
}

// expect sets Expires for a source whose reports are period seconds apart. It may miss two of them.
func (s *Series) expect(period int64) {
	s.Expires = s.End() + min(max(3*period, 10), MaxSilence)
}

// Count adds n requests in the second at.
func (s *Series) Count(at int64, n float64) {
	i := s.search(at)
	if i < len(s.Samples) && s.Samples[i].From <= at {
		s.Samples[i].Total += n
		return
	}

	period := int64(0)
	if i > 0 {
		period = at + 1 - s.Samples[i-1].To
	}

	s.Samples = slices.Insert(s.Samples, i, Sample{From: at, To: at + 1, Total: n})
	if i == len(s.Samples)-1 {
		s.expect(period)
	}
}

// Cover records that the source has counted all requests between from and to, even if there were none.
func (s *Series) Cover(from, to int64) {
	for t, i := from, s.search(from); t < to; i++ {
		if i == len(s.Samples) || s.Samples[i].From > t {
			s.Samples = slices.Insert(s.Samples, i, Sample{From: t, To: t + 1})
		}
		s.Samples[i].Exact, t = true, s.Samples[i].To
	}
	if to == s.End() {
		s.expect(to - from)
	}
}

// SetLoad adds a load that was reported in the second at and is valid for maxAge seconds. It stands for the time since
// the previous report, unless that had expired.
func (s *Series) SetLoad(at int64, value float64, maxAge int64) {
	from := at
	switch end := s.End(); {
	case end > at+1:
		return
	case end == at+1:
		last := &s.Samples[len(s.Samples)-1]
		from = last.From
		if from < at { // the earlier seconds keep their value
			last.Total = last.rate() * float64(at-from)
			last.To = at
			from = at
		} else {
			s.Samples = s.Samples[:len(s.Samples)-1]
		}
	case end > 0 && at <= s.Expires:
		from = end
	}

	s.Samples = append(s.Samples, Sample{From: from, To: at + 1, Total: value * float64(at+1-from), Exact: true})
	s.Expires = at + 1 + min(maxAge, MaxSilence)
}

// Compact shrinks the series if it has more than limit samples. It joins the neighbours whose rates differ least, so
// the shape of a drain outlasts the steady traffic around it. The newest samples keep their resolution.
func (s *Series) Compact(limit int) {
	if len(s.Samples) <= limit {
		return
	}

	// The newest samples stay as they are, so that counts without a heartbeat can still be told from the others.
	newest := len(s.Samples) - limit/4
	all := append(spread(s.Samples[:newest]), s.Samples[newest:]...)
	for target := limit * 3 / 4; len(all) > target; {
		old := max(len(all)-limit/4, 0)
		loss := func(i int) float64 { return joinLoss(all[i], all[i+1]) }
		var pairs []int
		for i := 0; i+1 < old; i++ {
			if all[i].To == all[i+1].From {
				pairs = append(pairs, i)
			}
		}

		if len(pairs) <= old/8 { // mostly gaps
			all = all[len(all)-target:]
			break
		}

		slices.SortStableFunc(pairs, func(a, b int) int { return cmp.Compare(loss(a), loss(b)) })
		pairs = pairs[:min(len(all)-target, (len(pairs)+1)/2)]
		slices.Sort(pairs)

		var joined []Sample
		for i := 0; i < len(all); i++ {
			one := all[i]
			if _, join := slices.BinarySearch(pairs, i); join {
				i++
				one.To, one.Total = all[i].To, one.Total+all[i].Total
			}
			joined = append(joined, one)
		}
		all = joined
	}
	s.Samples = slices.Clone(all)
}

// joinLoss measures how much detail is lost if two neighbours become one sample.
func joinLoss(a, b Sample) float64 {
	if a.Total+b.Total == 0 {
		return 0
	}
	change := (a.rate() - b.rate()) / (a.rate() + b.rate())
	return change * change * math.Min(float64(a.To-a.From), float64(b.To-b.From))
}

// Merge adds the samples that another node has from the same source. Requests add up, because each was sent to one node.
// Loads are replicated, so they only fill gaps.
func (s *Series) Merge(other Series) {
	if other.End() > s.End() {
		s.Proof = other.Proof
	}

	all := slices.Concat(s.Samples, other.Samples)
	slices.SortStableFunc(all, func(a, b Sample) int { return cmp.Compare(a.From, b.From) })
	s.Samples, s.Expires = nil, max(s.Expires, other.Expires)
	for _, next := range all {
		switch end := s.End(); {
		case next.From >= end:
			s.Samples = append(s.Samples, next)
		case !s.Load:
			last := &s.Samples[len(s.Samples)-1]
			last.To = max(end, next.To)
			last.Total += next.Total
			last.Exact = last.Exact || next.Exact
		case next.To > end:
			s.Samples = append(s.Samples, Sample{From: end, To: next.To, Total: next.rate() * float64(next.To-end), Exact: true})
		}
	}
}

// spread returns exact samples. It extends each of the others back to its predecessor, or drops it if there is no recent
// one, because a count without a period has no rate.
func spread(samples []Sample) (exact []Sample) {
	for i, one := range samples {
		if !one.Exact {
			if i == 0 || one.From-samples[i-1].To > MaxSilence {
				continue
			}
			one.From, one.Exact = samples[i-1].To, true
		}
		exact = append(exact, one)
	}
	return exact
}

// mean returns the average rate between two times, and for how many of those seconds there is data.
func (s *Series) mean(from, to int64) (rate float64, known int64) {
	for _, one := range s.Samples[s.search(from):] {
		if one.From >= to {
			break
		}
		overlap := min(one.To, to) - max(one.From, from)
		rate, known = rate+one.rate()*float64(overlap), known+overlap
	}

	if known <= 0 {
		return 0, 0
	}
	return rate / float64(known), known
}
