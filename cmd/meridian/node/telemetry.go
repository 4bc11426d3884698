package node

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/dnstap"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/dnssec"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/reload"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/traffic"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/window"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/capacity"
	"github.com/meridian-gtm/meridian/policy/change"
)

// registerMetrics registers the node's own metrics. Each is computed when it is scraped.
func (n *Node) registerMetrics() {
	n.registry.MustRegister(n.resolver.Failures)
	gauge := func(name, help string, read func() float64) {
		n.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "meridian", Subsystem: "node", Name: name, Help: help}, read))
	}
	gauge("memory_available_bytes", "Memory that this process may use, by its cgroup, its data limit or the machine; 0 if unknown.",
		func() float64 { return float64(n.opts.Memory) })
	gauge("leaderless_seconds", "Time since this node last had a leader; 0 while it has one. Without a leader DNS is still served, but writes and expiries wait.",
		func() float64 { return n.leaders.Leaderless().Seconds() })
	gauge("behind_seconds", "Time for which this node has been unable to confirm that it serves what the cluster has committed; 0 while it is up to date.",
		func() float64 { return n.freshness.Lag().For.Seconds() })
	gauge("published_index", "Raft index of the state that queries are answered from.", func() float64 {
		at, _, _ := n.publisher.Position()
		return float64(at.Index)
	})

	gauge("published_timestamp_seconds", "When the view that queries are answered from was published.", func() float64 {
		_, on, _ := n.publisher.Position()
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

	gauge("stalled", "1 while the prober or the publisher has made no progress for 15 seconds.", func() float64 {
		if s := n.stalls(); s.Prober != nil || s.Publisher != nil {
			return 1
		}
		return 0
	})

	gauge("compile_failed", "1 while the newest state cannot be compiled and an older one is served.", func() float64 {
		if _, _, err := n.publisher.Position(); err != nil {
			return 1
		}
		return 0
	})

	gauge("backup_timestamp_seconds", "Time of this node's latest scheduled backup; 0 if there is none.", n.backups.LatestUnix)
	gauge("backup_failed", "1 while this node's scheduled backups are failing.", func() float64 {
		if n.backups.LastError() != nil {
			return 1
		}
		return 0
	})

	gauge("dns_silent_peers", "Running nodes whose DNS address has stopped answering this node.",
		func() float64 { return float64(n.dnsReach.CountSilent()) })
	gauge("stale_signals", "Signals not refreshed within their maximum age. Monitors that use them follow whenStale.",
		func() float64 { return float64(n.State().StaleSignals(n.clock.Now())) })
	gauge("spare_voters", "How many more Raft voters the cluster can lose and still accept changes, as seen by this node. Below 0, changes are blocked.",
		func() float64 { return float64(n.vantage.FailureTolerance(n.vantage.FreshMembers()).Voters) })
	gauge("spare_vantages", "How many more vantages the cluster can lose and still reach verdicts, as seen by this node. Below 0, some verdicts are frozen.",
		func() float64 { return float64(n.vantage.FailureTolerance(n.vantage.FreshMembers()).Vantages) })
	n.registry.MustRegister(n.evidence.Collector())
	n.registry.MustRegister(dnssec.NewCollector(n.State))
	n.openTelemetry()

	for use, cert := range map[string]*reload.Certificate{"api": n.apiCert, "dns": n.dnsCert} {
		if cert != nil {
			n.registry.MustRegister(cert.LifetimeGauge(use))
		}
	}
	n.registry.MustRegister(reload.ExpiryGauge("cluster", func() time.Time {
		if id := n.port.Identity(); id != nil {
			return id.Expires()
		}
		return time.Unix(0, 0)
	}))
}

// Gather returns all of the node's metrics, as a scrape would.
func (n *Node) Gather() ([]*dto.MetricFamily, error) {
	return n.cfg.Metrics.LimitZones(n.registry).Gather()
}

// telemetry holds the exporters for steering metrics and dnstap, and the census.
type telemetry struct {
	metrics *metrics.Collector
	dnstap  *dnstap.Sender // nil without a collector
	demand  *traffic.Demand
	loads   *window.Residual // keeps the history of loads
}

// openTelemetry creates the exporters and registers their metrics.
func (n *Node) openTelemetry() {
	t := &n.telemetry
	t.metrics = metrics.New(n.cfg.Metrics, metrics.Sources{
		DNS: n.dns, Windows: n.recorder.Tracker.OpenWindows, Certificates: n.Certificates, Logs: n.requests.Logs,
		Demand: func() *capacity.Demand { return t.demand.Recent() },
	})
	n.registry.MustRegister(t.metrics, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_info", Help: "Always 1. Its labels describe this node.",
		ConstLabels: prometheus.Labels{"node": n.cfg.Node, "region": n.cfg.Region, "version": n.opts.Version},
	}, func() float64 { return 1 }))

	t.demand = &traffic.Demand{
		Disabled: n.cfg.Census.Disabled, State: n.State, Compile: n.Draft, Peers: n.peers, DNS: n.dns, Dir: n.dir, Log: n.log, Yield: n.yield, Clock: n.clock,
		Leading: func() bool { return n.leaders.LeaderID() == n.id.Get() },
		Commit: func(ctx context.Context, b change.Body) error {
			_, err := n.Propose(ctx, change.Change{Actor: n.actor(), Body: b})
			return err
		},
	}

	t.demand.RegisterHandlers(n.port)
	n.registry.MustRegister(t.demand)
	n.drillEnv.Demand, n.drillEnv.WithObserved = t.demand.Merged, t.demand.WithObserved
	t.loads = n.residual
	t.loads.Commit = t.demand.Commit

	if n.cfg.Dnstap != nil {
		t.dnstap = dnstap.New(*n.cfg.Dnstap, n.dns, n.cfg.Node, n.opts.Version, n.log)
		n.registry.MustRegister(t.dnstap)
	}
}

// Run keeps the census and the history of loads, and sends dnstap samples until ctx is done.
func (t *telemetry) Run(ctx context.Context) error {
	var census sync.WaitGroup
	defer census.Wait()
	census.Go(func() { t.demand.Run(ctx) })
	census.Go(func() { _ = t.loads.Run(ctx) }) // it never fails
	if t.dnstap != nil {
		t.dnstap.Run(ctx)
	}
	return nil
}

// recordSample passes one of this node's own samples on to the history and the metrics.
func (n *Node) recordSample(check string, s policy.Sample, _, _ policy.Opinion) {
	n.evidence.RecordSample(check, s)
	n.telemetry.metrics.ObserveProbe(check, s, time.Now())
}
