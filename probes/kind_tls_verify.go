package probes

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/internal/trust"
)

// verifyChain checks a server's certificates against the monitor's pins, or else against its CAs and name.
func (t *Target) verifyChain(chain []*x509.Certificate, name string) error {
	leaf := chain[0]
	if t.pins != nil {
		if t.isPinned(leaf.PublicKey) {
			return nil
		}
		return fail(monitor.CauseCertificate, health.TLSUntrusted, "the server's certificate is not pinned; add it to secret %q if the monitor should trust it", t.Check.Monitor.Pin().Secret)
	}

	r := trust.Request{Chain: chain, Name: name, Roots: t.Roots, CommonName: commonNameOnly(leaf) && t.Check.Monitor.LegacyTLS()}
	switch {
	case t.prober == nil:
		return new(trust.Cache).Verify(r, time.Now())
	case t.Roots == nil:
		return t.prober.verifyWithBundle(r)
	}
	return t.prober.chains.Verify(r, time.Now())
}

// How often the system's CA bundle is checked for changes: always, and before a server is called untrusted.
const (
	bundleCheck          = 5 * time.Second
	bundleCheckUntrusted = 200 * time.Millisecond
)

// verifyWithBundle verifies a chain against the system's authorities.
func (p *Prober) verifyWithBundle(r trust.Request) error {
	r.Roots, _ = p.bundle.Roots(bundleCheck)
	err := p.chains.Verify(r, time.Now())
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); !untrusted {
		return err
	}

	roots, found := p.bundle.Roots(bundleCheckUntrusted)
	switch {
	case !found:
		return errNoBundle
	case roots == r.Roots:
		return err
	}

	r.Roots = roots
	return p.chains.Verify(r, time.Now())
}

// isPinned reports whether key is one of the target's pinned public keys.
func (t *Target) isPinned(key crypto.PublicKey) bool {
	return slices.ContainsFunc(t.pins, func(pin publicKey) bool { return pin.Equal(key) })
}

// commonNameOnly reports whether a certificate has a common name but no DNS or IP alternative names.
func commonNameOnly(c *x509.Certificate) bool {
	return c != nil && c.Subject.CommonName != "" && len(c.DNSNames) == 0 && len(c.IPAddresses) == 0
}

// allowLegacy extends cfg for legacyTLS. RC4 and 3DES stay off.
func (t *Target) allowLegacy(cfg *tls.Config) {
	cfg.MinVersion, cfg.Renegotiation = tls.VersionTLS10, tls.RenegotiateOnceAsClient
	// With a post-quantum key, the ClientHello needs two packets, which some firewalls stall.
	cfg.CurvePreferences = []tls.CurveID{tls.X25519, tls.CurveP256, tls.CurveP384, tls.CurveP521}
	if t.clientCert != nil {
		// Under TLS 1.3, a server that wants the certificate only for some paths needs post-handshake
		// authentication, which crypto/tls lacks.
		cfg.MaxVersion = tls.VersionTLS12
	}

	for _, s := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		if !strings.Contains(s.Name, "RC4") && !strings.Contains(s.Name, "3DES") {
			cfg.CipherSuites = append(cfg.CipherSuites, s.ID)
		}
	}
}

// handshakeStage is how far the last TLS handshake got.
type handshakeStage int

const (
	noHandshake handshakeStage = iota
	helloSent
	certificateSeen
	certificateRequested
)

// adviseTLS adds the likely cause to an error of crypto/tls, which has no types for them.
func (t *Target) adviseTLS(f failure) failure {
	text := f.text
	legacy := t.Check.Monitor.LegacyTLS()
	refused := text == "tls: handshake failure" || text == "tls: insufficient security level"
	version := text == "tls: protocol version not supported" || strings.HasPrefix(text, "tls: server selected unsupported protocol version")
	switch {
	case t.stage == noHandshake:
	case text == "tls: no renegotiation" && !legacy:
		return failure{f.cause, health.TLSRenegotiation, "tls: the server asks for renegotiation, usually to get a client certificate; set legacyTLS: true"}
	case version && !legacy:
		return failure{f.cause, health.TLSVersion, "tls: the server supports neither TLS 1.2 nor 1.3; upgrade it, or set legacyTLS: true"}
	case version && t.clientCert != nil:
		return failure{f.cause, health.TLSVersion, "tls: no version in common; legacyTLS with a clientCertificate offers only TLS 1.0 to 1.2"}
	case refused && t.stage == helloSent && !legacy:
		return failure{f.cause, health.TLSCiphers, "tls: the server refuses our cipher suites or sni; if it needs RSA key exchange, set legacyTLS: true"}
	case refused && t.stage == helloSent:
		return failure{f.cause, health.TLSCiphers, "tls: the server refuses our cipher suites or sni; enable ECDHE at the server, or check sni"}
	case t.stage == certificateRequested && t.clientCert == nil && (refused || text == "tls: certificate required" || text == "tls: bad certificate"):
		return failure{f.cause, health.TLSClientCertificate, "tls: the server requires a client certificate; set clientCertificate"}
	}

	return f
}

// adviseStalledHandshake returns what to add to the message of a timeout, if that came before the server's certificate.
func (t *Target) adviseStalledHandshake() string {
	switch {
	case t.stage != helloSent || t.Trace == nil || t.Trace.TLS == 0:
		return ""
	case t.Check.Monitor.LegacyTLS():
		return " in the TLS handshake"
	}
	return " in the TLS handshake; if other clients work, set legacyTLS: true for a shorter ClientHello"
}

// invalidReason says why a chain of certificates is not valid. The library's own texts may quote the certificate.
func invalidReason(reason x509.InvalidReason) string {
	switch reason {
	case x509.NotAuthorizedToSign, x509.CANotAuthorizedForExtKeyUsage:
		return "its issuer may not sign it"
	case x509.IncompatibleUsage:
		return "its key usage does not allow a server"
	case x509.TooManyIntermediates:
		return "its chain is longer than an issuer allows"
	case x509.NameMismatch:
		return "its issuer's name does not match the next certificate"
	case x509.CANotAuthorizedForThisName, x509.TooManyConstraints, x509.UnconstrainedName, x509.NameConstraintsWithoutSANs:
		return "its issuer's name constraints do not allow it"
	}

	return "no chain to a trusted authority meets its policies"
}

// describeHostnameError returns the message for a certificate that is not valid for the requested name.
func (t *Target) describeHostnameError(e x509.HostnameError) string {
	switch m := &t.Check.Monitor; {
	case !commonNameOnly(e.Certificate) || m.LegacyTLS():
		key := "sni"
		if m.HTTPS != nil && m.HTTPS.SNI == m.HTTPS.Host { // sni defaults to host
			key = "host"
		}
		return "certificate is not valid for " + e.Host + "; install one that is, or set " + key + " if clients use another name"
	case m.MySQL != nil || m.Postgres != nil:
		return "certificate has only a common name, no subject alternative name; reissue it, pin it, or set legacyTLS: true"
	}
	return "certificate has only a common name, no subject alternative name; reissue it, or set legacyTLS: true"
}

const unknownAuthorityText = "certificate signed by an unknown authority; to trust a private CA, set ca: {secret: NAME}"

// describeUnknownAuthority returns the message for a chain that leads to no trusted CA.
func (t *Target) describeUnknownAuthority() string {
	const incomplete = ", and the server sent no intermediate certificate; have it send its full chain"
	leafOnly := len(t.chain) == 1 && !bytes.Equal(t.chain[0].RawIssuer, t.chain[0].RawSubject)

	switch {
	case t.caSecret != "" && leafOnly:
		return fmt.Sprintf("certificate signed by none of the authorities in secret %q%s, or add its issuer to the secret", t.caSecret, incomplete)
	case t.caSecret != "":
		return fmt.Sprintf("certificate signed by none of the authorities in secret %q", t.caSecret)
	case leafOnly:
		return "certificate signed by an unknown authority" + incomplete + ", or set ca: {secret: NAME} if you run the CA"
	}
	return unknownAuthorityText
}

// describeValidity returns the reason and the message for a certificate that has expired or is not valid yet. That may be
// the server's own, or one of its issuers.
func (t *Target) describeValidity(c *x509.Certificate) (reason uint16, text string) {
	reason = health.TLSIssuerExpired
	var subject, remedy string
	switch {
	case len(t.chain) == 0 || c.Equal(t.chain[0]):
		reason = health.TLSExpired
		subject = "certificate"
		remedy = "renew it at the server"
	case slices.ContainsFunc(t.chain, c.Equal) && !bytes.Equal(c.RawIssuer, c.RawSubject):
		subject = "an intermediate certificate"
		remedy = "install the CA's current chain at the server"
	default:
		subject = "the CA's certificate"
		remedy = "replace it in the monitor's ca or the node's trust store"
	}

	if time.Now().Before(c.NotBefore) {
		return health.TLSNotYetValid, subject + " is not valid until " + c.NotBefore.UTC().Format(time.DateOnly) + "; is this node's clock right?"
	}
	return reason, subject + " expired on " + c.NotAfter.UTC().Format(time.DateOnly) + "; " + remedy
}
