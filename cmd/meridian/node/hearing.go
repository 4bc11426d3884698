package node

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// hearing is the last report of every vantage that this node has heard, itself included.
type hearing struct {
	mu    sync.Mutex
	last  map[string]*heard // by member id
	fresh chan struct{}     // a report with a new opinion came in

	missed map[string]time.Time // of whom no report has come: since when there should be one
}

type heard struct {
	report policy.Report // as it came
	at     time.Time     // monotonic

	// opinions are the report's, in order of the checks of list: made when they
	// are asked for, and anew when the checks have changed.
	list     *checkList
	opinions []policy.Opinion
}

func newHearing() *hearing {
	return &hearing{last: map[string]*heard{}, fresh: make(chan struct{}, 1), missed: map[string]time.Time{}}
}

// take notes a report, unless a later one of the same process is there. It returns the keys of the checks that
// have started to fail since the vantage's last report.
func (h *hearing) take(r policy.Report) (suspected []uint64) {
	if r.Vantage == "" {
		return nil // a node that has not joined yet has no voice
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
		return suspected // nothing to judge anew; the judge's own tick sees to ages
	}
	select {
	case h.fresh <- struct{}{}:
	default:
	}
	return suspected
}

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

// all lists what was heard on the checks of a list, with ages; labels come from the members of the state.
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
		if !ok { // removed, or not known here yet: then its next report comes in a moment
			delete(h.last, id)
			continue
		}
		if slices.Contains(ignored, m.Node) { // a drill feigns that it is not heard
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

// ages says how long ago each vantage was heard, by member id.
func (h *hearing) ages() map[string]policy.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	ages := make(map[string]policy.Duration, len(h.last))
	for id, v := range h.last {
		ages[id] = policy.Duration(time.Since(v.at))
	}
	return ages
}

// silentAfter is how long a member may say nothing until nobody waits for its answers any more. Reports come once a second at least.
const silentAfter = 3 * time.Second

// silence is how long a member has said nothing, or 0 when that is not long yet.
func (h *hearing) silence(id string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.quiet(id); d > silentAfter {
		return d
	}
	return 0
}

// present lists, without opinions, the members that were heard within health.StandInAfter or have not had the time yet.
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
	} else if !ok { // it is new, or this node is
		since = time.Now()
		h.missed[id] = since
	}
	return time.Since(since)
}

// lately says which of the assigned vantages were heard lately, by their places.
func lately(list []health.Assigned, voices []health.Heard) []bool {
	heard := make([]bool, len(list))
	for i, a := range list {
		for _, v := range voices {
			heard[i] = heard[i] || v.Vantage == a.ID && v.Age <= health.DefaultFreshFor
		}
	}
	return heard
}
