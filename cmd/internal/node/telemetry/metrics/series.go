package metrics

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// descs collects the descriptors from newDesc, for Describe.
var descs []*prometheus.Desc

// newDesc returns a metric descriptor and adds it to descs.
func newDesc(name, help string, labels ...string) *prometheus.Desc {
	d := prometheus.NewDesc(name, help, labels, nil)
	descs = append(descs, d)
	return d
}

const omittedName = "meridian_metrics_omitted"

var (
	servicesDesc        = newDesc("meridian_services", "How many services are in each state.", "state")
	findingsDesc        = newDesc("meridian_findings", "The number of findings of each kind. A finding is something that is wrong for clients, or puts them at risk.", "code", "severity", "planned")
	poolsDesc           = newDesc("meridian_pools", "How many pools are in each state.", "state")
	unreliablePoolsDesc = newDesc("meridian_pools_unreliable", "How many pools are unreliable, because they fail too large a share of their probes.")
	regionDesc          = newDesc("meridian_region_endpoints", "How many of a region's endpoints are in each state.", "region", "state")
	windowDesc          = newDesc("meridian_ttl_window_remaining_seconds", "How much longer resolvers may cache any answer that this node has stopped giving, or 0 if there is none. It stays at the whole TTL while a secondary lags.")
	omittedDesc         = newDesc(omittedName, "How many objects have no series of their own, because of `metrics.maxServices`, `metrics.maxEndpoints` or `metrics.maxZones`.", "kind")

	serviceStateDesc  = newDesc("meridian_service_state", "1 for the state of a service, 0 for the other states.", "service", "state")
	queriesDesc       = newDesc("meridian_service_queries_total", "Queries for a service, of any record type, including those that reach it through a CNAME. Rate-limited queries are not counted.", "service")
	answersDesc       = newDesc("meridian_service_answers_total", "Answers of a service that pointed to endpoints in a region. An answer with endpoints in two regions counts for both.", "service", "region")
	shareDesc         = newDesc("meridian_service_share_ratio", "The share of a service's clients that is sent to a region. Clients are weighted by traffic, which is refreshed about once a minute. A node's first scrape may weight them by population.", "service", "region")
	failoversDesc     = newDesc("meridian_service_failovers_total", "How often failed or replaced endpoints were removed from a service's answers automatically. Drains, and returns to a recovered endpoint, do not count.", "service")
	serviceWindowDesc = newDesc("meridian_service_ttl_window_remaining_seconds", "How much longer resolvers may cache withdrawn answers of a service.", "service")

	poolStateDesc     = newDesc("meridian_pool_state", "1 for the state of a pool, 0 for the other states.", "pool", "state")
	poolEndpointsDesc = newDesc("meridian_pool_endpoints", "How many of a pool's endpoints are in each state.", "pool", "state")
	failureRatioDesc  = newDesc("meridian_pool_unreliable_failure_ratio", "The share of a pool's probes that fail. Present only while the pool is unreliable.", "pool")
	panicDesc         = newDesc("meridian_pool_panic", "1 while the share of a pool's healthy endpoints is below its `panicThreshold`. The pool then serves its failed endpoints too.", "pool")

	endpointStateDesc  = newDesc("meridian_endpoint_state", "1 for the state of an endpoint, 0 for the other states.", "pool", "endpoint", "region", "state")
	endpointWindowDesc = newDesc("meridian_endpoint_ttl_window_remaining_seconds", "How much longer resolvers may cache withdrawn answers with the addresses of an endpoint.", "pool", "endpoint", "region")
	certificateDesc    = newDesc("meridian_endpoint_certificate_expiry_timestamp_seconds", "When the TLS certificate that an endpoint presented to this node's probes expires.", "pool", "endpoint")
	lifetimeDesc       = newDesc("meridian_endpoint_certificate_lifetime_seconds", "The whole period of validity of the TLS certificate that an endpoint presented to this node's probes.", "pool", "endpoint")
)

// sink receives the series of one scrape.
type sink chan<- prometheus.Metric

// gauge sends one gauge value.
func (s sink) gauge(d *prometheus.Desc, value float64, labels ...string) {
	s <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
}

// counter sends one counter value.
func (s sink) counter(d *prometheus.Desc, value uint64, labels ...string) {
	s <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(value), labels...)
}

// sendByState sends one series for each count, with its state as the last label.
func (s sink) sendByState(d *prometheus.Desc, counts []int, labels ...string) {
	for state, n := range counts {
		s.gauge(d, float64(n), append(labels, stateNames[state])...)
	}
}

// oneHot returns counts by state that are 1 for s and 0 for the others.
func oneHot(s healthState) []int {
	var t stateCounts
	t[s] = 1
	return t[:]
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// sendTotals sends the series that cover all objects, including those without their own series.
func (s sink) sendTotals(found *summary, w Windows) {
	s.sendByState(servicesDesc, found.allServices[:stateUnknown])
	s.sendByState(poolsDesc, found.allPools[:stateUnknown])
	s.gauge(unreliablePoolsDesc, float64(found.unreliablePools))
	for f, n := range found.findings {
		s.gauge(findingsDesc, float64(n), string(f.code), string(f.severity), fmt.Sprint(f.planned))
	}
	for region, counts := range found.regions {
		s.sendByState(regionDesc, counts[:], region)
	}

	s.gauge(omittedDesc, float64(found.allServices.sum()-len(found.services)), "service")
	s.gauge(omittedDesc, float64(found.allPools.sum()-len(found.pools)), "pool")
	s.gauge(omittedDesc, float64(found.allEndpoints.sum()-len(found.endpoints)), "endpoint")

	longest := w.Untracked
	for _, windows := range []map[string]time.Duration{w.Endpoints, w.Services} {
		for _, left := range windows {
			longest = max(longest, left)
		}
	}
	s.gauge(windowDesc, longest.Seconds())
}

// sendService sends a service's series: state, queries, failovers, TTL window, and answers and shares by region.
func (s sink) sendService(row serviceRow, shares map[string]float64, dns *dnsserver.Server, failovers uint64, w Windows) {
	queries, answers := dns.ServiceCounts(row.id)
	s.sendByState(serviceStateDesc, oneHot(row.state)[:stateUnknown], row.id)
	s.counter(queriesDesc, queries, row.id)
	s.counter(failoversDesc, failovers, row.id)
	s.gauge(serviceWindowDesc, max(w.Services[row.id], w.Untracked).Seconds(), row.id)
	for region, share := range shares {
		s.counter(answersDesc, answers[region], row.id, region)
		s.gauge(shareDesc, share, row.id, region)
	}
}

// sendPool sends a pool's series: state, endpoints by state, panic mode, and its failure rate if it is unreliable.
func (s sink) sendPool(row poolRow) {
	s.sendByState(poolStateDesc, oneHot(row.state)[:stateUnknown], row.name)
	s.sendByState(poolEndpointsDesc, row.endpoints[:], row.name)
	s.gauge(panicDesc, boolToFloat(row.panics), row.name)
	if row.failures.Unreliable() {
		s.gauge(failureRatioDesc, float64(row.failures.Rate)/100, row.name)
	}
}

// sendEndpoint sends an endpoint's series: state and remaining TTL window.
func (s sink) sendEndpoint(row endpointRow, w Windows) {
	pool, name := policy.SplitEndpointID(row.id)
	s.sendByState(endpointStateDesc, oneHot(row.state), pool, name, row.region)
	s.gauge(endpointWindowDesc, max(w.Endpoints[row.id], w.Untracked).Seconds(), pool, name, row.region)
}

// sendCertificates sends the expiry and lifetime of one certificate for each endpoint, up to a limit. Those that are
// overdue go first, and then those that expire first.
func (s sink) sendCertificates(list []policy.SeenCertificate, limit int) {
	slices.SortStableFunc(list, func(a, b policy.SeenCertificate) int { return a.Expires.Compare(b.Expires) })
	sent := map[string]bool{}
	for _, c := range slices.Concat(assess.Expiring(list, time.Now()), list) {
		if len(sent) < limit && !sent[c.Endpoint] {
			sent[c.Endpoint] = true
			pool, name := policy.SplitEndpointID(c.Endpoint)
			s.gauge(certificateDesc, float64(c.Expires.Unix()), pool, name)
			s.gauge(lifetimeDesc, c.Expires.Sub(c.Issued).Seconds(), pool, name)
		}
	}
}
