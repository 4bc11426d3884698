package node

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// certificate holds a TLS certificate that can be replaced while it is in use. An expired one is still served: some
// clients do not check, and the others are no worse off than without one.
type certificate struct {
	cert, key string
	now       atomic.Pointer[tls.Certificate]
}

// openCertificate loads a certificate and key from PEM files, and returns a watcher that reloads them. section is its
// place in the node's configuration, and use ("dns" or "api") labels its expiry metric.
func openCertificate(section, use, cert, key string, log *slog.Logger, reg prometheus.Registerer) (*certificate, *fileWatcher, error) {
	c := &certificate{cert: cert, key: key}
	w := &fileWatcher{description: "the certificate of " + section, files: []string{cert, key}, load: c.load, log: log}
	if err := w.loadFirst(); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", section, err)
	}
	if end := c.now.Load().Leaf.NotAfter; time.Now().After(end) {
		log.Error("the certificate of "+section+" has expired; clients that check it will not connect", "file", cert, "expired", end)
	}
	return c, w, reg.Register(expiryGauge(use, func() time.Time { return c.now.Load().Leaf.NotAfter }))
}

// current returns the certificate in use.
func (c *certificate) current() *tls.Certificate { return c.now.Load() }

// set replaces the certificate in use.
func (c *certificate) set(cert *tls.Certificate) { c.now.Store(cert) }

// load reads the files, and reports whether the certificate has changed.
func (c *certificate) load() (changed bool, err error) {
	next, err := tls.LoadX509KeyPair(c.cert, c.key)
	if err != nil {
		return false, fmt.Errorf("certificate %s with key %s: %w", c.cert, c.key, err)
	}
	if was := c.now.Load(); was != nil && slices.EqualFunc(was.Certificate, next.Certificate, slices.Equal) {
		return false, nil
	}
	c.now.Store(&next)
	return true, nil
}
