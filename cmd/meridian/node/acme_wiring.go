package node

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/acme"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/reload"
	"github.com/meridian-gtm/meridian/policy/dnszone"
)

// openACME gives the listeners that use ACME a certificate: the one in the journal, or else a temporary one.
func (n *Node) openACME() error {
	n.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_acme_renewal_failing", Help: "1 while this node's ACME certificate is due, and cannot be issued or renewed.",
	}, func() float64 { return float64(len(n.acmeWarnings())) }))
	if n.cfg.ACME == nil {
		return nil
	}

	cert := new(reload.Certificate)
	n.acme = acme.NewDeferred(n.cfg.ACME, acme.Node{
		Label: n.cfg.Node, Log: n.log, State: n.State, Propose: n.Propose, Seal: n.dir.Seal, Open: n.dir.Unseal, Behind: n.serversBehind, Clock: n.clock,
		Proxy: n.cfg.Proxy,
		Use: func(issued *tls.Certificate) {
			cert.Set(issued)
			_ = n.dir.Remove(datadir.TemporaryCertFile) // it does no harm if it stays
		},
	})

	if n.cfg.ACMEForAPI() {
		n.apiCert = cert
		n.registry.MustRegister(reload.ExpiryGauge("api", n.acme.Expires))
	}
	if n.cfg.ACMEForDNS() {
		n.dnsCert = cert
		n.registry.MustRegister(reload.ExpiryGauge("dns", n.acme.Expires))
	}
	if n.journal.Initial != nil && n.acme.LoadCertificate(n.journal.Initial) == nil && cert.Current() != nil {
		return nil
	}

	temporary, err := n.acme.TemporaryCertificate()
	if err != nil {
		return err
	}

	cert.Set(temporary)
	n.log.Info("serving a self-signed certificate until ACME issues one; pass its file to --ca", "file", n.dir.Path(datadir.TemporaryCertFile))
	if err := n.dir.Write(datadir.TemporaryCertFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: temporary.Leaf.Raw})); err != nil {
		n.log.Error("could not save the self-signed certificate", "error", err)
	}
	return nil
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
func (n *Node) serversBehind(ctx context.Context, zone dnszone.Name) (servers []string) {
	s := n.State()
	for _, p := range n.Settle(ctx, s.Index) {
		if p.Reachable && p.PublishedAt.IsZero() {
			servers = append(servers, p.Node)
		}
	}
	return append(servers, n.outgoing.SecondariesBehind(ctx, s, zone)...)
}
