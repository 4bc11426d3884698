package status

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
)

// RegisterMetrics registers the gauges about the node itself. Each is computed when it is scraped.
func (svc *Service) RegisterMetrics(registry prometheus.Registerer) {
	gauge := func(name, help string, read func() float64) {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: "meridian", Subsystem: "node", Name: name, Help: help,
		}, read))
	}

	gauge("memory_available_bytes", "The memory that this process may use, as limited by its cgroup, its data limit or the machine, or 0 if that is unknown.",
		func() float64 { return float64(svc.Memory) })
	gauge("state_memory_bytes", "The estimated memory that the configuration and zones need on each node, including room for a failover and a restart.",
		func() float64 { return float64(svc.Admission.Usage().Bytes()) })
	gauge("state_memory_limit_bytes", "The estimate beyond which changes are refused, which follows from the smallest node's memory. It is 0 if no node knows its memory.",
		func() float64 { return float64(svc.Admission.Usage().Limit()) })
	gauge("leaderless_seconds", "The time since this node last had a leader, or 0 while it has one. Without a leader, DNS is still served, but changes and expiries wait.",
		func() float64 { return svc.Leaders.Leaderless().Seconds() })
	gauge("behind_seconds", "How long this node has been unable to confirm that it serves the cluster's latest changes, or 0 while it is up to date. After `cluster.grace`, it decides health by itself.",
		func() float64 { return svc.Freshness.Lag().For.Seconds() })
	gauge("published_index", "The Raft index of the state that queries are answered from. If it is lower than on other nodes, this node answers from older data.", func() float64 {
		at, _, _ := svc.Publisher.Position()
		return float64(at.Index)
	})

	gauge("published_timestamp_seconds", "When the node last updated its answers.", func() float64 {
		_, on, _ := svc.Publisher.Position()
		if on.IsZero() {
			return 0
		}
		return float64(on.UnixNano()) / float64(time.Second)
	})

	gauge("journal_index", "The Raft index up to which this node's own copy of the state is on disk. If it is lower than `meridian_node_published_index`, that copy is older than what the node serves.", func() float64 {
		at, _, _ := svc.Journal.Durable()
		return float64(at.Index)
	})

	gauge("journal_failed", "1 while the node cannot save its copy of the state. If it restarted alone, it would serve older data.", func() float64 {
		if _, _, err := svc.Journal.Durable(); err != nil {
			return 1
		}
		return 0
	})

	gauge("stalled", "1 while the node's probing, or the updating of its answers, has made no progress for 15 seconds.", func() float64 {
		if s := svc.Stalls(); s.Prober != nil || s.Publisher != nil {
			return 1
		}
		return 0
	})

	gauge("compile_failed", "1 while the node cannot turn the newest state into answers, and serves older ones.", func() float64 {
		if _, _, err := svc.Publisher.Position(); err != nil {
			return 1
		}
		return 0
	})

	gauge("backup_timestamp_seconds", "When this node wrote its latest scheduled backup, or 0 if there is none. Look into it once two backups have been missed.", svc.Backups.LatestUnix)
	gauge("backup_failed", "1 while this node's scheduled backups are failing.", func() float64 {
		if svc.Backups.LastError() != nil {
			return 1
		}
		return 0
	})

	gauge("dns_silent_peers", "Running voters whose DNS address has stopped answering this node.",
		func() float64 { return float64(svc.DNSReach.CountSilent()) })
	gauge("stale_signals", "How many signals have not been sent again within their maximum age. The monitors that use them follow their `whenStale`.",
		func() float64 {
			s := svc.State()
			return float64(s.StaleSignals(svc.Clock.Now(s)))
		})
	gauge("edge", "1 on an edge, which has no vote.", func() float64 {
		if svc.Config.Edge {
			return 1
		}
		return 0
	})
	if !svc.Config.Edge {
		gauge("spare_voters", "How many more voting nodes the cluster can lose and still accept changes, as seen by this node. Below 0, changes are blocked.",
			func() float64 { return float64(svc.Vantage.FailureTolerance(svc.Vantage.FreshMembers()).Voters) })
		gauge("spare_vantages", "How many more probing members the cluster can lose and still decide health, as seen by this node. Below 0, some endpoints cannot fail over.",
			func() float64 { return float64(svc.Vantage.FailureTolerance(svc.Vantage.FreshMembers()).Vantages) })
	}

	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_info", Help: "Always 1. Its labels describe this node.",
		ConstLabels: prometheus.Labels{"node": svc.Config.Node, "region": svc.Config.Region, "version": svc.Version},
	}, func() float64 { return 1 }))

	for use, cert := range map[string]*reload.Certificate{"api": svc.Files.API, "dns": svc.Files.DNS} {
		if cert != nil {
			registry.MustRegister(cert.LifetimeGauge(use))
		}
	}
	registry.MustRegister(reload.ExpiryGauge("cluster", func() time.Time {
		if id := svc.Port.Identity(); id != nil {
			return id.Expires()
		}
		return time.Unix(0, 0)
	}))
}
