package schedule

import (
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/statehash"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Drill starts runs of a drill plan automatically.
type Drill struct {
	Cron   string         `json:"cron"`             // five fields, in UTC
	Jitter units.Duration `json:"jitter,omitempty"` // maximum delay added to each start
}

// Next returns the first scheduled time after the given one, without jitter. The result is false if there is none
// within five years.
func (d Drill) Next(after time.Time) (time.Time, bool) {
	s, err := d.Parse()
	if err != nil {
		return time.Time{}, false
	}
	next := s.Next(after.UTC())
	return next, !next.IsZero()
}

// Parse parses the five-field cron expression. It rejects time zones and descriptors such as @daily.
func (d Drill) Parse() (cron.Schedule, error) {
	if strings.ContainsAny(d.Cron, "=@") || len(strings.Fields(d.Cron)) != 5 || len(d.Cron) > 200 {
		return nil, message.Errorf(`%q needs five fields: minute, hour, day of month, month and day of week in UTC, as in "0 9 * * 2"`, d.Cron)
	}
	s, err := cron.ParseStandard(d.Cron)
	if err != nil {
		return nil, message.Errorf(`cannot parse %q: %v; use minute, hour, day of month, month and day of week in UTC, as in "0 9 * * 2"`, d.Cron, err)
	}
	return s, nil
}

// AddJitter adds the jitter to a scheduled time. The jitter is a hash of the plan's name and that time, so every leader
// computes the same result.
func (d Drill) AddJitter(plan string, instant time.Time) time.Time {
	if d.Jitter <= 0 {
		return instant
	}
	return instant.Add(time.Duration(statehash.Bytes(plan, []byte(instant.UTC().Format(time.RFC3339))) % uint64(d.Jitter)))
}
