package island

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
)

// uptimes remembers for each check since when some vantage has had it up without a break. That tells an endpoint that
// failed from one that an island only could not reach.
type uptimes struct {
	list    *vantage.CheckList
	checks  []uptime // by position in list
	updated time.Time

	storedClock int64 // of the state on disk when the process started
}

// An uptime is the unbroken time for which one check has been up.
type uptime struct {
	since  int64  // 0 once it has failed
	last   int64  // when a vantage last had it up
	seenBy string // a vantage whose probes passed then, or ""
}

// update reads the reports, once a second.
func (u *uptimes) update(in *inputs) {
	gap := in.now.Sub(u.updated)
	if gap < time.Second && u.list == in.list {
		return
	}

	if u.list != in.list {
		checks := make([]uptime, len(in.list.Checks))
		for old, t := range u.checks {
			if at, ok := in.list.PositionOfKey(u.list.Checks[old].Key); ok {
				checks[at] = t
			}
		}
		u.list, u.checks = in.list, checks
	}

	paused := gap > 2*freshFor
	u.updated = in.now
	for at := range u.checks {
		t, votes := &u.checks[at], in.votesOn(at)
		if paused || (!votes.up && !t.awaitsVantages(in, at, votes.best())) {
			*t = uptime{}
		}
		if votes.up {
			*t = uptime{since: cmp.Or(t.since, in.clock), last: in.clock, seenBy: votes.seenBy}
		}
	}
}

// awaitsVantages reports whether the vantage that saw the check up has merely stopped probing, and the others may yet
// agree with it. A stand-in stops as soon as the check's own vantages are back, while their opinions still stem from the
// broken link.
func (t *uptime) awaitsVantages(in *inputs, at int, best policy.Opinion) bool {
	if t.seenBy == "" || !in.hasNoSample(t.seenBy, at) {
		return false
	}

	recovering := best.Status == policy.Down && best.Against > 0
	return recovering || time.Duration(in.clock-t.last) <= probeCycle(&in.list.Checks[at])
}

// sawUp reports whether a vantage saw the check at a position up between two times, and it has not failed since.
func (u *uptimes) sawUp(at int, from, to int64) bool {
	since, last := u.checks[at].since, u.checks[at].last
	if since == 0 || last < from-int64(2*time.Second) { // update runs about once a second
		return false
	}

	// A restart loses the reports. But a cluster that went on committing would have recorded a real failure.
	return since <= max(from, to-int64(probeCycle(&u.list.Checks[at]))) || u.storedClock > from
}
