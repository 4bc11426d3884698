package probes

import (
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// trust takes up the authorities and the certificate that a monitor names.
func (t *Target) trust(m policy.TLSTrust) error {
	if m.CA != nil {
		text, err := t.open(m.CA)
		if err != nil {
			return err
		}
		parsed := t.PEMs.read(text)
		if parsed.roots == nil {
			return refuse("not probed: secret %q contains no certificate; store the CA certificates in it as PEM", m.CA.Secret)
		}
		t.Roots, t.authorities = parsed.roots, m.CA.Secret
	}
	if pin := t.Check.Monitor.Pin(); pin != nil {
		text, err := t.open(pin)
		if err != nil {
			return err
		}
		if t.pins = t.PEMs.read(text).keys; t.pins == nil {
			return refuse("not probed: secret %q contains no certificate or public key; store the servers' own in it as PEM", pin.Secret)
		}
	}
	t.identity = nil
	if m.ClientCertificate != nil {
		text, err := t.open(m.ClientCertificate)
		if err != nil {
			return err
		}
		parsed := t.PEMs.read(text)
		if parsed.identity == nil {
			return refuse("not probed: secret %q needs a certificate and its key, both as unencrypted PEM", m.ClientCertificate.Secret)
		}
		t.identity = parsed.identity
	}
	return nil
}

// PEMs remembers what is in secrets that were read lately: to check an RSA key takes longer than to use it.
type PEMs struct {
	mu     sync.Mutex
	parsed map[[sha256.Size]byte]parsedPEM
}

type parsedPEM struct {
	roots    *x509.CertPool   // nil: it has no certificate in it
	identity *tls.Certificate // nil: it has not both a certificate and its key in it
	keys     []publicKey      // those of its certificates, and bare ones
}

// publicKey is implemented by the standard library's public keys.
type publicKey interface{ Equal(crypto.PublicKey) bool }

// maxPEMs is how many texts are remembered; with one more all are forgotten.
const maxPEMs = 1000

// read parses a text. The nil PEMs remembers nothing.
func (p *PEMs) read(text string) parsedPEM {
	if p == nil {
		return parsePEM(text)
	}
	key := sha256.Sum256([]byte(text))
	p.mu.Lock()
	found, ok := p.parsed[key]
	p.mu.Unlock()
	if ok {
		return found
	}
	found = parsePEM(text)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.parsed == nil || len(p.parsed) >= maxPEMs {
		p.parsed = map[[sha256.Size]byte]parsedPEM{}
	}
	p.parsed[key] = found
	return found
}

func parsePEM(secret string) (found parsedPEM) {
	var text []byte
	for line := range strings.Lines(secret) { // as it is after a copy from another file, or from several with byte-order marks
		text = append(append(text, strings.Trim(line, "\ufeff \t\r\n")...), '\n')
	}
	if roots := x509.NewCertPool(); roots.AppendCertsFromPEM(text) {
		found.roots = roots
	}
	if identity, err := tls.X509KeyPair(text, text); err == nil {
		found.identity = &identity
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		var key any
		switch block.Type {
		case "CERTIFICATE":
			if c, err := x509.ParseCertificate(block.Bytes); err == nil {
				key = c.PublicKey
			}
		case "PUBLIC KEY":
			key, _ = x509.ParsePKIXPublicKey(block.Bytes)
		}
		if key, ok := key.(publicKey); ok {
			found.keys = append(found.keys, key)
		}
	}
	return found
}
