package assess

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Traffic is the latest rate of requests in one access log.
type Traffic struct {
	Endpoints []string  // all that have the log's address
	Rate      float64   // per second
	From      time.Time // no request that it counts is older
}

// Remaining returns the failed and drilled endpoints that still get requests after their TTL windows, sorted, and the
// total rate. windowClosed reports whether, and since when, all answers with some endpoints have expired.
func (a *Assessment) Remaining(windowClosed func(endpoints []string) (time.Time, bool)) (endpoints []string, rate float64) {
	for _, t := range a.logs.Traffic {
		members := a.members(t.Endpoints)
		at := slices.IndexFunc(members, a.failedOrDrilled)
		if at < 0 || a.served(t.Endpoints...) {
			continue
		}

		if since, closed := windowClosed(t.Endpoints); closed && !t.From.Before(since) {
			endpoints = append(endpoints, members[at].ID)
			rate += t.Rate
		}
	}

	slices.Sort(endpoints)
	return slices.Compact(endpoints), rate
}

// failedOrDrilled reports whether a member has failed, is forced down, or is drained by a drill. Other drains have their
// own verdicts.
func (a *Assessment) failedOrDrilled(m member) bool {
	if c := a.state.Controls.Ref(m.Drained); c != nil && c.Drill != "" {
		return true
	}

	condition := a.Endpoint(m.pool, m.index)
	return condition == Down || condition == Unreliable || a.failsRequests(m.pool, m.index) || (m.Forced != "" && m.Status == policy.Down)
}
