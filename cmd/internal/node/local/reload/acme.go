package reload

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
)

// ACME keeps the certificate of the listeners that get theirs from ACME. It does nothing if there are none.
type ACME struct {
	manager *acme.Manager // nil unless ACME is configured
}

// OpenACME gives the listeners that use ACME a certificate: the one in the stored state, which may be nil, or else a
// temporary one. It sets node.Use itself. Unlike [Open], it writes to the data directory.
func (f *Files) OpenACME(
	cfg nodeconfig.Config, node acme.Node, dir *datadir.Dir, stored *policy.State, reg prometheus.Registerer,
) (*ACME, error) {
	a := new(ACME)
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_acme_renewal_failing",
		Help: "1 while this node's ACME certificate is due, and cannot be issued or renewed.",
	}, func() float64 { return float64(len(a.Warnings())) }))
	if cfg.ACME == nil {
		return a, nil
	}

	cert := new(Certificate)
	node.Use = func(issued *tls.Certificate) {
		cert.Set(issued)
		_ = dir.Remove(datadir.TemporaryCertFile) // it does no harm if it stays
	}
	a.manager = acme.NewDeferred(cfg.ACME, node)

	if cfg.ACMEForAPI() {
		f.API = cert
		reg.MustRegister(ExpiryGauge("api", a.manager.Expires))
	}
	if cfg.ACMEForDNS() {
		f.DNS = cert
		reg.MustRegister(ExpiryGauge("dns", a.manager.Expires))
	}
	if stored != nil && a.manager.LoadCertificate(stored) == nil && cert.Current() != nil {
		return a, nil
	}

	temporary, err := a.manager.TemporaryCertificate()
	if err != nil {
		return nil, err
	}

	cert.Set(temporary)
	f.log.Info("serving a self-signed certificate until ACME issues one; pass its file to --ca",
		"file", dir.Path(datadir.TemporaryCertFile))

	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: temporary.Leaf.Raw})
	if err := dir.Write(datadir.TemporaryCertFile, text); err != nil {
		f.log.Error("could not save the self-signed certificate", "error", err)
	}
	return a, nil
}

// Run obtains and renews the ACME certificate, if one is configured, until ctx is done.
func (a *ACME) Run(ctx context.Context) error {
	if a.manager != nil {
		a.manager.Run(ctx)
	}
	return nil
}

// Warnings returns a warning while the ACME certificate cannot be issued.
func (a *ACME) Warnings() []string {
	if a.manager != nil {
		if err := a.manager.Problem(); err != nil {
			return []string{fmt.Sprintf("cannot get a certificate from ACME: %v", err)}
		}
	}
	return nil
}
