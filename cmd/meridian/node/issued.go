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

// ACMEForAPI reports whether the API uses the ACME certificate. Certificate files take precedence.
func (c *Config) ACMEForAPI() bool { return c.ACME.Serves(acme.API) && c.API.TLS == nil }

// ACMEForDNS reports whether DNS over TLS uses the ACME certificate. Certificate files take precedence.
func (c *Config) ACMEForDNS() bool {
	t := c.DNS.TLS
	return c.ACME.Serves(acme.DNS) && len(t.Listen) > 0 && t.Cert == "" && t.Key == ""
}

// HTTPS reports whether the API uses TLS.
func (c *Config) HTTPS() bool { return c.API.TLS != nil || c.ACMEForAPI() }

// validateDNS is DNS.Validate, but needs no certificate files if ACME provides the certificate.
func (c *Config) validateDNS() error {
	dns := c.DNS
	if c.ACMEForDNS() {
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
	case !c.ACMEForAPI() && !c.ACMEForDNS():
		p.Add("/acme", "no listener would use the certificate; check acme.for, remove the certificate files, or set dns.tls.listen")
	case c.ACMEForAPI() && c.API.Insecure && len(c.ACME.For) == 0:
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
		Label: n.cfg.Node, Log: n.log, State: n.State, Propose: n.Propose, Seal: n.dir.Seal, Open: n.dir.unseal, Behind: n.serversBehind,
		Use: func(issued *tls.Certificate) {
			cert.set(issued)
			_ = n.dir.remove(temporaryCertFile) // it does no harm if it stays
		},
	})
	if err != nil {
		return err
	}
	if n.cfg.ACMEForAPI() {
		n.apiCert = cert
		n.registry.MustRegister(expiryGauge("api", n.acme.Expires))
	}
	if n.cfg.ACMEForDNS() {
		n.dnsCert = cert
		n.registry.MustRegister(expiryGauge("dns", n.acme.Expires))
	}
	if n.journal.initial != nil && n.acme.Take(n.journal.initial) == nil && cert.current() != nil {
		return nil
	}
	temporary, err := n.acme.Temporary()
	if err != nil {
		return err
	}
	cert.set(temporary)
	n.log.Info("serving a self-signed certificate until ACME issues one; pass its file to --ca", "file", n.dir.path(temporaryCertFile))
	return n.dir.write(temporaryCertFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: temporary.Leaf.Raw}))
}

// runACME obtains and renews the ACME certificate, if one is configured, until ctx is done.
func (n *Node) runACME(ctx context.Context) error {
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
