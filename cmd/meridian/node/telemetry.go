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
	gauge("memory_available_bytes", "The memory that this process may use, as limited by its cgroup, its data limit or the machine, or 0 if that is unknown.",
		func() float64 { return float64(n.opts.Memory) })
	gauge("leaderless_seconds", "The time since this node last had a leader, or 0 while it has one. Without a leader, DNS is still served, but changes and expiries wait.",
		func() float64 { return n.leaders.Leaderless().Seconds() })
	gauge("behind_seconds", "How long this node has been unable to confirm that it serves the cluster's latest changes, or 0 while it is up to date. After `cluster.grace`, it decides health by itself.",
		func() float64 { return n.freshness.Lag().For.Seconds() })
	gauge("published_index", "The Raft index of the state that queries are answered from. If it is lower than on other nodes, this node answers from older data.", func() float64 {
		at, _, _ := n.publisher.Position()
		return float64(at.Index)
	})

	gauge("published_timestamp_seconds", "When the node last updated its answers.", func() float64 {
		_, on, _ := n.publisher.Position()
		if on.IsZero() {
			return 0
		}
		return float64(on.UnixNano()) / float64(time.Second)
	})

	gauge("journal_index", "The Raft index up to which this node's own copy of the state is on disk. If it is lower than `meridian_node_published_index`, that copy is older than what the node serves.", func() float64 {
		at, _, _ := n.journal.Durable()
		return float64(at.Index)
	})

	gauge("journal_failed", "1 while the node cannot save its copy of the state. If it restarted alone, it would serve older data.", func() float64 {
		if _, _, err := n.journal.Durable(); err != nil {
			return 1
		}
		return 0
	})

	gauge("stalled", "1 while the node's probing, or the updating of its answers, has made no progress for 15 seconds.", func() float64 {
		if s := n.stalls(); s.Prober != nil || s.Publisher != nil {
			return 1
		}
		return 0
	})

	gauge("compile_failed", "1 while the node cannot turn the newest state into answers, and serves older ones.", func() float64 {
		if _, _, err := n.publisher.Position(); err != nil {
			return 1
		}
		return 0
	})

	gauge("backup_timestamp_seconds", "When this node wrote its latest scheduled backup, or 0 if there is none. Look into it once two backups have been missed.", n.backups.LatestUnix)
	gauge("backup_failed", "1 while this node's scheduled backups are failing.", func() float64 {
		if n.backups.LastError() != nil {
			return 1
		}
		return 0
	})

	gauge("dns_silent_peers", "Running nodes whose DNS address has stopped answering this node.",
		func() float64 { return float64(n.dnsReach.CountSilent()) })
	gauge("stale_signals", "How many signals have not been sent again within their maximum age. The monitors that use them follow their `whenStale`.",
		func() float64 { return float64(n.State().StaleSignals(n.clock.Now())) })
	gauge("spare_voters", "How many more voting nodes the cluster can lose and still accept changes, as seen by this node. Below 0, changes are blocked.",
		func() float64 { return float64(n.vantage.FailureTolerance(n.vantage.FreshMembers()).Voters) })
	gauge("spare_vantages", "How many more probing members the cluster can lose and still decide health, as seen by this node. Below 0, some endpoints cannot fail over.",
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
