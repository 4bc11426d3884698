package acme

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"time"
)

// newKey generates a P-256 key, and also returns it sealed for storage in the state.
func (m *Manager) newKey() (key *ecdsa.PrivateKey, sealed []byte, err error) {
	if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, nil, err
	}
	sealed, err = m.node.Seal(m.want.SealName(), der)
	return key, sealed, err
}

// openKey unseals a key that newKey sealed.
func (m *Manager) openKey(sealed []byte) (*ecdsa.PrivateKey, error) {
	der, err := m.node.Open(m.want.SealName(), sealed)
	if err != nil {
		return nil, err
	}

	parsed, err := x509.ParsePKCS8PrivateKey(der)
	key, ok := parsed.(*ecdsa.PrivateKey)
	if err == nil && !ok {
		err = fmt.Errorf("the stored key is a %T, not an ECDSA key", parsed)
	}
	return key, err
}

// TemporaryCertificate makes a self-signed certificate for the names and loopback. With it, an operator can reach the API to
// import the zone that the real certificate depends on.
func (m *Manager) TemporaryCertificate() (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: "Meridian temporary certificate"},
		DNSNames:    append([]string{"localhost"}, m.want.Names...),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().AddDate(1, 0, 0),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}

	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}
