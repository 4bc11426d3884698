package probes

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
)

// metrics holds the Prober's Prometheus metrics. They are labelled by probe kind and result, never by target, so that a
// large configuration does not cause a large scrape.
type metrics struct {
	samples    *prometheus.CounterVec
	duration   *prometheus.HistogramVec
	invalid    *prometheus.CounterVec
	skipped    prometheus.Counter
	discarded  prometheus.Counter
	stretch    prometheus.GaugeFunc
	extra      prometheus.Counter
	running    prometheus.GaugeFunc
	abstaining prometheus.GaugeFunc
	targets    prometheus.GaugeFunc
	opinions   opinionCollector
}

func newMetrics(kinds map[string]Kind, p *Prober) *metrics {
	m := &metrics{
		samples: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_probe_samples_total", Help: "Probes by kind of monitor. The result is `ok`, `failed`, or `refused` if the node declined to send the probe, for example to an address that is not allowed.",
		}, []string{"kind", "result"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "meridian_probe_duration_seconds", Help: "Time from the start of a probe to its result, by kind.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
		}, []string{"kind"}),
		invalid: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_probe_invalid_responses_total", Help: "Responses that were malformed, of another protocol or over a limit. The kind is that of the monitor, `sentinel` or `patroni`. If it rises, a monitor has the wrong port or a server is broken.",
		}, []string{"kind"}),
		skipped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "meridian_probe_late_total", Help: "Probes that ran late or were skipped because the node was overloaded or the previous probe was stuck.",
		}),
		discarded: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "meridian_probe_discarded_total", Help: "Probes that did not count, because the node itself was waiting for a CPU. If it rises, the node is overloaded.",
		}),
		stretch: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "meridian_probe_interval_ratio", Help: "The time between probes, divided by the configured interval. Above 1.1, the node is not keeping up.",
		}, func() float64 {
			if p.isLockStuck() {
				return math.NaN()
			}

			p.mu.Lock()
			defer p.mu.Unlock()
			p.load.advance(time.Now())
			return p.load.stretch()
		}),
		extra: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "meridian_probe_extra_total", Help: "Probes sent outside the schedule to confirm a failure. If it rises without an outage, look for packet loss or a flapping server.",
		}),
		running: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "meridian_probe_running", Help: "Probes running now.",
		}, func() float64 { return float64(p.running.Load()) }),
		abstaining: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "meridian_probe_abstaining", Help: "1 while this node does not vote on health, because its reference targets all fail and its own network seems broken.",
		}, func() float64 {
			if p.isLockStuck() {
				return math.NaN()
			}
			if p.cfg.Abstaining() {
				return 1
			}
			return 0
		}),
		targets: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "meridian_probe_targets", Help: "Targets probed. Identical checks share probes, so there may be fewer targets than checks.",
		}, func() float64 {
			if p.isLockStuck() {
				return math.NaN()
			}

			p.mu.Lock()
			defer p.mu.Unlock()
			return float64(len(p.jobs))
		}),
		opinions: opinionCollector{p, prometheus.NewDesc("meridian_probe_opinions", "How many checks this node's own probes find up, down or unknown. A check is one monitor on one endpoint.", []string{"status"}, nil)},
	}

	for kind := range kinds {
		for _, result := range []string{"ok", "failed", "refused"} {
			m.samples.WithLabelValues(kind, result) // export the series at zero from the start
		}
		m.duration.WithLabelValues(kind)
		m.invalid.WithLabelValues(kind)
	}
	return m
}

func (m *metrics) register(r prometheus.Registerer) error {
	for _, c := range []prometheus.Collector{m.samples, m.duration, m.invalid, m.skipped, m.discarded, m.stretch, m.extra, m.running, m.abstaining, m.targets, m.opinions} {
		if err := r.Register(c); err != nil {
			return err
		}
	}
	return nil
}

// observe counts a probe by kind and result, and records its duration unless it was refused.
func (m *metrics) observe(kind string, s policy.Sample) {
	result := "failed"
	switch {
	case s.OK:
		result = "ok"
	case s.Refused:
		result = "refused"
	}

	m.samples.WithLabelValues(kind, result).Inc()
	if !s.Refused {
		m.duration.WithLabelValues(kind).Observe(time.Duration(s.Took).Seconds())
	}
}

// opinionCollector counts the Prober's opinions by status at each scrape.
type opinionCollector struct {
	p    *Prober
	desc *prometheus.Desc
}

func (o opinionCollector) Describe(c chan<- *prometheus.Desc) { c <- o.desc }

func (o opinionCollector) Collect(c chan<- prometheus.Metric) {
	if o.p.isLockStuck() {
		return
	}

	var n [3]int
	o.p.mu.Lock()
	for _, t := range o.p.tasks {
		if !t.isAddress() {
			n[t.track.Status()]++
		}
	}
	o.p.mu.Unlock()
	for status, count := range n {
		c <- prometheus.MustNewConstMetric(o.desc, prometheus.GaugeValue, float64(count), policy.Status(status).String())
	}
}
