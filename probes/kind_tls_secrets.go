package probes

import (
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// loadTrust loads the CAs, pins and client certificate that a monitor names into t.
func (t *Target) loadTrust(m monitor.TLSTrust) error {
	if m.CA != nil {
		text, err := t.openSecret(m.CA)
		if err != nil {
			return err
		}
		parsed := t.PEMs.parse(text)
		if parsed.roots == nil {
			return notSent("not probed: secret %q contains no certificate; store the CA certificates in it as PEM", m.CA.Secret)
		}
		t.Roots, t.caSecret = parsed.roots, m.CA.Secret
	}

	if pin := t.Check.Monitor.Pin(); pin != nil {
		text, err := t.openSecret(pin)
		if err != nil {
			return err
		}

		t.pins = t.PEMs.parse(text).keys
		if t.pins == nil {
			return notSent("not probed: secret %q contains no certificate or public key; store the servers' certificates in it as PEM", pin.Secret)
		}
	}

	t.clientCert = nil
	if m.ClientCertificate != nil {
		text, err := t.openSecret(m.ClientCertificate)
		if err != nil {
			return err
		}
		parsed := t.PEMs.parse(text)
		if parsed.identity == nil {
			return notSent("not probed: secret %q needs a certificate and its key, both as unencrypted PEM", m.ClientCertificate.Secret)
		}
		t.clientCert = parsed.identity
	}

	return nil
}

// PEMCache caches the parsed contents of PEM secrets, because validating an RSA key takes longer than using it. The zero
// value is ready to use.
type PEMCache struct {
	mu     sync.Mutex
	parsed map[[sha256.Size]byte]parsedPEM
}

// parsedPEM holds the certificates and keys found in a PEM secret.
type parsedPEM struct {
	roots    *x509.CertPool   // nil if there is no certificate
	identity *tls.Certificate // nil unless there is a certificate with its private key
	keys     []publicKey      // those of the certificates, and bare public keys
}

// publicKey is implemented by the standard library's public keys.
type publicKey interface{ Equal(crypto.PublicKey) bool }

// maxCachedPEMs limits the cache. It is emptied when it would grow larger.
const maxCachedPEMs = 1000

// parse returns the parsed text, from the cache if possible. A nil p caches nothing.
func (p *PEMCache) parse(text string) parsedPEM {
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

	if p.parsed == nil || len(p.parsed) >= maxCachedPEMs {
		p.parsed = map[[sha256.Size]byte]parsedPEM{}
	}

	p.parsed[key] = found
	return found
}

// parsePEM extracts the certificates and keys from a secret, and skips invalid blocks.
func parsePEM(secret string) (found parsedPEM) {
	// Pasted or concatenated files may have indentation and byte-order marks. The files that MySQL generates end in a
	// zero byte, which would hide the first line of the next.
	var text []byte
	for line := range strings.Lines(secret) {
		text = append(append(text, strings.Trim(line, "\ufeff\x00 \t\r\n")...), '\n')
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
