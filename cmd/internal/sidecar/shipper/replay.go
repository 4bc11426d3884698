package shipper

import (
	"regexp"
	"strconv"
	"time"
)

const (
	// replaySlack is how far a live log's times may advance beyond the clock in a period, through rounding and buffering.
	replaySlack = 3 * time.Second

	// livePeriods is how many periods with lines must keep to the clock before a log counts as live. The first may have
	// only the first few lines of a replay.
	livePeriods = 2
)

// lineTime matches a time in the common log format, in ISO 8601, or in Unix seconds as Caddy writes it.
var lineTime = regexp.MustCompile(`(\d\d/\w{3}/\d{4}:\d\d:\d\d:\d\d)|(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)|"ts":(\d{10})`)

// A replay notices the old lines at the start of a log, because their times advance faster than the clock. That needs
// neither the log's time zone nor a correct clock on its server.
type replay struct {
	hasLines         bool      // in the current period
	previous, newest time.Time // the latest time in the log, before and in the current period
	closedAt         time.Time // the end of the last period with lines
	live             int       // consecutive periods with lines that kept to the clock
}

// add notes a line of the current period.
func (r *replay) add(line string) {
	r.hasLines = true
	at := timeOf(line)
	if r.previous.IsZero() {
		r.previous = at
	}
	if at.After(r.newest) {
		r.newest = at
	}
}

// racing ends a period, and reports whether its lines were old.
func (r *replay) racing(now time.Time) bool {
	if !r.hasLines {
		return false
	}

	allowed := replaySlack
	if !r.closedAt.IsZero() {
		allowed += now.Sub(r.closedAt)
	}

	old := r.newest.Sub(r.previous) > allowed
	r.hasLines = false
	r.previous, r.closedAt = r.newest, now
	r.live++
	if old {
		r.live = 0
	}
	return old
}

// over reports whether the log has caught up.
func (r *replay) over() bool { return r.live >= livePeriods }

// timeOf returns the first time in a line, as if it were in UTC, or the zero time.
func timeOf(line string) (at time.Time) {
	switch m := lineTime.FindStringSubmatch(line); {
	case m == nil:
	case m[1] != "":
		at, _ = time.Parse("02/Jan/2006:15:04:05", m[1])
	case m[2] != "":
		at, _ = time.Parse("2006-01-02T15:04:05", m[2])
	default:
		seconds, _ := strconv.ParseInt(m[3], 10, 64)
		at = time.Unix(seconds, 0)
	}
	return at
}
