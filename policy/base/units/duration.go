// Package units defines the quantities of the configuration and their text forms: [Duration], [Seconds], [Percent] and
// [Amount]. It reads no clock, and knows nothing of the settings that use them.
package units

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Duration is a time.Duration that a document writes as "500ms", "30s", "2h", "90d" or as a whole number of seconds.
type Duration time.Duration

// String formats the duration in Go's notation, such as "1.5s".
func (d Duration) String() string { return time.Duration(d).String() }

// Brief is like String, but rounds to about three significant digits.
func (d Duration) Brief() string {
	v := time.Duration(d)
	for unit := time.Nanosecond; unit <= time.Hour; unit *= 10 {
		if v.Abs() < 1000*unit {
			return v.Round(unit).String()
		}
	}
	return v.Round(time.Minute).String()
}

// InDays is like String, but gives two days or more in whole days and hours, such as "85d3h".
func (d Duration) InDays() string {
	hours := int(time.Duration(d).Hours())
	switch {
	case hours < 48:
		return d.String()
	case hours%24 == 0:
		return fmt.Sprintf("%dd", hours/24)
	}
	return fmt.Sprintf("%dd%dh", hours/24, hours%24)
}

// MarshalText returns the same text as String.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText parses a number of seconds, or a number with a unit.
func (d *Duration) UnmarshalText(text []byte) error {
	s := string(text)
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		if n < -1<<33 || n > 1<<33 {
			return fmt.Errorf("a duration of %d seconds is out of range", n)
		}
		*d = Duration(time.Duration(n) * time.Second)
		return nil
	}

	v, err := time.ParseDuration(daysAsHours(s))
	if err != nil {
		return fmt.Errorf("%q is not a duration; write seconds (30) or a number with a unit (500ms, 30s, 2h)", s)
	}

	*d = Duration(v)
	return nil
}

// daysAsHours turns "90d" into "2160h" and "1d12h" into "24h12h", and leaves other text alone.
func daysAsHours(text string) string {
	number, rest, ok := strings.Cut(text, "d")
	if days, err := strconv.ParseUint(number, 10, 16); ok && err == nil {
		return fmt.Sprintf("%dh%s", days*24, rest)
	}
	return text
}

// UnmarshalJSON parses a JSON string, or a JSON number of seconds.
func (d *Duration) UnmarshalJSON(b []byte) error {
	return jsonform.TextOrNumber(b, d.UnmarshalText)
}

// Seconds is a TTL in whole seconds. A document writes it as 30 or "30s".
type Seconds uint32

// UnmarshalText parses a duration that is a valid TTL.
func (s *Seconds) UnmarshalText(text []byte) error {
	var d Duration
	if err := d.UnmarshalText(text); err != nil {
		return err
	}

	v := time.Duration(d)
	if v < 0 || v%time.Second != 0 || v/time.Second > dnszone.MaxTTL {
		return message.Errorf("%q is not a valid TTL; use whole seconds from 0 to %d", text, dnszone.MaxTTL)
	}

	*s = Seconds(v / time.Second)
	return nil
}

// UnmarshalJSON parses a JSON string or number.
func (s *Seconds) UnmarshalJSON(b []byte) error {
	return jsonform.TextOrNumber(b, s.UnmarshalText)
}
