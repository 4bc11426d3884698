package dnssec

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// signingMetrics is the Prometheus collector for the DNSSEC state of signed zones. Unsigned zones have no series.
type signingMetrics struct{ state func() *policy.State }

// NewCollector returns the metrics of the signed zones in the current state.
func NewCollector(state func() *policy.State) prometheus.Collector { return signingMetrics{state} }

var (
	signingStateDesc = prometheus.NewDesc("meridian_dnssec_zone_state",
		"1 for the current DNSSEC state of a signed zone.", []string{"zone", "state"}, nil)
	dsWithoutKeyDesc = prometheus.NewDesc("meridian_dnssec_ds_without_key",
		"1 if the parent zone has DS records, but none of them matches a key in use.", []string{"zone"}, nil)
	keyWithoutDSDesc = prometheus.NewDesc("meridian_dnssec_key_without_ds",
		"1 if a DS record is ready to be published, but some of the parent's servers do not have it yet.", []string{"zone"}, nil)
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
