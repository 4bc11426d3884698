// Package schedule defines when drills start, and the time windows in which drills and changes are allowed. It never
// reads a clock. Start reading at [Window] and [Drill].
package schedule

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Window is a period in UTC. It either recurs on some weekdays between two times of day, possibly across midnight,
// or occurs once between two timestamps.
type Window struct {
	Days []string `json:"days,omitempty"` // "mon" to "sun": the days on which it begins; default every day
	From string   `json:"from"`           // "22:00", or RFC 3339
	To   string   `json:"to"`             // same format as From; exclusive
}

// Weekdays lists the day names that a Window accepts, indexed by time.Weekday.
var Weekdays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// MaxWindows is the maximum length of a list of windows.
const MaxWindows = 50

// Contains reports whether the time is within the window.
func (w Window) Contains(at time.Time) bool {
	at = at.UTC()
	if from, err := time.Parse(time.RFC3339, w.From); err == nil {
		to, err := time.Parse(time.RFC3339, w.To)
		return err == nil && !at.Before(from) && at.Before(to)
	}

	from, err1 := parseWindowTime(w.From)
	to, err2 := parseWindowTime(w.To)
	if err1 != nil || err2 != nil {
		return false
	}

	day := func(back int) bool {
		name := Weekdays[(int(at.Weekday())-back+7)%7]
		return len(w.Days) == 0 || slices.Contains(w.Days, name)
	}
	now := time.Duration(at.Hour())*time.Hour + time.Duration(at.Minute())*time.Minute + time.Duration(at.Second())*time.Second
	if from < to {
		return day(0) && from <= now && now < to
	}
	return (day(0) && now >= from) || (day(1) && now < to)
}

// String formats the window on one line.
func (w Window) String() string {
	if len(w.Days) == 0 {
		return w.From + " to " + w.To + " UTC"
	}
	return strings.Join(w.Days, ", ") + " " + w.From + " to " + w.To + " UTC"
}

// parseWindowTime parses a time of day such as "22:30" into the time since midnight. "24:00" is the end of the day.
func parseWindowTime(text string) (time.Duration, error) {
	if text == "24:00" {
		return 24 * time.Hour, nil
	}
	t, err := time.Parse("15:04", text)
	if err != nil || len(text) != 5 {
		return 0, message.Errorf("%q is not a time of day; use the form 22:00 (UTC)", text)
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute, nil
}

// ValidateWindows adds the problems of a list of windows to p.
func ValidateWindows(p *apierr.Problems, at string, list []Window) {
	if len(list) > MaxWindows {
		p.Add(at, "there are %d time windows in this list; the limit is %d", len(list), MaxWindows)
	}
	for i, w := range list {
		w.validate(p, fmt.Sprintf("%s/%d", at, i))
	}
}

func (w Window) validate(p *apierr.Problems, at string) {
	for i, d := range w.Days {
		if !slices.Contains(Weekdays, d) {
			p.Add(fmt.Sprintf("%s/days/%d", at, i), "%q is not a day; use one of %s", d, strings.Join(Weekdays, ", "))
		}
	}

	if from, err := time.Parse(time.RFC3339, w.From); err == nil {
		to, err := time.Parse(time.RFC3339, w.To)
		switch {
		case err != nil:
			p.Add(at+"/to", "%q must be a timestamp, like the window's start; use the form 2026-12-24T00:00:00Z", w.To)
		case !from.Before(to):
			p.Add(at+"/to", "the window's end (%s) must be after its start (%s)", w.To, w.From)
		case len(w.Days) > 0:
			p.Add(at+"/days", `the key "days" applies only to recurring windows with times of day, not to one-time windows with timestamps; remove "days"`)
		}
		return
	}

	from, err := parseWindowTime(w.From)
	if err != nil {
		p.Add(at+"/from", "%v, or a timestamp (2026-12-24T00:00:00Z)", err)
		return
	}

	to, err := parseWindowTime(w.To)
	if err != nil {
		p.Add(at+"/to", "%v", err)
	} else if from == to {
		p.Add(at+"/to", `the window starts and ends at the same time; for a whole day, use from: "00:00", to: "24:00"`)
	}
}
