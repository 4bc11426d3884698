package shipper

import (
	"strings"
	"time"
)

// A marked request has MarkWord in its query and in its User-Agent, each time followed by one character and its ID, which
// has MarkLength bytes. Few logs lack both. It has no word of a health check, because logs often leave those out.
const (
	MarkWord   = "logmark"
	MarkLength = 12
)

// zoneStep is what the offsets of all time zones are multiples of.
const zoneStep = 15 * time.Minute

// A Line is a line of a log that is, or may be, the record of a request.
type Line struct {
	Log, Text string
	Mark      string // the ID of a marked request
	Probe     bool   // it counts as a probe
}

// findMark returns the ID of the marked request in a line, or "".
func findMark(line string) string {
	for _, rest, found := strings.Cut(line, MarkWord); found; _, rest, found = strings.Cut(rest, MarkWord) {
		if len(rest) <= MarkLength || (rest[0] != '=' && rest[0] != '/') {
			continue
		}

		if id := rest[1 : 1+MarkLength]; strings.Trim(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == "" {
			return id
		}
	}
	return ""
}

// Age returns how long before now the line was written, whatever its time zone is. So it can tell only up to 14 minutes.
func (l Line) Age(now time.Time) (age time.Duration, ok bool) {
	at := timeOf(l.Text)
	age = (now.Sub(at)%zoneStep + zoneStep) % zoneStep
	if age > zoneStep-time.Minute { // its clock is ahead
		age = 0
	}
	return age, !at.IsZero()
}
