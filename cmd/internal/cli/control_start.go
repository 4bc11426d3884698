package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// maxDaysAhead is how far ahead the API lets a control be planned.
const maxDaysAhead = 90

// startsIn returns the delay that --in or --at asks for, or "" for none.
func (f *controlFlags) startsIn(now time.Time) (string, error) {
	var delay units.Duration
	switch {
	case f.delay != "" && f.at != "":
		return "", errors.New("use --in or --at, not both")
	case f.delay != "":
		if delay.UnmarshalText([]byte(f.delay)) != nil || delay <= 0 {
			return "", fmt.Errorf("--in %q is not a positive duration, such as 30m or 2h", f.delay)
		}
	case f.at != "":
		at, ok := cmdutil.ParseTime(f.at)
		if !ok {
			return "", fmt.Errorf("--at %q is not a date and time with a zone, such as 2027-01-09T02:00Z or 2027-01-09T03:00+01:00", f.at)
		}
		if delay = units.Duration(at.Sub(now).Round(time.Millisecond)); delay <= 0 {
			return "", fmt.Errorf("--at %q is in the past; it is now %s", f.at, cmdutil.FormatTime(now))
		}
	default:
		return "", nil
	}

	if time.Duration(delay) > maxDaysAhead*24*time.Hour {
		return "", fmt.Errorf("--in and --at can schedule a %s at most %d days ahead", f.body.Action, maxDaysAhead)
	}
	return delay.String(), nil
}
