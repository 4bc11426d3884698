package assess

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// verdictSlack allows for a new check to reach the vantages, for their reports, and for an election.
const verdictSlack = 15 * time.Second

// failingVerdicts returns the verdicts by which an endpoint or one of its addresses does not pass a monitor.
func (x *Suspects) failingVerdicts(pool *policy.Pool, e *policy.Endpoint, monitor string) (list []policy.Verdict) {
	checks := []string{policy.CheckID(pool, e, monitor)}
	for _, a := range x.state.AddressHealth(pool, e, nil) {
		if a.Status == policy.Down {
			checks = append(checks, policy.AddressCheckID(checks[0], a.Address))
		}
	}

	for _, check := range checks {
		if v, _ := x.state.Verdicts.Get(check); v.Status != policy.Up || v.Failures.InIncident() {
			list = append(list, v)
		}
	}
	return list
}

// passedAfter reports whether a check went down so long after some time that it must have passed probes in between. The
// state keeps no earlier verdicts. A failure rate or a signal can take any time to show.
func (x *Suspects) passedAfter(v policy.Verdict, m monitor.Monitor, clock int64) bool {
	m = m.AtLevel(x.state.Feature)
	limit := time.Duration(m.Interval+m.DetectionTime(1)) + verdictSlack
	return v.Status == policy.Down && !v.Failures.Impaired() && m.Signal == nil && time.Duration(v.Since-clock) > limit
}

// failedLater reports whether an endpoint fails, but passed all its monitors after some time.
func (x *Suspects) failedLater(pool *policy.Pool, e *policy.Endpoint, clock int64) (failed bool) {
	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		m, _ := x.state.Monitors.Get(name)
		for _, v := range x.failingVerdicts(pool, e, name) {
			if !x.passedAfter(v, m.Spec, clock) {
				return false
			}
			failed = true
		}
	}
	return failed
}

// addMonitor adds the revision that changed how a monitor probes, if an endpoint passed it before and has failed it
// ever since. A shorter timeout counts for any later timeouts, because it may show only under load.
func (q search) addMonitor(pool *policy.Pool, e *policy.Endpoint, name string) {
	o := q.state.Monitors.Ref(name)
	if o == nil || q.edits(o.Rev)["monitor/"+name] == nil {
		return
	}

	timeout := o.Spec.WithDefaults().Timeout
	waitsLonger := func(m monitor.Monitor) any { return m.WithDefaults().Timeout > timeout }

	mayHaveBroken := func(edit *objectEdit[monitor.Monitor], v policy.Verdict) bool {
		if edit == nil || !q.precedes(edit.number, v) {
			return false
		}

		down := q.find(edit.number).Down
		return !slices.Contains(down, policy.EndpointID(pool.Name, e.Name)) && !slices.Contains(down, "monitor/"+name)
	}

	for _, v := range q.failingVerdicts(pool, e, name) {
		if edit := lastEdit(q, "monitor", name, o, probingOf); mayHaveBroken(edit, v) {
			clock := q.find(edit.number).Clock
			if !q.passedAfter(v, edit.after, clock) || !q.passedAfter(v, o.Spec, clock) { // the interval may have changed since
				q.found[edit.number] = edit.suspect
			}
		}

		if timedOut(v) {
			if edit := lastEdit(q, "monitor", name, o, waitsLonger); mayHaveBroken(edit, v) {
				q.found[edit.number] = edit.suspect
			}
		}
	}
}

// precedes reports whether a revision came before the trouble, and before a check went down if it has.
func (q search) precedes(number uint64, v policy.Verdict) bool {
	return !q.isLater(number) && (v.Status != policy.Down || v.Since >= q.find(number).Clock)
}
