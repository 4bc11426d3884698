package vantage

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// ReportTable holds the latest report of every vantage, including this node.
type ReportTable struct {
	Clock timing.ClusterClock // by which drills stop silencing vantages

	mu    sync.Mutex
	last  map[string]*receivedReport // by member ID
	fresh chan struct{}              // signalled when a report has a changed opinion

	contacts      map[string]time.Time // for members that send this node no reports: when they were last heard
	expectedSince map[string]time.Time // for members that have never reported: when a report was first expected

	outage outageCache
}

// receivedReport is a vantage's latest report, with its time of arrival.
type receivedReport struct {
	report policy.Report
	at     time.Time // monotonic

	// opinions holds the report's opinions in the order of list. It is built on demand, and rebuilt when the list
	// changes.
	list     *CheckList
	opinions []policy.Opinion

	expired []int            // the positions of the opinions that failed at an expired address
	counted []policy.Opinion // the last result of corroborated; never modified
}

// alignTo puts the opinions in the order of a list.
func (r *receivedReport) alignTo(list *CheckList) {
	r.list, r.opinions = list, list.align(r.report.Opinions)
	r.expired, r.counted = nil, r.opinions

	for at := range r.opinions {
		if r.opinions[at].Lookup.Expired {
			r.expired = append(r.expired, at)
		}
	}
}

// corroborated returns the opinions as they count beside all reports. It copies them only if that has changed.
func (r *receivedReport) corroborated(all []health.VantageReport) []policy.Opinion {
	copied := false
	for _, at := range r.expired {
		o := health.Corroborate(r.opinions[at], r.list.Checks, at, all)
		if o == r.counted[at] {
			continue
		}

		if !copied {
			r.counted, copied = slices.Clone(r.counted), true
		}
		r.counted[at] = o
	}
	return r.counted
}

// NewReportTable returns an empty table.
func NewReportTable() *ReportTable {
	return &ReportTable{
		last: map[string]*receivedReport{}, fresh: make(chan struct{}, 1),
		contacts: map[string]time.Time{}, expectedSince: map[string]time.Time{},
	}
}

// NoteContact records that a member is running. It takes the place of a report for Ages and Silence, because edges
// neither send reports nor get them.
func (t *ReportTable) NoteContact(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.contacts[id] = time.Now()
}

// Changed returns a channel that is signalled when a report has a changed opinion.
func (t *ReportTable) Changed() <-chan struct{} { return t.fresh }

// Add stores a report, unless a later one from the same process is already there. It returns the keys of the checks
// that have started to fail since the vantage's last report.
func (t *ReportTable) Add(r policy.Report) (suspected []uint64) {
	if r.Vantage == "" {
		return nil // a node that has not joined yet has no vote
	}

	t.mu.Lock()
	old, ok := t.last[r.Vantage]
	if ok && old.report.Boot == r.Boot && old.report.Seq >= r.Seq {
		t.mu.Unlock()
		return nil
	}

	t.last[r.Vantage] = &receivedReport{report: r, at: time.Now()}
	delete(t.expectedSince, r.Vantage)
	t.mu.Unlock()

	if ok {
		suspected = health.Suspicions(&old.report, &r)
	}
	if ok && sameOpinions(old.report, r) {
		return suspected // nothing to recount; the leader's own tick handles ageing
	}

	select {
	case t.fresh <- struct{}{}:
	default:
	}
	return suspected
}

// latest returns a vantage's latest report, which must not be modified.
func (t *ReportTable) latest(id string) (policy.Report, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v := t.last[id]; v != nil {
		return v.report, true
	}
	return policy.Report{}, false
}

// recent is like latest, but only for a report that is no older than maxAge.
func (t *ReportTable) recent(id string, maxAge time.Duration) (policy.Report, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v := t.last[id]; v != nil && time.Since(v.at) <= maxAge {
		return v.report, true
	}
	return policy.Report{}, false
}

// sameOpinions reports whether two reports would lead to the same verdicts.
func sameOpinions(a, b policy.Report) bool {
	if a.Abstaining != b.Abstaining || len(a.Opinions) != len(b.Opinions) {
		return false
	}

	for i := range a.Opinions {
		x, y := &a.Opinions[i], &b.Opinions[i]
		if x.Key != y.Key || x.Status != y.Status || x.Standing != y.Standing || x.Failures.FailureVote != y.Failures.FailureVote ||
			x.Lookup.Expired != y.Lookup.Expired {
			return false
		}
	}
	return true
}

// LastOpinions returns the opinions in a member's latest report. The caller must not modify them.
func (t *ReportTable) LastOpinions(id string) []policy.Opinion {
	t.mu.Lock()
	defer t.mu.Unlock()

	if v := t.last[id]; v != nil {
		return v.report.Opinions
	}
	return nil
}

// Voting reports whether a member has recently sent a report in which it does not abstain.
func (t *ReportTable) Voting(id string) bool {
	r, ok := t.latest(id)
	return ok && !r.Abstaining && t.Silence(id) == 0
}

// Opinions returns each member's opinions in the order of checks, with the age of its report. Failures at expired
// addresses are votes where [health.Corroborate] says so.
func (t *ReportTable) Opinions(s *policy.State, checks *CheckList) []health.VantageReport {
	t.mu.Lock()
	defer t.mu.Unlock()

	list := make([]health.VantageReport, 0, len(t.last))
	var ignored []string
	if s.Drills.Len() > 0 {
		ignored = s.IgnoredVantages(t.Clock.Now(s))
	}

	for id, v := range t.last {
		m, ok := s.Members.Get(id)
		if !ok { // removed, or not known here yet, in which case it soon reports again
			delete(t.last, id)
			continue
		}
		if slices.Contains(ignored, m.Node) { // a drill simulates its silence
			continue
		}
		if v.list != checks {
			v.alignTo(checks)
		}

		list = append(list, health.VantageReport{
			Vantage: id, Node: m.Node, Age: units.Duration(time.Since(v.at)), Abstaining: v.report.Abstaining, Opinions: v.opinions,
		})
	}

	for i := range list {
		list[i].Opinions = t.last[list[i].Vantage].corroborated(list)
	}
	return list
}

// Ages returns the age of each member's latest report or contact, by ID.
func (t *ReportTable) Ages() map[string]units.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	ages := make(map[string]units.Duration, len(t.last)+len(t.contacts))
	for id := range t.last {
		ages[id] = units.Duration(t.sinceHeard(id))
	}
	for id := range t.contacts {
		ages[id] = units.Duration(t.sinceHeard(id))
	}
	return ages
}

// Silence returns how long a member has been silent, or 0 if that is no longer than rpc.SilentAfter.
func (t *ReportTable) Silence(id string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d := t.sinceHeard(id); d > rpc.SilentAfter {
		return d
	}
	return 0
}

// present lists, without opinions, the members that reported within health.StandInAfter or have not had the time yet.
func (t *ReportTable) present(s *policy.State) (list []health.VantageReport) {
	var ignored []string
	if s.Drills.Len() > 0 {
		ignored = s.IgnoredVantages(t.Clock.Now(s))
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	for id, m := range s.Members.All {
		if !m.Edge && units.Duration(t.sinceHeard(id)) <= health.StandInAfter && !slices.Contains(ignored, m.Node) {
			list = append(list, health.VantageReport{Vantage: id, Abstaining: t.last[id] != nil && t.last[id].report.Abstaining})
		}
	}
	return list
}

// sinceHeard returns the time since a member's last report or contact, or since one was first expected. The caller must
// hold t.mu.
func (t *ReportTable) sinceHeard(id string) time.Duration {
	heard := t.contacts[id]
	if v := t.last[id]; v != nil {
		heard = timing.Later(heard, v.at)
	}
	if !heard.IsZero() {
		return time.Since(heard)
	}

	if _, ok := t.expectedSince[id]; !ok { // either that member or this node is new
		t.expectedSince[id] = time.Now()
	}
	return time.Since(t.expectedSince[id])
}
