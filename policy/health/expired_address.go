package health

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A vantage whose resolvers have failed probes the last known addresses of a hostname. Once their TTL is over, a failure
// there may only mean that the name has moved. It is therefore no vote, unless a vantage that knows the current addresses
// fails at the same one.

// voteOnFailure returns the status that failed probes lead to, and how many it takes.
func voteOnFailure(m *monitor.Monitor) (vote policy.Status, need int) {
	if m.Invert {
		return policy.Up, m.Rise
	}
	return policy.Down, m.Fall
}

// afterExpired returns the track after a failure at an expired address. It continues a run of failures there.
func (t Track) afterExpired(l policy.ProbeLookup, m *monitor.Monitor) Track {
	next := Track{cause: monitor.CauseNotSent, lookup: l, against: 1}
	enough := max(m.Fall, m.Rise)

	switch vote, _ := voteOnFailure(m); {
	case !t.lookup.FailedWith(l):
	case t.status == vote:
		next.against = enough
	default:
		next.against = min(t.against+1, enough)
	}
	return next
}

// Corroborate returns o, an opinion of the check at a position, as it counts. That is a vote if o failed at an expired
// address, and one of the reports has a vote from the same address. Otherwise it is o. It never has a database role.
func Corroborate(o policy.Opinion, checks []policy.Check, at int, reports []VantageReport) policy.Opinion {
	if !o.Lookup.Expired {
		return o
	}

	vote, _ := voteOnFailure(&checks[at].Monitor)
	for _, r := range reports {
		if r.Abstaining || r.Age > DefaultFreshFor || at >= len(r.Opinions) {
			continue
		}

		other := &r.Opinions[at]
		if other.Status != vote || other.Lookup.Expired || !other.Lookup.FailedWith(o.Lookup) {
			continue
		}

		o.Status, o.Cause = vote, monitor.CauseNone
		if vote == policy.Down {
			o.Cause, o.Detail = o.Lookup.Cause, o.Lookup.Detail
		}
		return o
	}
	return o
}
