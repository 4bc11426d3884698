package vantage

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// primaryMetrics is the Prometheus collector for the primaries and replicas of database pools.
type primaryMetrics struct{ service *Inspector }

// Collector returns the metrics of database pools.
func (svc *Inspector) Collector() prometheus.Collector { return primaryMetrics{svc} }

var (
	primaryDesc = prometheus.NewDesc("meridian_database_primary", "1 for the endpoint that counts as a pool's primary.", []string{"pool", "endpoint"}, nil)
	missingDesc = prometheus.NewDesc("meridian_database_without_primary_seconds", "How long a pool has had no primary, or 0 while it has one.", []string{"pool"}, nil)
	rivalsDesc  = prometheus.NewDesc("meridian_database_primaries", "How many endpoints of a pool claim to be its primary. It should be 1. A Galera cluster counts as one.", []string{"pool"}, nil)
	lagDesc     = prometheus.NewDesc("meridian_database_replica_lag_seconds", "How far a replica is behind its primary, as the median of what the members measure.", []string{"pool", "endpoint"}, nil)
)

func (m primaryMetrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- primaryDesc
	ch <- missingDesc
	ch <- rivalsDesc
	ch <- lagDesc
}

func (m primaryMetrics) Collect(ch chan<- prometheus.Metric) {
	v := m.service.view()
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	for pool, is := range v.state.Primaries.All {
		o, ok := v.state.Pools.Get(pool)
		if !ok {
			continue
		}

		if v.snap != nil && v.snap.OverridesPrimary(pool) {
			is = v.snap.Primary(pool)
		}

		missing := 0.0
		if is.Lost != 0 {
			missing = time.Duration(max(0, v.now-is.Lost)).Seconds()
		}

		gauge(missingDesc, missing, pool)
		gauge(rivalsDesc, float64(len(is.Claims())), pool)
		if is.Endpoint != "" {
			gauge(primaryDesc, 1, pool, is.Endpoint)
		}

		for i := range o.Spec.Endpoints {
			h := v.endpointHealth(&o.Spec, &o.Spec.Endpoints[i])
			v.addReports(&h)
			if h.Role == monitor.RoleReplica && h.Lag != nil {
				gauge(lagDesc, time.Duration(*h.Lag).Seconds(), pool, o.Spec.Endpoints[i].Name)
			}
		}
	}
}
