package reload

import (
	"crypto/tls"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// Certificate holds a TLS certificate that can be replaced while it is in use. An expired one is still served: some
// clients do not check, and the others are no worse off than without one.
type Certificate struct {
	cert, key string
	now       atomic.Pointer[tls.Certificate]
}

// openCertificate loads and watches a certificate and key in PEM files. service names what needs them.
func (f *Files) openCertificate(setting, service, cert, key string) *Certificate {
	c := &Certificate{cert: cert, key: key}
	f.watch(&watcher{setting: setting, files: []string{cert, key}, load: c.load, effect: func() (*alarm.Kind, string) {
		if c.Current() == nil {
			return alarm.FileBroken, "this node does not serve " + service
		}
		return alarm.FileBroken.Mild(), "this node would not serve " + service + " after a restart"
	}})

	if c.Current() != nil && time.Now().After(c.expires()) {
		f.log.Error("the certificate of "+setting+" has expired; clients that check it will not connect", "file", cert, "expired", c.expires())
	}
	return c
}

// expires returns when the certificate expires, or the Unix epoch if there is none.
func (c *Certificate) expires() time.Time {
	if now := c.Current(); now != nil {
		return now.Leaf.NotAfter
	}
	return time.Unix(0, 0)
}

// Current returns the certificate in use, or nil if its files have been broken since the start.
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
		Help: "When one of this node's certificates expires, as a Unix time. The use is `cluster`, `dns` or `api`. The cluster certificate renews itself four months ahead, and is 0 until it is issued. The others come from files or ACME.",
	}, func() float64 { return float64(read().Unix()) })
}

// LifetimeGauge returns a gauge of the time for which the certificate was issued. use is "dns" or "api".
func (c *Certificate) LifetimeGauge(use string) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_certificate_lifetime_seconds", ConstLabels: prometheus.Labels{"use": use},
		Help: "The whole period of validity of this node's certificate, or 0 if it has none. The use is `dns` or `api`.",
	}, func() float64 {
		if now := c.Current(); now != nil && now.Leaf != nil {
			return now.Leaf.NotAfter.Sub(now.Leaf.NotBefore).Seconds()
		}
		return 0
	})
}
