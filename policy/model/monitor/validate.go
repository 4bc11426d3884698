package monitor

import (
	"regexp"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// Validate adds the monitor's problems to p, under the JSON pointer at.
func (m *Monitor) Validate(at string, p *apierr.Problems) {
	m.validateKind(at, p)
	validate.Between(p, at+"/holdDown", "a hold-down", m.HoldDown, 0, units.Duration(24*time.Hour))
	validate.Between(p, at+"/ramp", "a ramp", m.Ramp, 0, units.Duration(24*time.Hour))
	if m.Resume != "" && m.Resume != ResumeManual && m.Resume != "auto" {
		p.Add(at+"/resume", "unknown resume value %q; use auto or manual", m.Resume)
	}

	if m.Signal != nil {
		m.validateSignal(at, p)
	} else {
		m.validateProbes(at, p)
	}
}

// validateProbes checks the monitor's timing, thresholds, vantages and target.
func (m *Monitor) validateProbes(at string, p *apierr.Problems) {
	d := m.WithFixedDefaults()
	validate.Between(p, at+"/interval", "an interval", d.Interval, units.Duration(200*time.Millisecond), units.Duration(time.Hour))
	validate.Between(p, at+"/timeout", "a timeout", d.Timeout, units.Duration(10*time.Millisecond), units.Duration(time.Minute))
	if d.Timeout > d.Interval {
		p.Add(at+"/timeout", "the timeout of %v is longer than the interval of %v", d.Timeout, d.Interval)
	}
	if d.Fall < 1 || d.Fall > 100 {
		p.Add(at+"/fall", "the key \"fall\" must be between 1 and 100, not %d", m.Fall)
	}
	if d.Rise < 1 || d.Rise > 100 {
		p.Add(at+"/rise", "the key \"rise\" must be between 1 and 100, not %d", m.Rise)
	}

	d.Quorum.validate(at+"/quorum", p)
	d.Vantages.validate(at+"/vantages", p)
	if m.Target != nil && m.Target.Port != 0 {
		validate.Port(p, at+"/target/port", m.Target.Port)
	}
}

// Limits on the text in monitors, in bytes.
const (
	maxPattern = 512
	maxText    = 4096
	maxName    = 255
)

// validateKind checks that exactly one kind is set, and validates its settings.
func (m *Monitor) validateKind(at string, p *apierr.Problems) {
	set := m.kinds()
	for _, k := range set {
		k.spec.validate(at+"/"+k.key, k.key, p)
	}

	if len(set) != 1 {
		p.Add(at, "a monitor needs exactly one of http, https, tcp, tls, icmp, dns, grpc, udp, postgres, mysql, redis, cassandra, mongodb, exec or signal; found %d", len(set))
	}

	m.validateTLS(at, p)
	d := m.WithFixedDefaults()
	d.validateConfirm(at, p)
	d.validateFailureRate(at, p)

	for _, k := range set {
		if c, ok := k.spec.(*HTTPCheck); ok && c.MaxLatency > d.Timeout {
			p.Add(at+"/"+k.key+"/maxLatency", "maxLatency (%v) cannot be longer than the probe's timeout (%v)", c.MaxLatency, d.Timeout)
		}
	}

	if m.Exclusive && m.acceptsAnyRole() {
		p.Add(at+"/exclusive", `the key "exclusive" allows only one endpoint to be up, but this monitor counts both the primary database and its replicas as up; remove "exclusive"; to send writes to the primary, set role: primary in the service's steering`)
	}

	for pointer, ref := range m.Secrets() {
		if err := apierr.CheckLabel(ref.Secret); err != nil {
			p.Add(at+pointer, "%v", err)
		}
	}
}

// validateOptionalPort checks a port for which 0 selects the default.
func validateOptionalPort(p *apierr.Problems, at string, n int) {
	if n != 0 {
		validate.Port(p, at+"/port", n)
	}
}

// validateServerName checks a TLS server name or a host name.
func validateServerName(p *apierr.Problems, at, s string) {
	validate.Line(p, at, "the server name", s, maxName)
	if strings.ContainsAny(s, " /") {
		p.Add(at, "server name %q has a space or a slash in it", s)
	}
}

// validatePattern checks a regular expression.
func validatePattern(p *apierr.Problems, at, s string) {
	if len(s) > maxPattern {
		p.Add(at, "the regular expression has %d bytes; the limit is %d", len(s), maxPattern)
	} else if _, err := regexp.Compile(s); err != nil {
		p.AddSyntax(at, "%v", err)
	}
}
