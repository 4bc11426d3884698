package incidents

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// stateText says that services were in a state, as in "www.example.com was down".
func stateText(services []string, state assess.State) string {
	was := " was "
	if len(services) > 1 {
		was = " were "
	}

	switch state {
	case assess.StateDown:
		return join(services) + was + "down"
	case assess.StateDegraded:
		return join(services) + " had errors"
	case assess.StateFallback:
		return join(services) + was + "served elsewhere"
	}
	return join(services) + " stayed up"
}

// poolOf returns the pool of an endpoint as a target, such as "pool/web" for "endpoint/web/a". It returns other targets
// unchanged.
func poolOf(target string) string {
	if !policy.IsEndpointID(target) {
		return target
	}
	return "pool/" + policy.PoolOf(target)
}

// poolName is like poolOf, but returns the bare name.
func poolName(target string) string { return strings.TrimPrefix(poolOf(target), "pool/") }

// timeText formats a time, with its date if the incident began on another day.
func (in *incident) timeText(clock int64) string {
	at := clockTime(clock)
	if at.Truncate(day).Equal(clockTime(in.From).Truncate(day)) {
		return at.Format(time.TimeOnly + " UTC")
	}
	return at.Format(time.DateTime + " UTC")
}

// join formats names as "a", "a and b" or "a, b, c and 4 more".
func join(names []string) string {
	if len(names) == maxNamed+1 { // a name tells more than "and 1 more"
		return message.Series(names, len(names))
	}
	return message.Series(names, maxNamed)
}

// joinKind is like join, but begins with what the names are, as in "pools a and b". It returns "" for no names.
func joinKind(kind string, names []string) string {
	switch len(names) {
	case 0:
		return ""
	case 1:
		return kind + " " + names[0]
	}
	return kind + "s " + join(names)
}

// joinCountries is like join, but replaces the codes of countries with their names.
func joinCountries(codes []string) string {
	names := slices.Clone(codes)
	for i, code := range codes[:min(len(codes), maxNamed+1)] {
		if region, err := language.ParseRegion(code); err == nil {
			names[i] = cmp.Or(display.English.Regions().Name(region), code)
		}
	}
	return join(names)
}

// capitalize makes the first letter of a text a capital. The letter must be ASCII.
func capitalize(text string) string {
	n := min(len(text), 1)
	return strings.ToUpper(text[:n]) + text[n:]
}

// seconds formats a duration in nanoseconds, rounded to seconds.
func seconds(d int64) string { return time.Duration(d).Round(time.Second).String() }

// lengthText is like seconds, but for people: it counts a long time in days.
func lengthText(d int64) string { return units.Duration(time.Duration(d).Round(time.Second)).InDays() }

// sentence ends a text with a full stop.
func sentence(text string) string { return strings.TrimSuffix(text, ".") + "." }

// verbOf says what happened to the targets of some failures, such as "went down". It says "failed" if they failed in
// different ways.
func verbOf(causes []*failure) string {
	if slices.ContainsFunc(causes, func(f *failure) bool { return f.Code != causes[0].Code }) {
		return "failed"
	}
	return cmp.Or(causes[0].Code.Kind().Past, "failed")
}

// whenText returns "at" and a time, or "between" and two times if first and last are a second or more apart.
func (in *incident) whenText(first, last int64) string {
	if last-first >= second {
		return "between " + in.timeText(first) + " and " + in.timeText(last)
	}
	return "at " + in.timeText(first)
}
