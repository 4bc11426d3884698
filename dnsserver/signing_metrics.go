package dnsserver

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
)

// newSigningDesc returns the descriptor of a metric whose name begins with meridian_dnssec_.
func newSigningDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("meridian_dnssec_"+name, help, labels, nil)
}

var (
	descSignatures      = newSigningDesc("signatures_total", "Signatures that this node has made for its answers.")
	descSigningFailures = newSigningDesc("signing_failures_total", "Queries that got SERVFAIL because the answer could not be signed. The reason is `key` (a private key cannot be used).", "reason")
	descDeferred        = newSigningDesc("signing_deferred_total", "Responses that were truncated, or delayed on TCP, because they could not be signed at once. The reason is `budget` (signing has used its share of the CPU) or `hashing` (the NSEC3 chain is being built).", "reason")
	descCacheSize       = newSigningDesc("signature_cache_bytes", "Memory used by cached signatures.")
	descCorrection      = newSigningDesc("clock_correction_seconds", "The time that the node uses for signing, minus the time on its own clock.")
	descExpiry          = newSigningDesc("signature_expiry_timestamp_seconds", "Every signature that this node serves for the zone is valid until at least this time. It is the current time if the node cannot sign.", "zone")
)

// signingMetrics collects the metrics of signed answers.
type signingMetrics struct{ server *Server }

// Describe implements prometheus.Collector.
func (signingMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descSignatures, descSigningFailures, descDeferred, descCacheSize, descCorrection, descExpiry} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (m signingMetrics) Collect(ch chan<- prometheus.Metric) {
	counter := func(d *prometheus.Desc, v uint64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
	}
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	s, now := &m.server.signing, m.server.SigningTime()
	gauge(descCorrection, time.Until(now).Round(time.Millisecond).Seconds())
	gauge(descCacheSize, float64(s.cache.Size()))
	counter(descSignatures, s.cache.SignatureCount())
	counter(descSigningFailures, s.obstacles[answer.NoKey].Load(), "key")
	counter(descDeferred, s.obstacles[answer.OverBudget].Load(), "budget")
	counter(descDeferred, s.obstacles[answer.Hashing].Load(), "hashing")

	view := m.server.View()
	if view == nil {
		return
	}

	for zone, keys := range view.Signings {
		expiry := now
		if s.cache.CheckKeys(keys, now.Unix()) == nil {
			expiry = now.Add(time.Duration(zone.Validity) / 2) // a signature with less left is never served
		}
		gauge(descExpiry, float64(expiry.Unix()), zone.Zone.String())
	}
}
