// Package metrics exports the state of a node's services, pools, endpoints, controls and drills to Prometheus. Label
// values come from the configuration, never from queries. Large configurations export totals only.
//
// It reads only published snapshots and [Sources], and knows nothing of Raft. Start reading at [Collector.Collect].
package metrics

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// Sources are the parts of a node that a scrape reads.
type Sources struct {
	DNS          *dnsserver.Server
	Windows      func() Windows
	Certificates func() []policy.SeenCertificate
	Demand       func() *capacity.Demand // optional; without it, clients are weighted by population
	Logs         func() assess.Logs      // optional
}

// Windows holds the remaining TTL windows: how much longer resolvers may cache answers that the node has withdrawn.
type Windows struct {
	Services, Endpoints map[string]time.Duration // by id
	Untracked           time.Duration            // for answers too numerous to track; it may apply to any service or endpoint
}

// Failover records that a service stopped returning an endpoint without an operator's action.
type Failover struct {
	Service string
	Cause   string // one of FailoverCauses
}

// FailoverCauses are the causes of departures that count as failovers.
var FailoverCauses = []string{policy.DepartureVerdict, policy.DepartureIsland, policy.DeparturePromotion}

// Collector exports the steering metrics of one node. It is a prometheus.Collector.
type Collector struct {
	config    Config
	sources   Sources
	verdicts  *verdictTimer
	failovers *prometheus.CounterVec
	shares    shareCache

	mu      sync.Mutex
	current *published // nil before the first snapshot
}

// published holds the metrics data for one snapshot. It is immutable.
type published struct {
	snap      *snapshot.Snapshot
	exported  []int32           // indexes of the services that have their own series
	failovers map[string]uint64 // by service ID, with a key for each exported service
	summary   func() *summary   // computed at the first scrape
}

// New makes a collector. The configuration must be valid.
func New(config Config, sources Sources) *Collector {
	c := &Collector{config: config, sources: sources, verdicts: newVerdictTimer()}
	c.failovers = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "meridian_failovers_total", Help: "Failovers of all services. The cause is `verdict` if the cluster voted an endpoint down, `island` if a node that was behind decided that alone, and `promotion` if a database got a new primary.",
	}, []string{"cause"})
	for _, cause := range FailoverCauses {
		c.failovers.WithLabelValues(cause)
	}
	return c
}

// ObserveSnapshot records a snapshot that the node has started to serve, and the failovers that it caused. Calls must be in
// order.
func (c *Collector) ObserveSnapshot(snap *snapshot.Snapshot, at time.Time, failovers map[Failover]bool) {
	old := c.latest()
	p := &published{snap: snap, exported: c.config.exportedServices(snap)}
	c.sources.DNS.CountServices(snap, p.exported)
	c.verdicts.observeState(snap.State, at)

	var before map[string]uint64
	if old != nil {
		before = old.failovers
	}
	p.failovers = make(map[string]uint64, len(p.exported))
	for _, i := range p.exported {
		id := snap.Services.At(i).ID
		p.failovers[id] = before[id]
	}
	for f := range failovers {
		c.failovers.WithLabelValues(f.Cause).Inc()
		if p.exports(f.Service) {
			p.failovers[f.Service]++
		}
	}
	p.summary = sync.OnceValue(func() *summary { return summarize(p, &c.config, assess.Logs{}) })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current = p
}

// exports reports whether a service has its own series.
func (p *published) exports(service string) bool {
	_, ok := p.failovers[service]
	return ok
}

// latest returns the data of the most recently observed snapshot.
func (c *Collector) latest() *published {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(ch chan<- *prometheus.Desc) {
	c.failovers.Describe(ch)
	c.verdicts.latency.Describe(ch)
	for _, d := range descs {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *Collector) Collect(ch chan<- prometheus.Metric) {
	c.failovers.Collect(ch)
	c.verdicts.latency.Collect(ch)
	p := c.latest()
	if p == nil {
		return
	}

	out := sink(ch)
	found := p.summary()
	if logs := c.sources.Logs; logs != nil && len(logs().Failing)+len(logs().Lapses()) > 0 { // they change without a new snapshot
		found = summarize(p, &c.config, logs())
	}

	windows := c.sources.Windows()
	out.sendTotals(found, windows)
	shares := c.shares.get(p, c.sources.Demand)
	for i, service := range found.services {
		out.sendService(service, shares[i], c.sources.DNS, p.failovers[service.id], windows)
	}

	for _, pool := range found.pools {
		out.sendPool(pool)
	}

	for _, endpoint := range found.endpoints {
		out.sendEndpoint(endpoint, windows)
	}

	out.sendCertificates(c.sources.Certificates(), limitOrDefault(c.config.MaxEndpoints))
	out.sendControls(p.snap.State)
	out.sendDrills(p.snap.State)
}
