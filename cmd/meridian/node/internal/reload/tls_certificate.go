package reload

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Certificate holds a TLS certificate that can be replaced while it is in use. An expired one is still served: some
// clients do not check, and the others are no worse off than without one.
type Certificate struct {
	cert, key string
	now       atomic.Pointer[tls.Certificate]
}

// OpenCertificate loads a certificate and key from PEM files, and returns a watcher that reloads them. section is its
// place in the node's configuration, and use ("dns" or "api") labels its expiry metric.
func OpenCertificate(section, use, cert, key string, log *slog.Logger, reg prometheus.Registerer) (*Certificate, *Watcher, error) {
	c := &Certificate{cert: cert, key: key}
	w := &Watcher{description: "the certificate of " + section, files: []string{cert, key}, load: c.load, log: log}
	if err := w.loadFirst(); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", section, err)
	}
	if end := c.now.Load().Leaf.NotAfter; time.Now().After(end) {
		log.Error("the certificate of "+section+" has expired; clients that check it will not connect", "file", cert, "expired", end)
	}
	return c, w, reg.Register(ExpiryGauge(use, func() time.Time { return c.now.Load().Leaf.NotAfter }))
}

// Current returns the certificate in use.
func (c *Certificate) Current() *tls.Certificate { return c.now.Load() }

// Set replaces the certificate in use.
func (c *Certificate) Set(cert *tls.Certificate) { c.now.Store(cert) }

// load reads the files, and reports whether the certificate has changed.
func (c *Certificate) load() (changed bool, err error) {
	next, err := tls.LoadX509KeyPair(c.cert, c.key)
	if err != nil {
		return false, fmt.Errorf("cannot load the certificate %s with key %s: %w", c.cert, c.key, err)
	}
	if was := c.now.Load(); was != nil && slices.EqualFunc(was.Certificate, next.Certificate, slices.Equal) {
		return false, nil
	}
	c.now.Store(&next)
	return true, nil
}

// ExpiryGauge returns a gauge of a certificate's expiry time. use is "cluster", "dns" or "api".
func ExpiryGauge(use string, read func() time.Time) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "meridian", Subsystem: "node", Name: "certificate_expiry_seconds", ConstLabels: prometheus.Labels{"use": use},
		Help: "When this node's certificate expires, in Unix seconds. The cluster certificate renews automatically four months ahead and is 0 until issued; dns and api come from files or ACME.",
	}, func() float64 { return float64(read().Unix()) })
}
