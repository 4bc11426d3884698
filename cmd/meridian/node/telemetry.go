package node

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/dnstap"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"
	"github.com/meridian-gtm/meridian/policy"
)

// Metrics configures which objects have metrics of their own, and who may read them.
type Metrics = metrics.Config

// Dnstap configures where sampled queries are sent.
type Dnstap = dnstap.Config

func (c *Config) validateTelemetry(p *policy.Problems) {
	if c.Role == RoleAgent && !c.Metrics.IsZero() {
		p.Add("/metrics", "an agent has no tokens, and its metrics name no services or endpoints; remove metrics")
	}
	c.Metrics.Validate(p)
	switch {
	case c.Dnstap == nil:
	case c.Role == RoleAgent:
		p.Add("/dnstap", "an agent does not serve DNS; remove dnstap")
	default:
		c.Dnstap.Validate(p)
	}
}

// telemetry holds the exporters for steering metrics and dnstap.
type telemetry struct {
	metrics *metrics.Collector
	dnstap  *dnstap.Sender // nil without a collector
}

// openTelemetry creates the exporters and registers their metrics.
func (n *Node) openTelemetry() {
	t := &n.telemetry
	t.metrics = metrics.New(n.cfg.Metrics, metrics.Sources{DNS: n.dns, Windows: n.recorder.tracker.openWindows, Certificates: n.Certificates})
	n.registry.MustRegister(t.metrics, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_info", Help: "Always 1. Its labels describe this node.",
		ConstLabels: prometheus.Labels{"node": n.cfg.Node, "region": n.cfg.Region, "version": n.opts.Version},
	}, func() float64 { return 1 }))
	if n.cfg.Dnstap != nil {
		t.dnstap = dnstap.New(*n.cfg.Dnstap, n.dns, n.cfg.Node, n.opts.Version, n.log)
		n.registry.MustRegister(t.dnstap)
	}
}

// Run sends dnstap samples until ctx is done.
func (t *telemetry) Run(ctx context.Context) error {
	if t.dnstap != nil {
		t.dnstap.Run(ctx)
	}
	return nil
}

// recordSample passes one of this node's own samples on to the history and the metrics.
func (n *Node) recordSample(check string, s policy.Sample, _, _ policy.Opinion) {
	n.evidence.recordSample(check, s)
	n.telemetry.metrics.Probed(check, s, time.Now())
}

// failovers returns the services that failed over, by cause. A service counts once, however many of its endpoints
// failed together.
func failovers(left []decisionGroup) map[metrics.Failover]bool {
	found := map[metrics.Failover]bool{}
	for _, g := range left {
		if slices.Contains(metrics.FailoverCauses, g.cause) {
			for _, service := range g.query.Services {
				found[metrics.Failover{Service: service, Cause: g.cause}] = true
			}
		}
	}
	return found
}

// openWindows returns the time left in each TTL window that is still open.
func (t *tracker) openWindows() metrics.Windows {
	t.mu.Lock()
	defer t.mu.Unlock()
	closed := t.now().Add(-time.Duration(policy.WindowSlack))
	w := metrics.Windows{
		Services: map[string]time.Duration{}, Endpoints: map[string]time.Duration{}, Untracked: max(0, t.dropped.until.Sub(closed)),
	}
	for i := range t.list {
		e := &t.list[i]
		if left := e.until.Sub(closed); left > 0 && !e.stillServed {
			w.Services[e.service] = max(w.Services[e.service], left)
			w.Endpoints[e.endpoint] = max(w.Endpoints[e.endpoint], left)
		}
	}
	return w
}
