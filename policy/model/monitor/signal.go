package monitor

import (
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// The values of SignalCheck.WhenStale: the verdict when a signal is stale or was never set.
const (
	StaleKeep    = "keep"    // keep the current verdict
	StaleUp      = "up"      // treat the check as up
	StaleDown    = "down"    // treat the check as down
	StaleUnknown = "unknown" // treat the check as unknown
)

// SignalCheck takes its result from a signal that an external program sets (PUT /signals/NAME). It sends no probes.
type SignalCheck struct {
	Name      string `json:"name"`
	WhenStale string `json:"whenStale,omitempty"` // StaleKeep (default), StaleUp, StaleDown or StaleUnknown
}

func (c *SignalCheck) withDefaults() *SignalCheck {
	if c == nil || c.WhenStale != "" {
		return c
	}
	d := *c
	d.WhenStale = StaleKeep
	return &d
}

// summary describes the probe on one line, without the name of its kind.
func (c *SignalCheck) summary() string { return c.Name }

func (c *SignalCheck) validate(at, _ string, p *apierr.Problems) {
	if err := apierr.CheckLabel(c.Name); err != nil {
		p.Add(at+"/name", "%v", err)
	}
	if c.WhenStale != "" {
		validate.OneOf(p, at+"/whenStale", "whenStale", c.WhenStale, StaleKeep, StaleUp, StaleDown, StaleUnknown)
	}
}

// validateSignal rejects probe settings on a signal monitor.
func (m *Monitor) validateSignal(at string, p *apierr.Problems) {
	for _, k := range []struct {
		key string
		is  bool
	}{
		{"interval", m.Interval != 0}, {"timeout", m.Timeout != 0}, {"fall", m.Fall != 0}, {"rise", m.Rise != 0}, {"confirm", m.Confirm != 0 || m.ConfirmOff},
		{"quorum", !m.Quorum.IsZero()}, {"vantages", !m.Vantages.IsZero()}, {"target", m.Target != nil},
	} {
		if k.is {
			p.Add(at+"/"+k.key, "%s cannot be used with signal: it is a probe setting, and a signal monitor sends no probes (an outside system reports the status to Meridian); remove this key", k.key)
		}
	}

	if m.Exclusive {
		p.Add(at+"/exclusive", `the key "exclusive" cannot be used with signal: a signal monitor gives all endpoints in a pool the same status, but "exclusive" allows only one to be up; remove "exclusive"`)
	}
}
