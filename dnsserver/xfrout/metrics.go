package xfrout

import (
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var lagDesc = prometheus.NewDesc("meridian_transfer_secondary_lag_seconds",
	"How long a secondary has been without the zone's current serial, or 0 while it has it.", []string{"zone", "secondary"}, nil)

// newRequestCounter returns the counter of transfer requests, by type and result.
func newRequestCounter() *prometheus.CounterVec {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "meridian_transfer_requests_total", Help: "Requests for outgoing zone transfers. The type is `axfr` or `ixfr`, and the result is `ok`, `refused` or `failed`.",
	}, []string{"type", "result"})
	for _, result := range []string{"ok", "refused", "failed"} {
		requests.WithLabelValues("axfr", result)
		requests.WithLabelValues("ixfr", result)
	}
	return requests
}

// newFailureCounter returns the counter of failed NOTIFY messages and SOA queries to secondaries.
func newFailureCounter() *prometheus.CounterVec {
	failures := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "meridian_transfer_query_failures_total", Help: "Messages to secondaries that failed. The type is `notify` or `soa`.",
	}, []string{"type"})
	failures.WithLabelValues("notify")
	failures.WithLabelValues("soa")
	return failures
}

// Describe implements prometheus.Collector.
func (s *Server) Describe(ch chan<- *prometheus.Desc) {
	s.requests.Describe(ch)
	s.failures.Describe(ch)
	ch <- lagDesc
}

// Collect implements prometheus.Collector.
func (s *Server) Collect(ch chan<- prometheus.Metric) {
	s.requests.Collect(ch)
	s.failures.Collect(ch)

	s.mu.Lock()
	zones := slices.Collect(maps.Keys(s.watches))
	s.mu.Unlock()

	for i, report := range s.Reports(zones) {
		for _, p := range report.Seen {
			lag := 0.0
			if !p.BehindSince.IsZero() {
				lag = time.Since(p.BehindSince).Seconds()
			}
			ch <- prometheus.MustNewConstMetric(lagDesc, prometheus.GaugeValue, lag, zones[i].String(), p.Address)
		}
	}
}
