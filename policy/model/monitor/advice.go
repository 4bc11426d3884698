package monitor

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A Setting is a key of a monitor with a value, as a document spells them.
type Setting struct{ Key, Value string }

// Advice says what a monitor would gain with the recommended settings.
type Advice struct {
	Settings []Setting // empty if it would gain nothing

	name      string
	now, then units.Duration // the detection times
	partial   bool           // it gains maxFailureRate
}

// staysOnHalfBroken is what a monitor does without maxFailureRate.
const staysOnHalfBroken = "clients stay on servers that fail only a part of their requests"

// Advice returns the advice for a new monitor. It is not for a signal monitor, which sends no probes.
func (m *Monitor) Advice() Advice {
	a := Advice{name: m.Name, now: m.longestDetection()}
	best := Recommended().WithDefaults()
	lower := func(key string, field *units.Duration, now, to units.Duration) {
		if now > to {
			*field = to
			a.Settings = append(a.Settings, Setting{key, to.Brief()})
		}
	}

	faster := *m
	lower("interval", &faster.Interval, m.WithDefaults().Interval, best.Interval)
	lower("timeout", &faster.Timeout, m.Timeout, best.Timeout)
	if now := faster.WithDefaults(); !m.ConfirmOff && (now.Fall > 1 || now.Confirm > now.Interval) {
		lower("confirm", &faster.Confirm, now.FailureSpacing(), best.Confirm)
	}
	if m.Fall > best.Fall {
		faster.Fall = best.Fall
		a.Settings = append(a.Settings, Setting{"fall", fmt.Sprint(best.Fall)})
	}

	if a.then = faster.longestDetection(); a.then >= a.now {
		a.Settings = nil
	}
	if a.partial = m.lacksFailureRate(); a.partial {
		a.Settings = append(a.Settings, Setting{"maxFailureRate", best.MaxFailureRate.String()})
	}
	return a
}

// String returns the advice in a document's spelling.
func (a Advice) String() string { return a.Text(settingsText(a.Settings)) }

// Text returns the advice, with line in the place of its settings.
func (a Advice) Text(line string) string {
	text := fmt.Sprintf("monitor %s takes up to %s to fail over new connections, plus the TTL", a.name, a.now.Brief())
	switch faster := a.then < a.now; {
	case faster && a.partial:
		return fmt.Sprintf("%s, and %s; %s would make that %s, and move those clients", text, staysOnHalfBroken, line, a.then.Brief())
	case faster:
		return fmt.Sprintf("%s; %s would make that %s", text, line, a.then.Brief())
	case a.partial:
		return fmt.Sprintf("%s, and %s; %s would move them", text, staysOnHalfBroken, line)
	}
	return text
}

// Reminder returns one sentence about the monitors that would gain from confirm or maxFailureRate, and have neither a
// value nor "off" there. It returns "" if there are none.
func Reminder(monitors []*Monitor) string {
	var names []string
	var late, partial int
	for _, m := range monitors {
		confirm, rate := m.lacksConfirm(), m.lacksFailureRate()
		if confirm {
			late++
		}
		if rate {
			partial++
		}
		if confirm || rate {
			names = append(names, m.Name)
		}
	}

	best := Recommended()
	var settings []Setting
	var effects []string
	if late > 0 {
		settings = append(settings, Setting{"confirm", best.Confirm.Brief()})
		effects = append(effects, "failovers take longer")
	}
	if partial > 0 {
		settings = append(settings, Setting{"maxFailureRate", best.MaxFailureRate.String()})
		effects = append(effects, staysOnHalfBroken)
	}
	if settings == nil {
		return ""
	}

	line := settingsText(settings)
	if late+partial < len(settings)*len(names) {
		line = "one or both of " + line
	}
	return fmt.Sprintf("%s %s, so %s", lackingText(names), line, strings.Join(effects, ", and "))
}

// lackingText returns the subject and verb of a reminder.
func lackingText(names []string) string {
	if len(names) == 1 {
		return "monitor " + names[0] + " lacks"
	}

	const most = 3
	return "monitors " + message.Series(names, most) + " lack"
}

// lacksConfirm reports whether confirm is left out, and would speed the monitor up.
func (m *Monitor) lacksConfirm() bool {
	if m.Confirm != 0 || m.ConfirmOff {
		return false
	}

	with := m.WithDefaults()
	with.Confirm = Recommended().Confirm
	return with.Confirm < with.Interval && with.DetectionTime(1) < m.longestDetection()
}

// lacksFailureRate reports whether maxFailureRate is left out where it is recommended. It is not where a failed probe is
// normal, or where the answers follow a database's roles.
func (m *Monitor) lacksFailureRate() bool {
	return m.MaxFailureRate == nil && !m.MaxFailureRateOff && m.Signal == nil && !m.Invert && !m.SelectsWriter() && !m.ObservesRoles()
}

// longestDetection returns the detection time with one vantage. m need not have its defaults.
func (m *Monitor) longestDetection() units.Duration {
	d := m.WithDefaults()
	return d.DetectionTime(1)
}

// settingsText formats settings as a YAML mapping.
func settingsText(settings []Setting) string {
	var pairs []string
	for _, s := range settings {
		pairs = append(pairs, s.Key+": "+s.Value)
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}
