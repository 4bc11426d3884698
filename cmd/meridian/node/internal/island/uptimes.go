package island

import (
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
)

// uptimes remembers for each check since when some vantage has had it up without a break. That tells an endpoint that
// failed from one that an island only could not reach.
type uptimes struct {
	list    *vantage.CheckList
	since   []int64 // by position in list; 0 if no vantage has it up
	updated time.Time

	storedClock int64 // of the state on disk when the process started
}

// update reads the reports, once a second.
func (u *uptimes) update(in *inputs) {
	gap := in.now.Sub(u.updated)
	if gap < time.Second && u.list == in.list {
		return
	}

	if u.list != in.list {
		since := make([]int64, len(in.list.Checks))
		for old, t := range u.since {
			if at, ok := in.list.PositionOfKey(u.list.Checks[old].Key); ok {
				since[at] = t
			}
		}
		u.list, u.since = in.list, since
	}

	paused := gap > 2*freshFor
	u.updated = in.now
	for at := range u.since {
		switch {
		case !in.votesOn(at).up:
			u.since[at] = 0
		case u.since[at] == 0 || paused:
			u.since[at] = in.clock
		}
	}
}

// sawUp reports whether a vantage saw the check at a position up between two times, and one still does.
func (u *uptimes) sawUp(at int, from, to int64) bool {
	since := u.since[at]
	if since == 0 {
		return false
	}

	// A restart loses the reports. But a cluster that went on committing would have recorded a real failure.
	return since <= max(from, to-int64(probeCycle(&u.list.Checks[at]))) || u.storedClock > from
}
