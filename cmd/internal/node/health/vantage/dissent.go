package vantage

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const (
	// dissentAfter is how long a vantage must disagree with the others before that is noted.
	dissentAfter = 30 * time.Second

	maxDissentChecks = 3 // named in one note
)

// dissentTracker follows the vantages that keep disagreeing with the others. The zero value is ready to use.
type dissentTracker struct {
	mu    sync.Mutex
	since map[dissentKey]time.Time
	notes []string
}

type dissentKey struct {
	vantage string
	check   uint64 // its key
	status  policy.Status
}

// A dissentGroup holds what the checks in one note have in common.
type dissentGroup struct {
	vantage string
	status  policy.Status
	cause   string
	spare   bool
}

// UpdateDissent compares the vantages' votes. The node calls it every second.
func (v *Vantage) UpdateDissent() {
	s := v.State()
	list := v.servedChecks(s)
	v.dissent.update(list.Checks, health.Dissents(s, list.Checks, v.Reports.Opinions(s, list), list.Rule(true)), time.Now())
}

// DissentNotes describes the vantages that keep disagreeing with the others. The caller must not modify the result.
func (v *Vantage) DissentNotes() []string {
	v.dissent.mu.Lock()
	defer v.dissent.mu.Unlock()

	return v.dissent.notes
}

// update records the current dissents, and forgets those that have ended.
func (t *dissentTracker) update(checks []policy.Check, dissents []health.Dissent, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()

	current := make(map[dissentKey]time.Time, len(dissents))
	groups := map[dissentGroup][]*policy.Check{}
	for _, d := range dissents {
		check := &checks[d.Check]
		key := dissentKey{d.Vantage, check.Key, d.Opinion.Status}
		since, known := t.since[key]
		if !known {
			since = now
		}
		current[key] = since

		// Under a slow monitor, the vantages learn of an ordinary change up to an interval apart.
		if now.Sub(since) >= max(dissentAfter, time.Duration(check.Monitor.Interval)) {
			g := dissentGroup{d.Vantage, d.Opinion.Status, likelyCause(d.Opinion, &check.Monitor), d.Spare}
			groups[g] = append(groups[g], check)
		}
	}

	t.since = current
	t.notes = nil
	for g, list := range groups {
		t.notes = append(t.notes, g.describe(list))
	}
	slices.Sort(t.notes)
}

// likelyCause says why a vantage may hold an opinion that the others do not share.
func likelyCause(o policy.Opinion, m *monitor.Monitor) string {
	limitsLatency := (m.HTTP != nil && m.HTTP.MaxLatency > 0) || (m.HTTPS != nil && m.HTTPS.MaxLatency > 0)

	switch {
	case o.Status == policy.Up:
		return "a firewall or the distance may make the others' probes fail"
	case o.Cause == monitor.CauseTimeout && o.Detail == health.TimeoutConnected:
		return "its probes connect and then time out, so the monitor's timeout may be too short for its link"
	case o.Cause == monitor.CauseTimeout:
		return "its probes get no reply, so a firewall may drop them, or the monitor's timeout may be too short for the distance"
	case o.Cause == monitor.CauseContent && limitsLatency:
		return "it may be too far away for the monitor's maxLatency"
	case o.Cause == monitor.CauseDNS, o.Cause == monitor.CauseCertificate:
		return "its probes fail (" + health.CauseText(o.Cause, o.Detail) + "), so check its resolvers, CA certificates and clock"
	}
	return "its probes fail (" + health.CauseText(o.Cause, o.Detail) + "), so a firewall or the server may reject its address"
}

// describe returns the note about a group's checks.
func (g dissentGroup) describe(checks []*policy.Check) string {
	var ids []string
	for _, c := range checks[:min(len(checks), maxDissentChecks)] {
		ids = append(ids, c.ID)
	}

	names := message.ListOf(ids, len(checks))

	effect := "those checks have no vote to spare"
	if g.spare {
		effect = "there is one vote less to spare"
	} else if len(checks) == 1 {
		effect = "that check has no vote to spare"
	}

	return fmt.Sprintf("%s keeps finding %s %s while others disagree, so %s: %s (see meridian get health %s)",
		g.vantage, names, g.status, effect, g.cause, policy.EndpointPath(checks[0].Endpoint))
}
