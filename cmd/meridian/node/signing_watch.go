package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

// emitSignings emits events for zones whose DNSSEC state, step or required action has changed.
func (e *eventLog) emitSignings(old, next *policy.State) {
	for _, key := range next.SigningsTouched(old) {
		was, is := rollover.Describe(old.SigningOf(key)), rollover.Describe(next.SigningOf(key))
		if was.State == is.State && was.Step == is.Step && was.Action == is.Action {
			continue
		}
		zone := policy.NameOfKey(key).String()
		text := "zone " + zone + " is " + is.State
		if is.Step != "" {
			text += " (step " + string(is.Step) + ")"
		}
		if is.Action != "" {
			text += "; " + is.Action
		}
		e.emit(policy.Event{Type: "dnssec", Index: next.Index, Object: "zone/" + zone, Text: text})
	}
}

// signingMetrics is the Prometheus collector for the DNSSEC state of signed zones. Unsigned zones have no series.
type signingMetrics struct{ state func() *policy.State }

// newSigningMetrics returns the metrics of the signed zones in the current state.
func newSigningMetrics(state func() *policy.State) prometheus.Collector { return signingMetrics{state} }

var (
	signingStateDesc = prometheus.NewDesc("meridian_dnssec_zone_state",
		"1 for the current DNSSEC state of a signed zone.", []string{"zone", "state"}, nil)
	dsWithoutKeyDesc = prometheus.NewDesc("meridian_dnssec_ds_without_key",
		"1 if the parent has DS records and none matches a key in use.", []string{"zone"}, nil)
	keyWithoutDSDesc = prometheus.NewDesc("meridian_dnssec_key_without_ds",
		"1 if a DS record is ready but not every server of the parent has it.", []string{"zone"}, nil)
)

func (m signingMetrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- signingStateDesc
	ch <- dsWithoutKeyDesc
	ch <- keyWithoutDSDesc
}

func (m signingMetrics) Collect(ch chan<- prometheus.Metric) {
	flag := func(d *prometheus.Desc, set bool, labels ...string) {
		value := 0.0
		if set {
			value = 1
		}
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	for _, s := range m.state().AllSignings {
		zone, status := s.Zone.String(), rollover.Describe(s)
		flag(signingStateDesc, true, zone, status.State)
		flag(dsWithoutKeyDesc, status.DSWithoutKey, zone)
		flag(keyWithoutDSDesc, status.KeyWithoutDS, zone)
	}
}
