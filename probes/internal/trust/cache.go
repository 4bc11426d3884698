// Package trust reads the system's certificate authorities, and remembers which chains have been verified.
package trust

import (
	"crypto/sha256"
	"crypto/x509"
	"net"
	"sync"
	"time"
	"weak"
)

// maxVerified limits a Cache to a few megabytes.
const maxVerified = 1 << 15

// A Cache remembers successful verifications. The zero value is ready to use.
type Cache struct {
	mu       sync.Mutex
	verified map[cacheKey]validity
}

// A Request holds everything besides the time on which a verification depends.
type Request struct {
	Chain      []*x509.Certificate // as the server sent it
	Name       string
	Roots      *x509.CertPool // nil: the platform's verifier, whose results are not remembered
	CommonName bool           // the leaf's common name counts as an alternative name
}

type cacheKey struct {
	chain      [sha256.Size]byte
	name       string
	roots      weak.Pointer[x509.CertPool] // so that a replaced pool is freed
	commonName bool
}

// validity is the period in which all certificates of a verified chain are valid, including its root.
type validity struct{ from, until time.Time }

// Verify returns an error unless the request's chain is valid at the given time.
func (c *Cache) Verify(r Request, now time.Time) error {
	if r.Roots == nil {
		_, err := r.verify(now)
		return err
	}

	key := r.key()
	c.mu.Lock()
	v, ok := c.verified[key]
	c.mu.Unlock()
	if ok && !now.Before(v.from) && !now.After(v.until) {
		return nil
	}

	v, err := r.verify(now)
	if err == nil {
		c.add(key, v)
	}
	return err
}

// add remembers a verification, in place of a random one if the cache is full.
func (c *Cache) add(key cacheKey, v validity) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.verified == nil {
		c.verified = map[cacheKey]validity{}
	}

	for other := range c.verified {
		if len(c.verified) < maxVerified {
			break
		}
		delete(c.verified, other)
	}
	c.verified[key] = v
}

func (r *Request) key() cacheKey {
	h := sha256.New()
	for _, c := range r.Chain {
		h.Write(c.Raw) // DER includes its length
	}
	return cacheKey{[sha256.Size]byte(h.Sum(nil)), r.Name, weak.Make(r.Roots), r.CommonName}
}

// verify checks the chain, and returns the period for which the result holds.
func (r *Request) verify(now time.Time) (validity, error) {
	leaf := r.Chain[0]
	if r.CommonName {
		named := *leaf
		if ip := net.ParseIP(leaf.Subject.CommonName); ip != nil {
			named.IPAddresses = []net.IP{ip}
		} else {
			named.DNSNames = []string{leaf.Subject.CommonName}
		}
		leaf = &named
	}

	intermediates := x509.NewCertPool()
	for _, c := range r.Chain[1:] {
		intermediates.AddCert(c)
	}

	chains, err := leaf.Verify(x509.VerifyOptions{DNSName: r.Name, Roots: r.Roots, Intermediates: intermediates, CurrentTime: now})
	if err != nil {
		return validity{}, err
	}

	v := validity{leaf.NotBefore, leaf.NotAfter}
	for _, c := range chains[0] {
		if c.NotBefore.After(v.from) {
			v.from = c.NotBefore
		}
		if c.NotAfter.Before(v.until) {
			v.until = c.NotAfter
		}
	}
	return v, nil
}
