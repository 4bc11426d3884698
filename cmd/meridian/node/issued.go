package node

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/acme"
	"github.com/meridian-gtm/meridian/policy"
)

// acmeAPI reports whether the API uses the ACME certificate. Certificate files take precedence.
func (c *Config) acmeAPI() bool { return c.ACME.Serves(acme.API) && c.API.TLS == nil }

// acmeDNS reports whether DNS over TLS uses the ACME certificate. Certificate files take precedence.
func (c *Config) acmeDNS() bool {
	t := c.DNS.TLS
	return c.ACME.Serves(acme.DNS) && len(t.Listen) > 0 && t.Cert == "" && t.Key == ""
}

// HTTPS reports whether the API uses TLS.
func (c *Config) HTTPS() bool { return c.API.TLS != nil || c.acmeAPI() }

// validateDNS is DNS.Validate, but needs no certificate files if ACME provides the certificate.
func (c *Config) validateDNS() error {
	dns := c.DNS
	if c.acmeDNS() {
		dns.TLS.Certificate = func() *tls.Certificate { return nil }
	}
	return dns.Validate()
}

func (c *Config) validateACME(p *policy.Problems) {
	switch {
	case c.ACME == nil:
		return
	case c.Role == RoleAgent:
		p.Add("/acme", "an agent does not serve TLS; remove acme")
	case !c.acmeAPI() && !c.acmeDNS():
		p.Add("/acme", "no listener would use the certificate; check acme.for, remove the certificate files, or set dns.tls.listen")
	case c.acmeAPI() && c.API.Insecure && len(c.ACME.For) == 0:
		p.Add("/acme", "this turns on HTTPS for the API; remove api.insecure, or keep plain HTTP with for: [dns]")
	}
	c.ACME.Validate(p)
}

// openACME gives the listeners that use ACME a certificate: the one in the journal, or else a temporary one.
func (n *Node) openACME() (err error) {
	n.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_acme_renewal_failing", Help: "1 while this node's ACME certificate is due and cannot be issued.",
	}, func() float64 { return float64(len(n.acmeWarnings())) }))
	if n.cfg.ACME == nil {
		return nil
	}
	cert := new(certificate)
	n.acme, err = acme.New(n.cfg.ACME, acme.Node{
		Label: n.cfg.Node, Log: n.log, State: n.State, Propose: n.Propose, Seal: n.keeper.Seal, Open: n.keeper.open, Behind: n.serversBehind,
		Use: func(issued *tls.Certificate) {
			cert.set(issued)
			_ = n.keeper.remove(temporaryFile) // it does no harm if it stays
		},
	})
	if err != nil {
		return err
	}
	if n.cfg.acmeAPI() {
		n.apiCert = cert
		n.registry.MustRegister(expiry("api", n.acme.Expires))
	}
	if n.cfg.acmeDNS() {
		n.dnsCert = cert
		n.registry.MustRegister(expiry("dns", n.acme.Expires))
	}
	if n.journal.journalled != nil && n.acme.Take(n.journal.journalled) == nil && cert.current() != nil {
		return nil
	}
	temporary, err := n.acme.Temporary()
	if err != nil {
		return err
	}
	cert.set(temporary)
	n.log.Info("serving a self-signed certificate until ACME issues one; pass its file to --ca", "file", n.keeper.path(temporaryFile))
	return n.keeper.write(temporaryFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: temporary.Leaf.Raw}))
}

// keepCertificate obtains and renews the ACME certificate, if one is configured, until ctx is done.
func (n *Node) keepCertificate(ctx context.Context) error {
	if n.acme != nil {
		n.acme.Run(ctx)
	}
	return nil
}

// acmeWarnings returns a warning while the ACME certificate cannot be issued.
func (n *Node) acmeWarnings() []string {
	if n.acme != nil {
		if err := n.acme.Problem(); err != nil {
			return []string{fmt.Sprintf("cannot get a certificate from ACME: %v", err)}
		}
	}
	return nil
}

// serversBehind lists the reachable nodes and the secondaries that do not yet serve a zone as this node has it.
func (n *Node) serversBehind(ctx context.Context, zone policy.Name) (servers []string) {
	s := n.State()
	for _, p := range n.Settle(ctx, s.Index) {
		if p.Reachable && p.PublishedAt.IsZero() {
			servers = append(servers, p.Node)
		}
	}
	return append(servers, n.outgoing.secondariesBehind(ctx, s, zone)...)
}
