package acme

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	pollInterval     = time.Second
	requestTimeout   = 30 * time.Second
	maxProblemLength = 2000 // characters
)

var errFailedElsewhere = errors.New("the last order failed to obtain a TLS certificate from the ACME certificate authority; " +
	"the cause is in the log of the node that placed the order, so search each node's log for the certificate error")

// Node holds the functions and values that a Manager needs from its node.
type Node struct {
	Label      string
	Log        *slog.Logger
	State      func() *policy.State
	Propose    func(context.Context, change.Change) (policy.Outcome, error)
	Seal, Open func(name string, value []byte) ([]byte, error)
	// Behind lists the reachable nodes and the secondaries that do not yet serve a zone as this node does.
	Behind func(ctx context.Context, zone dnszone.Name) []string
	// Use is called with each new certificate.
	Use func(*tls.Certificate)
	// Clock dates the leases and retries in the state.
	Clock timing.ClusterClock
	// Proxy, if not nil, replaces the proxy that the environment names.
	Proxy *egress.Proxy
}

// Manager keeps one node's certificate current.
type Manager struct {
	node    Node
	want    policy.Certificate
	account acme.Account
	http    *http.Client
	// readFiles reads the CA and EAB files. It is nil once that has succeeded.
	readFiles func() error
	// notBefore is the end of the CA's last Retry-After, for when the state cannot hold it. Only Run uses it.
	notBefore int64

	mu      sync.Mutex
	leaf    *x509.Certificate // in use; nil before the first
	problem error             // of this node's last attempt
}

// New returns a Manager for a valid Config. It fails if it cannot read the CA or EAB file.
func New(c *Config, node Node) (*Manager, error) {
	m := NewDeferred(c, node)
	if err := m.readFiles(); err != nil {
		return nil, err
	}
	return m, nil
}

// NewDeferred is like New, but reads the files only when a certificate is due. It orders none while they are broken.
func NewDeferred(c *Config, node Node) *Manager {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, MaxResponseHeaderBytes: maxHeaderBytes}
	if node.Proxy != nil {
		transport.Proxy = node.Proxy.For
	}

	m := &Manager{node: node, want: c.wantedCertificate(), http: &http.Client{Transport: boundedTransport{transport}, Timeout: requestTimeout}}
	if c.Email != "" {
		m.account.Contact = []string{"mailto:" + c.Email}
	}

	m.readFiles = func() error { return m.useFiles(c, transport) }
	return m
}

// useFiles gives the transport the certificates in the CA file, and the account the key in the EAB file.
func (m *Manager) useFiles(c *Config, transport *http.Transport) error {
	if c.CA != "" {
		text, err := os.ReadFile(c.CA)
		if err == nil {
			text, err = textfile.Decode(text, c.CA)
		}
		if err != nil {
			return fmt.Errorf("acme.ca: %w", err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return fmt.Errorf("acme.ca: %s has no PEM certificate", c.CA)
		}
	}

	if c.EAB != nil {
		key, err := os.ReadFile(c.EAB.KeyFile)
		if err == nil {
			key, err = textfile.Decode(key, c.EAB.KeyFile)
		}
		if err == nil {
			key, err = base64.RawURLEncoding.DecodeString(strings.Trim(string(key), "= \r\n"))
		}
		if err != nil {
			return fmt.Errorf("acme.eab.keyFile must hold the HMAC key in base64url: %w", err)
		}
		m.account.ExternalAccountBinding = &acme.ExternalAccountBinding{KID: c.EAB.ID, Key: key}
	}

	m.readFiles = nil
	return nil
}

// Expires returns when the certificate in use expires, or the Unix epoch before the first is issued.
func (m *Manager) Expires() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.leaf == nil {
		return time.Unix(0, 0)
	}
	return m.leaf.NotAfter
}

// Problem returns the reason why a due certificate has not been issued, or nil.
func (m *Manager) Problem() error {
	stored, _ := m.node.State().Certificates.Get(m.want.ID)
	m.mu.Lock()
	defer m.mu.Unlock()

	if stored.Failures == 0 {
		return m.problem
	}

	err := cmp.Or(m.problem, errFailedElsewhere)
	if next := m.node.Clock.Wall(stored.Until); stored.Holder == "" && next.After(time.Now()) {
		return fmt.Errorf("%w; the next attempt is after %s", err, next.UTC().Format(time.RFC3339))
	}
	return err
}

// LoadCertificate starts using the certificate stored in s, if it differs from the one in use.
func (m *Manager) LoadCertificate(s *policy.State) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	stored, _ := s.Certificates.Get(m.want.ID)
	if len(stored.Chain) == 0 || (m.leaf != nil && bytes.Equal(m.leaf.Raw, stored.Chain[0])) {
		return nil
	}

	key, err := m.openKey(stored.Sealed)
	if err != nil {
		return err
	}

	leaf, err := x509.ParseCertificate(stored.Chain[0])
	if err != nil {
		return err
	}

	m.leaf, m.problem = leaf, nil
	m.node.Use(&tls.Certificate{Certificate: stored.Chain, PrivateKey: key, Leaf: leaf})
	m.node.Log.Info("using a certificate from ACME", "names", stored.Names, "expires", leaf.NotAfter)
	return nil
}

// Run loads new certificates from the state, and orders one whenever it is due and no other node is ordering it. It
// returns when ctx is done.
func (m *Manager) Run(ctx context.Context) {
	var until int64 // the stored Until after this node's last attempt
	for timing.Sleep(ctx, pollInterval) {
		s := m.node.State()
		stored, _ := s.Certificates.Get(m.want.ID)
		switch err := m.LoadCertificate(s); {
		case err != nil:
			m.setProblem(err)
		case s.Index > 0 && m.renewalDue(stored, m.node.Clock.Now(s)):
			if m.readFiles != nil {
				err = m.readFiles()
			}
			if err == nil {
				err = m.renew(ctx, stored.Expires)
			}
			if ctx.Err() == nil {
				m.setProblem(err)
			}
			stored, _ = m.node.State().Certificates.Get(m.want.ID)
			until = stored.Until
		case stored.Until != until: // another node has tried since
			m.setProblem(nil)
		}
	}
}

// renewalDue reports whether the certificate is missing or has less than a third of its lifetime left, and an order may
// start.
func (m *Manager) renewalDue(stored policy.Certificate, now int64) bool {
	if (now < stored.Until && stored.Holder != m.node.Label) || now < m.notBefore {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(stored.Chain) == 0 || time.Until(m.leaf.NotAfter) < m.leaf.NotAfter.Sub(m.leaf.NotBefore)/3
}

// setProblem records the result of an attempt, and logs an error unless it repeats the previous one.
func (m *Manager) setProblem(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil && len(err.Error()) > maxProblemLength { // it may quote the CA, and is shown as a warning
		err = fmt.Errorf("%.*v…", maxProblemLength, err)
	}
	if err != nil && (m.problem == nil || m.problem.Error() != err.Error()) {
		m.node.Log.Warn("cannot get a certificate from ACME; will retry", "names", m.want.Names, "error", err)
	}
	m.problem = err
}
