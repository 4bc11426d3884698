package xfrout

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Limits on the history. A secondary that is further behind gets the whole zone.
const (
	historyChanges = 2048
	historyNames   = 500_000 // kept in memory only by the history; the last change is always kept
	historyAge     = 24 * time.Hour
)

// history keeps recent states as the starting points of IXFR. They share all unchanged data.
type history struct {
	mu     sync.Mutex
	newest *policy.State
	past   []pastState // oldest first
	names  int
}

// pastState is a state in the history.
type pastState struct {
	state *policy.State
	names int // names that differ from the next state
}

// add makes s the newest state, unless it is not later. It keeps the previous state if a transferred zone changed, and
// trims the history to its limits.
func (h *history) add(s *policy.State) {
	h.mu.Lock()
	defer h.mu.Unlock()

	prev := h.newest
	if prev != nil && !prev.Position().Before(s.Position()) {
		return
	}

	h.newest = s
	if prev == nil {
		return
	}
	if slices.ContainsFunc(s.Editions.Touched(prev.Editions), func(key string) bool { return prev.Editions.Ref(key).Transferred() }) {
		h.past = append(h.past, pastState{state: edition.TrimState(prev)})
	}
	if len(h.past) == 0 {
		return
	}

	names := replacedNames(prev, s)
	h.past[len(h.past)-1].names += names
	h.names += names
	for len(h.past) > historyChanges || (len(h.past) > 1 && h.names > historyNames) ||
		(len(h.past) > 0 && time.Duration(s.Clock-h.past[0].state.Clock) > historyAge) {
		h.names -= h.past[0].names
		h.past[0], h.past = pastState{}, h.past[1:]
	}
}

// replacedNames estimates how many names of prev are not shared with next.
func replacedNames(prev, next *policy.State) int {
	n := len(next.Flats.Touched(prev.Flats)) + len(next.Editions.Touched(prev.Editions))
	for _, key := range next.Zones.Touched(prev.Zones) {
		before, existed := prev.Zones.Get(key)
		if !existed {
			continue
		}

		gone := before.Owners.Len()
		if after, ok := next.Zones.Get(key); ok {
			if edited, related := after.Owners.Since(before.Owners); related {
				gone = len(edited)
			}
		}
		n += gone
	}

	return n
}

// find returns the version of a zone that had a serial. It returns nil if there is none, or if the serial is ambiguous:
// a presigned zone takes its primary's serial, which may have been used before.
func (h *history) find(zone dnszone.Name, serial uint32) *edition.Version {
	h.mu.Lock()
	past := slices.Clone(h.past)
	h.mu.Unlock()

	var first, last *edition.Version
	for _, old := range past {
		if v, ok := edition.VersionOf(old.state, zone); ok && v.Serial == serial {
			last = new(v)
			first = cmp.Or(first, last)
		}
	}

	if first != last && first.Records().Owners.Sum() != last.Records().Owners.Sum() {
		return nil
	}
	return last
}
