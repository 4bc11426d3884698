package monitor

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// minConfirm is the shortest spacing of confirming probes.
const minConfirm = units.Duration(10 * time.Millisecond)

// validateConfirm checks Confirm. m must have its defaults.
func (m *Monitor) validateConfirm(at string, p *apierr.Problems) {
	if m.Signal == nil && m.Confirm != 0 && (m.Confirm < minConfirm || m.Confirm > m.Interval) {
		p.Add(at+"/confirm", "the key \"confirm\" must be between %v and the interval of %v, not %v; write off to wait a whole interval after each failure", minConfirm, m.Interval, m.Confirm)
	}
}

// FailureSpacing returns the time between the probes that follow a first failure. m must have its defaults.
func (m *Monitor) FailureSpacing() units.Duration {
	if m.Confirm > 0 {
		return m.Confirm
	}
	return m.Interval
}

// maxRoundTripCredit allows for the longest dialogues, of ten exchanges, with a server that is 300 ms away.
const maxRoundTripCredit = units.Duration(3 * time.Second)

// MaxRoundTripCredit returns the most by which a probe can outlast Timeout, because the round trips on a TCP connection
// do not count towards that. It is 0 for a monitor whose probes exchange nothing over TCP.
func (m *Monitor) MaxRoundTripCredit() units.Duration {
	if m.Exec != nil || m.Signal != nil || (m.TCP != nil && !m.TCP.ExpectsReply()) || m.Connection().Datagram {
		return 0
	}
	return maxRoundTripCredit
}

// DetectionTime returns the longest time from the moment a healthy endpoint goes silent until all of its vantages vote down.
// It excludes the time for reports to travel, and the round trips to a server that still accepts connections.
// m must have its defaults. The result is 0 for a signal.
//
// With Confirm, n working vantages take turns, so one of them probes within Interval/n. Pass 1 for a bound that holds however
// many of them are lost.
func (m *Monitor) DetectionTime(n int) units.Duration {
	if m.Signal != nil {
		return 0
	}
	if m.Confirm == 0 {
		return units.Duration(m.Fall)*m.Interval + m.Timeout
	}

	alone := m.Interval + m.Timeout
	if m.Fall > 1 {
		alone = m.Interval + max(m.Timeout, m.Confirm) + units.Duration(m.Fall-2)*m.Confirm + m.Timeout
	}

	reported := m.Interval/units.Duration(max(n, 1)) + m.Timeout + units.Duration(m.Fall-1)*m.Confirm + m.Timeout
	if n <= 1 {
		return alone
	}
	return min(alone, reported)
}

// Sharing holds the settings that checks of one probe key must have in common to share their probes.
type Sharing struct {
	Interval, Timeout, Confirm units.Duration
	Fall                       int // only with Confirm, whose probes depend on it
}

// Sharing returns the settings that decide whether checks can share probes. m must have its defaults.
func (m *Monitor) Sharing() Sharing {
	s := Sharing{Interval: m.Interval, Timeout: m.Timeout, Confirm: m.Confirm}
	if m.Confirm > 0 {
		s.Fall = m.Fall
	}
	return s
}
