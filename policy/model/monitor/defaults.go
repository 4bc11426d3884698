package monitor

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// The defaults of a monitor's timing and thresholds.
const (
	defaultInterval   = units.Duration(10 * time.Second)
	maxDefaultTimeout = units.Duration(5 * time.Second)
	defaultConfirm    = units.Duration(time.Second)
	defaultFall       = 3
	defaultRise       = 2
)

// WithDefaults is like [Monitor.AtLevel] for the latest level. Code that reads Confirm or MaxFailureRate of a cluster's
// monitor must use that cluster's level instead.
func (m Monitor) WithDefaults() Monitor { return m.AtLevel(feature.Latest) }

// AtLevel returns m with the default that each unset setting has at a feature level. In the result, a zero Confirm and a
// nil MaxFailureRate mean off. Monitors that work alike give equal results, and a second call changes nothing.
func (m Monitor) AtLevel(level int) Monitor {
	d := m.WithFixedDefaults()
	if m.Signal != nil || level < feature.SafeDefaults {
		return d
	}

	if d.Confirm == 0 && d.confirmsByDefault() {
		d.ConfirmOff = m.ConfirmOff
		if !d.ConfirmOff {
			d.Confirm = min(defaultConfirm, d.Interval)
		}
	}

	if d.MaxFailureRate == nil && d.avoidsUnreliableByDefault() {
		d.MaxFailureRateOff = m.MaxFailureRateOff
		if !d.MaxFailureRateOff {
			d.MaxFailureRate = new(DefaultFailureLimit)
		}
	}
	return d
}

// confirmsByDefault reports whether the monitor has a default for Confirm. It has none where a brief interruption would
// have a lasting effect, or where a higher Fall asks for patience.
func (m *Monitor) confirmsByDefault() bool {
	return m.HoldDown == 0 && m.Resume != ResumeManual && !m.Exclusive && m.Fall <= defaultFall
}

// avoidsUnreliableByDefault reports whether the monitor has a default for MaxFailureRate. It has none where a failed
// probe is normal, or where clients have only one server to use.
func (m *Monitor) avoidsUnreliableByDefault() bool { return !m.Invert && !m.SelectsWriter() }

// WithFixedDefaults returns m with the defaults that are the same at every feature level, which are all but those of
// Confirm and MaxFailureRate. Validation uses it, so that a new level cannot make a stored monitor invalid. A signal
// monitor gets no probe settings.
func (m Monitor) WithFixedDefaults() Monitor {
	if m.Signal != nil {
		m.Signal = m.Signal.withDefaults()
		return m
	}

	m.Interval = cmp.Or(m.Interval, defaultInterval)
	m.Timeout = cmp.Or(m.Timeout, min(m.Interval/2, maxDefaultTimeout))
	m.Fall = cmp.Or(m.Fall, defaultFall)
	m.Rise = cmp.Or(m.Rise, defaultRise)
	m.ConfirmOff, m.MaxFailureRateOff = false, false

	m.HTTP = m.HTTP.withDefaults(80)
	m.HTTPS = m.HTTPS.withDefaults(443)
	m.TLS = m.TLS.withDefaults()
	m.DNS = m.DNS.withDefaults()
	m.Postgres = m.Postgres.withDefaults(5432, "postgres")
	m.MySQL = m.MySQL.withDefaults(3306, "")
	m.Redis = m.Redis.withDefaults()
	m.Cassandra = m.Cassandra.withDefaults()
	m.MongoDB = m.MongoDB.withDefaults()
	return m
}
