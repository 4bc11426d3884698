package acme

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const (
	// propagationTimeout is how long an order waits for nameservers to serve its proofs. A nameserver that is down must
	// not block the order.
	propagationTimeout = 2 * time.Minute
	maxAliases         = 8
)

// order runs one ACME order, and stores the certificate and its sealed key in result.
func (m *Manager) order(ctx context.Context, c *claim, result *change.FinishCertificate) (err error) {
	defer func() {
		if v := recover(); v != nil { // or the same response would crash each node in turn
			m.node.Log.Error("an ACME order panicked", "panic", v, "stack", string(debug.Stack()))
			err = errors.New("the CA's response caused an internal error; see the node's log")
		}
	}()
	defer m.http.CloseIdleConnections()

	client, err := m.login(ctx)
	if err != nil {
		return fmt.Errorf("registering an ACME account at %s: %w", m.want.Directory, err)
	}

	order, err := client.AuthorizeOrder(ctx, acme.DomainIDs(m.want.Names...))
	if err != nil {
		return fmt.Errorf("placing the order for the certificate: %w", err)
	}
	if err := m.solveChallenges(ctx, c, client, order); err != nil {
		return fmt.Errorf("proving control of the certificate's names to the CA: %w", err)
	}

	key, sealed, err := m.newKey()
	if err != nil {
		return err
	}

	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: m.want.Names}, key)
	if err != nil {
		return err
	}

	chain, _, err := client.CreateCertFromOrder(ctx, order, csr, true)
	if err != nil {
		return fmt.Errorf("fetching the certificate: %w", err)
	}

	leaf, err := x509.ParseCertificate(chain[0])
	if err != nil {
		return err
	}

	missing := slices.ContainsFunc(m.want.Names, func(name string) bool { return !slices.Contains(leaf.DNSNames, name) })
	if missing || !key.PublicKey.Equal(leaf.PublicKey) {
		return errors.New("the certificate that the CA issued is for other names or another key than this node requested")
	}

	result.Chain = chain
	result.Sealed = sealed
	result.Expires = leaf.NotAfter.UnixNano()
	return nil
}

// login returns a client for the cluster's account, which it registers if needed.
func (m *Manager) login(ctx context.Context) (*acme.Client, error) {
	stored, _ := m.node.State().Certificates.Get(m.want.ID)
	key, err := m.openKey(stored.Account)
	if err != nil {
		return nil, err
	}

	client := &acme.Client{Key: key, HTTPClient: m.http, DirectoryURL: m.want.Directory, UserAgent: "meridian", RetryBackoff: retryBackoff}
	if _, err = client.GetReg(ctx, ""); errors.Is(err, acme.ErrNoAccount) { // an account binding may work only once
		_, err = client.Register(ctx, &m.account, acme.AcceptTOS)
	}
	return client, err
}

// solveChallenges completes an order's dns-01 challenges. It publishes all proofs first, because a name and its
// wildcard share one record set, which the CA's resolver may cache.
func (m *Manager) solveChallenges(ctx context.Context, c *claim, client *acme.Client, order *acme.Order) error {
	if len(order.AuthzURLs) > len(m.want.Names) { // each would add a proof to the state
		return fmt.Errorf("the CA asks for %d proofs of domain control, but the certificate order has only %d names", len(order.AuthzURLs), len(m.want.Names))
	}

	var pending []*acme.Challenge
	zones := map[dnszone.Name]bool{}
	for _, url := range order.AuthzURLs {
		auth, err := client.GetAuthorization(ctx, url)
		if err != nil {
			return err
		}
		if auth.Status == acme.StatusValid {
			continue
		}

		challenge, zone, err := m.publishProof(ctx, c, client, auth)
		if err != nil {
			return err
		}
		pending, zones[zone] = append(pending, challenge), true
	}

	m.awaitPropagation(ctx, zones)
	for _, challenge := range pending {
		if _, err := client.Accept(ctx, challenge); err != nil {
			return err
		}
	}

	for _, url := range order.AuthzURLs {
		if _, err := client.WaitAuthorization(ctx, url); err != nil {
			return err
		}
	}

	_, err := client.WaitOrder(ctx, order.URI)
	return err
}

// publishProof adds the TXT record for one authorization, and returns its challenge and zone.
func (m *Manager) publishProof(ctx context.Context, c *claim, client *acme.Client, auth *acme.Authorization) (*acme.Challenge, dnszone.Name, error) {
	host := auth.Identifier.Value
	if !slices.Contains(m.want.Names, host) && !slices.Contains(m.want.Names, "*."+host) {
		return nil, "", fmt.Errorf("the CA asks for proof of control over %q, which is not in acme.names", host)
	}

	i := slices.IndexFunc(auth.Challenges, func(c *acme.Challenge) bool { return c.Type == "dns-01" })
	if i < 0 {
		return nil, "", fmt.Errorf("the CA offers no dns-01 challenge for %s", host)
	}

	text, err := client.DNS01ChallengeRecord(auth.Challenges[i].Token)
	if err != nil {
		return nil, "", err
	}

	name, zone, err := proofLocation(m.node.State(), host)
	if err != nil {
		return nil, "", err
	}
	return auth.Challenges[i], zone, c.extend(ctx, policy.CertificateChallenge{Name: name, Text: text})
}

// awaitPropagation waits until all nameservers of the zones serve the proofs, or for propagationTimeout.
func (m *Manager) awaitPropagation(ctx context.Context, zones map[dnszone.Name]bool) {
	ctx, cancel := context.WithTimeout(ctx, propagationTimeout)
	defer cancel()

	for zone := range zones {
		if warning := change.NegativeTTLWarning(m.node.State(), zone); warning != "" {
			m.node.Log.Warn(warning)
		}
		for behind := m.node.Behind(ctx, zone); len(behind) > 0; behind = m.node.Behind(ctx, zone) {
			if !timing.Sleep(ctx, pollInterval) {
				m.node.Log.Warn("some name servers lack the ACME challenge; trying anyway", "zone", zone, "servers", behind)
				return
			}
		}
	}
}

// proofLocation returns the name and zone for a host's TXT record. It follows CNAMEs within the cluster's zones.
func proofLocation(s *policy.State, host string) (name, zone dnszone.Name, err error) {
	if name, err = challengeName(host); err != nil {
		return "", "", err
	}

	for range maxAliases {
		z := s.ZoneFor(name)
		if z == nil {
			return "", "", fmt.Errorf("no zone here holds %s, so the ACME challenge record cannot be published; import its zone (meridian zone import FILE), or create a new one (meridian zone create ZONE)", name)
		}
		if o := z.Owner(name); o != nil && o.Find(dnszone.TypeCNAME) != nil {
			name = dnszone.Name(zonefile.Canonical(dnszone.TypeCNAME, o.Find(dnszone.TypeCNAME).Data[0]))
			continue
		}
		if s.Fetched.Has(z.Name.Key()) {
			return "", "", fmt.Errorf("%s is a secondary zone, so Meridian cannot add the ACME challenge record to it; on its primary, make %s a CNAME into a zone that Meridian owns", z.Name, name)
		}

		return name, z.Name, nil
	}

	return "", "", fmt.Errorf("the CNAME records at %s form a loop, or a chain of more than %d", name, maxAliases)
}
