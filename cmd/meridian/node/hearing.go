package node

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// hearing holds the latest report of every vantage, including this node.
type hearing struct {
	mu    sync.Mutex
	last  map[string]*heard // by member ID
	fresh chan struct{}     // signalled when a report has a changed opinion

	missed map[string]time.Time // for members that have never reported: when a report was first expected
}

// heard is a vantage's latest report, with its time of arrival.
type heard struct {
	report policy.Report
	at     time.Time // monotonic

	// opinions holds the report's opinions in the order of list. It is built on demand, and rebuilt when the list
	// changes.
	list     *checkList
	opinions []policy.Opinion
}

// newHearing returns an empty table.
func newHearing() *hearing {
	return &hearing{last: map[string]*heard{}, fresh: make(chan struct{}, 1), missed: map[string]time.Time{}}
}

// changed returns a channel that is signalled when a report has a changed opinion.
func (h *hearing) changed() <-chan struct{} { return h.fresh }

// take stores a report, unless a later one from the same process is already there. It returns the keys of the checks
// that have started to fail since the vantage's last report.
func (h *hearing) take(r policy.Report) (suspected []uint64) {
	if r.Vantage == "" {
		return nil // a node that has not joined yet has no vote
	}
	h.mu.Lock()
	old, ok := h.last[r.Vantage]
	if ok && old.report.Boot == r.Boot && old.report.Seq >= r.Seq {
		h.mu.Unlock()
		return nil
	}
	h.last[r.Vantage] = &heard{report: r, at: time.Now()}
	delete(h.missed, r.Vantage)
	h.mu.Unlock()
	if ok {
		suspected = health.Suspicions(&old.report, &r)
	}
	if ok && sameOpinions(old.report, r) {
		return suspected // nothing to recount; the leader's own tick handles ageing
	}
	select {
	case h.fresh <- struct{}{}:
	default:
	}
	return suspected
}

// sameOpinions reports whether two reports would lead to the same verdicts.
func sameOpinions(a, b policy.Report) bool {
	if a.Abstaining != b.Abstaining || len(a.Opinions) != len(b.Opinions) {
		return false
	}
	for i := range a.Opinions {
		x, y := &a.Opinions[i], &b.Opinions[i]
		if x.Key != y.Key || x.Status != y.Status || x.Standing != y.Standing {
			return false
		}
	}
	return true
}

// all returns each member's opinions in the order of checks, with the age of its report.
func (h *hearing) all(s *policy.State, checks *checkList) []health.Heard {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := make([]health.Heard, 0, len(h.last))
	var ignored []string
	if s.Drills.Len() > 0 {
		ignored = s.IgnoredVantages(time.Now().UnixNano())
	}
	for id, v := range h.last {
		m, ok := s.Members.Get(id)
		if !ok { // removed, or not known here yet, in which case it soon reports again
			delete(h.last, id)
			continue
		}
		if slices.Contains(ignored, m.Node) { // a drill simulates its silence
			continue
		}
		if v.list != checks {
			v.list, v.opinions = checks, checks.align(v.report.Opinions)
		}
		list = append(list, health.Heard{
			Vantage: id, Node: m.Node, Age: policy.Duration(time.Since(v.at)), Abstaining: v.report.Abstaining, Opinions: v.opinions,
		})
	}
	return list
}

// ages returns the age of each vantage's latest report, by member ID.
func (h *hearing) ages() map[string]policy.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	ages := make(map[string]policy.Duration, len(h.last))
	for id, v := range h.last {
		ages[id] = policy.Duration(time.Since(v.at))
	}
	return ages
}

// silentAfter is how long a member may send no report before broadcasts stop waiting for it. Reports come at least once
// a second.
const silentAfter = 3 * time.Second

// silence returns how long a member has been silent, or 0 if that is no longer than silentAfter.
func (h *hearing) silence(id string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.quiet(id); d > silentAfter {
		return d
	}
	return 0
}

// present lists, without opinions, the members that reported within health.StandInAfter or have not had the time yet.
func (h *hearing) present(s *policy.State) (list []health.Heard) {
	var ignored []string
	if s.Drills.Len() > 0 {
		ignored = s.IgnoredVantages(time.Now().UnixNano())
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, m := range s.Members.All {
		if policy.Duration(h.quiet(id)) <= health.StandInAfter && !slices.Contains(ignored, m.Node) {
			list = append(list, health.Heard{Vantage: id, Abstaining: h.last[id] != nil && h.last[id].report.Abstaining})
		}
	}
	return list
}

// quiet returns the time since a member's last report, or since one was first expected. The caller must hold h.mu.
func (h *hearing) quiet(id string) time.Duration {
	since, ok := h.missed[id]
	if v := h.last[id]; v != nil {
		since = v.at
	} else if !ok { // either that member or this node is new
		since = time.Now()
		h.missed[id] = since
	}
	return time.Since(since)
}

// lately reports for each assigned vantage whether it has a fresh report.
func lately(list []health.Assigned, voices []health.Heard) []bool {
	heard := make([]bool, len(list))
	for i, a := range list {
		for _, v := range voices {
			heard[i] = heard[i] || v.Vantage == a.ID && v.Age <= health.DefaultFreshFor
		}
	}
	return heard
}
