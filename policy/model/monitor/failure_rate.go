package monitor

import (
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// DefaultFailureLimit is the default of maxFailureRate. Where that is off, a target above it still counts as
// unreliable, but keeps its clients.
const DefaultFailureLimit units.Percent = 20

// FailureLimit returns the share of failed probes above which the monitor finds a target unreliable.
func (m *Monitor) FailureLimit() units.Percent {
	if m.MaxFailureRate == nil {
		return DefaultFailureLimit
	}
	return *m.MaxFailureRate
}

// AvoidsUnreliable reports whether clients leave the targets that the monitor finds unreliable. They never do under a
// monitor that selects the one server that takes writes. m must have its defaults.
func (m *Monitor) AvoidsUnreliable() bool {
	return m.MaxFailureRate != nil && !m.SelectsWriter()
}

// SelectsWriter reports whether the monitor keeps only the one server up that takes writes.
func (m *Monitor) SelectsWriter() bool { return m.Exclusive || m.RequiresPrimary() }

func (m *Monitor) validateFailureRate(at string, p *apierr.Problems) {
	switch rate := m.MaxFailureRate; {
	case m.Signal != nil && (rate != nil || m.MaxFailureRateOff):
		p.Add(at+"/maxFailureRate", `a signal monitor sends no probes, so it has no failure rate; remove the key "maxFailureRate"`)
	case rate == nil:
	case *rate < 1 || *rate > 90:
		p.Add(at+"/maxFailureRate", `the key "maxFailureRate" must be between 1%% and 90%%, not %v; write off to keep clients where they are`, *rate)
	}
}
