package transfers

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
)

// fetchMetrics is the Prometheus collector for secondary zones and consumed catalogs.
type fetchMetrics struct {
	state               func() *policy.State
	transfers, notifies *prometheus.CounterVec
}

// fetchDesc returns the descriptor of a per-zone metric whose name begins with meridian_secondary_.
func fetchDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("meridian_secondary_"+name, help, []string{"zone"}, nil)
}

var (
	fetchExpiry     = fetchDesc("zone_expiry_timestamp_seconds", "When a secondary zone expires unless it is refreshed, or 0 before its first transfer.")
	fetchFailing    = fetchDesc("zone_refresh_failing", "1 if the last refresh of a secondary zone or catalog failed.")
	fetchSerial     = fetchDesc("zone_serial", "The primary's serial at the last transfer.")
	fetchSignatures = fetchDesc("zone_signature_expiry_timestamp_seconds", "When the earliest of the primary's signatures expires.")
	fetchHeld       = fetchDesc("catalog_held", "1 if zones were removed from a catalog, and Meridian is waiting for your approval before it deletes them.")
	fetchAwaiting   = fetchDesc("catalog_held_members", "How many new zones in a catalog are waiting for your approval.")
)

// newFetchMetrics creates and registers the metrics of incoming zone transfers.
func newFetchMetrics(state func() *policy.State, registry prometheus.Registerer) *fetchMetrics {
	m := &fetchMetrics{
		state: state,
		transfers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_secondary_transfers_total", Help: "Incoming zone transfers. The type is `axfr` or `ixfr`, and the result is `ok` or `failed`.",
		}, []string{"type", "result"}),
		notifies: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_secondary_notifies_total", Help: "NOTIFY messages received. The result is `ok` or `refused`.",
		}, []string{"result"}),
	}

	for _, kind := range []string{"axfr", "ixfr"} {
		m.transfers.WithLabelValues(kind, "ok")
		m.transfers.WithLabelValues(kind, "failed")
	}

	m.notifies.WithLabelValues("ok")
	m.notifies.WithLabelValues("refused")
	registry.MustRegister(m, m.transfers, m.notifies)
	return m
}

// count counts one incoming transfer by type and result.
func (m *fetchMetrics) count(incremental bool, err error) {
	kind, result := "axfr", "ok"
	if incremental {
		kind = "ixfr"
	}
	if err != nil {
		result = "failed"
	}
	m.transfers.WithLabelValues(kind, result).Inc()
}

func (m *fetchMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{fetchExpiry, fetchFailing, fetchSerial, fetchSignatures, fetchHeld, fetchAwaiting} {
		ch <- d
	}
}

func (m *fetchMetrics) Collect(ch chan<- prometheus.Metric) {
	s, one := m.state(), map[bool]int64{true: 1}
	for key, f := range s.Fetched.Refs {
		gauge := func(d *prometheus.Desc, value int64) {
			ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), f.Zone.String())
		}
		gauge(fetchFailing, one[f.Problem != ""])

		if s.IsCatalog(f.Zone) {
			gauge(fetchHeld, one[f.Hold != ""])
			gauge(fetchAwaiting, int64(len(f.Awaiting)+f.MoreAwaiting))
		} else {
			gauge(fetchExpiry, f.Expires()/int64(time.Second))
		}

		if f.Last == nil {
			continue
		}

		gauge(fetchSerial, int64(f.Last.Serial))
		if f.Last.SignaturesExpire != 0 && !s.Signings.Has(key) {
			gauge(fetchSignatures, f.Last.SignaturesExpire)
		}
	}
}
