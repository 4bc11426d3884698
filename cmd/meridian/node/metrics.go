package node

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// registerMetrics registers the node's own metrics. Each is computed when it is scraped.
func (n *Node) registerMetrics() {
	n.registry.MustRegister(n.resolver.failures)
	gauge := func(name, help string, read func() float64) {
		n.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "meridian", Subsystem: "node", Name: name, Help: help}, read))
	}
	gauge("memory_available_bytes", "Memory that this process may use, by its cgroup, its data limit or the machine; 0 if unknown.",
		func() float64 { return float64(n.opts.Memory) })
	gauge("leaderless_seconds", "Time since this node last had a leader; 0 while it has one. Without a leader DNS is still served, but writes and expiries wait.",
		func() float64 { return n.leaders.leaderless().Seconds() })
	gauge("published_index", "Raft index of the state that queries are answered from.", func() float64 {
		at, _, _ := n.publisher.position()
		return float64(at.Index)
	})
	gauge("published_timestamp_seconds", "When the view that queries are answered from was published.", func() float64 {
		_, on, _ := n.publisher.position()
		if on.IsZero() {
			return 0
		}
		return float64(on.UnixNano()) / float64(time.Second)
	})
	gauge("journal_index", "Raft index up to which this node's own journal is on disk.", func() float64 {
		at, _, _ := n.journal.Durable()
		return float64(at.Index)
	})
	gauge("journal_failed", "1 while the journal cannot be written: a restart without peers would serve older data.", func() float64 {
		if _, _, err := n.journal.Durable(); err != nil {
			return 1
		}
		return 0
	})
	gauge("compile_failed", "1 while the newest state cannot be compiled and an older one is served.", func() float64 {
		if _, _, err := n.publisher.position(); err != nil {
			return 1
		}
		return 0
	})
	gauge("backup_timestamp_seconds", "Time of this node's latest scheduled backup; 0 if there is none.", n.backups.latestUnix)
	gauge("backup_failed", "1 while this node's scheduled backups are failing.", func() float64 {
		if n.backups.lastError() != nil {
			return 1
		}
		return 0
	})
	gauge("stale_signals", "Signals not refreshed within their maximum age. Monitors that use them follow whenStale.",
		func() float64 { return float64(n.State().StaleSignals(time.Now().UnixNano())) })
	gauge("spare_voters", "How many more Raft voters the cluster can lose and still accept changes, as seen by this node. Below 0, changes are blocked.",
		func() float64 { return float64(n.vantage.failureTolerance(n.vantage.freshMembers()).Voters) })
	gauge("spare_vantages", "How many more vantages the cluster can lose and still reach verdicts, as seen by this node. Below 0, some verdicts are frozen.",
		func() float64 { return float64(n.vantage.failureTolerance(n.vantage.freshMembers()).Vantages) })
	n.registry.MustRegister(n.evidence.collector())
	n.registry.MustRegister(newSigningMetrics(n.State))
	n.openTelemetry()
	n.registry.MustRegister(expiryGauge("cluster", func() time.Time {
		if id := n.port.Identity(); id != nil {
			return id.Expires()
		}
		return time.Unix(0, 0)
	}))
}

// expiryGauge returns a gauge of a certificate's expiry time. use is "cluster", "dns" or "api".
func expiryGauge(use string, read func() time.Time) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "meridian", Subsystem: "node", Name: "certificate_expiry_seconds", ConstLabels: prometheus.Labels{"use": use},
		Help: "When this node's certificate expires, in Unix seconds. The cluster certificate renews automatically four months ahead and is 0 until issued; dns and api come from files or ACME.",
	}, func() float64 { return float64(read().Unix()) })
}

// Gather returns all of the node's metrics, as a scrape would.
func (n *Node) Gather() ([]*dto.MetricFamily, error) {
	return n.cfg.Metrics.LimitZones(n.registry).Gather()
}
