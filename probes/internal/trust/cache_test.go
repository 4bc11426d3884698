package trust

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"
)

// newChain returns a request for a leaf that is valid for a day around now, under a root that is valid for an hour.
func newChain(t *testing.T, now time.Time) Request {
	public, key, _ := ed25519.GenerateKey(rand.Reader)
	root := &x509.Certificate{
		Subject: pkix.Name{CommonName: "root"}, IsCA: true, BasicConstraintsValid: true, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
	}
	sign := func(c *x509.Certificate) *x509.Certificate {
		der, err := x509.CreateCertificate(rand.Reader, c, root, public, key)
		if err == nil {
			c, err = x509.ParseCertificate(der)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}

	leaf := sign(&x509.Certificate{Subject: pkix.Name{CommonName: "www.example.com"}, NotBefore: now.Add(-24 * time.Hour), NotAfter: now.Add(24 * time.Hour)})
	r := Request{Chain: []*x509.Certificate{leaf}, Name: "www.example.com", Roots: x509.NewCertPool(), CommonName: true}
	r.Roots.AddCert(sign(root))
	return r
}

func TestCacheHoldsOnlyForTheSameRequest(t *testing.T) {
	var c Cache
	now := time.Now()
	good, other := newChain(t, now), newChain(t, now)
	if err := c.Verify(good, now); err != nil {
		t.Fatal(err)
	}

	for name, change := range map[string]func(*Request, *time.Time){
		"another chain":         func(r *Request, _ *time.Time) { r.Chain = other.Chain },
		"another name":          func(r *Request, _ *time.Time) { r.Name = "api.example.com" },
		"other roots":           func(r *Request, _ *time.Time) { r.Roots = other.Roots },
		"no common names":       func(r *Request, _ *time.Time) { r.CommonName = false },
		"the root has expired":  func(_ *Request, at *time.Time) { *at = now.Add(2 * time.Hour) },
		"the clock is set back": func(_ *Request, at *time.Time) { *at = now.Add(-2 * time.Hour) },
	} {
		r, at := good, now
		change(&r, &at)
		for range 2 {
			if c.Verify(r, at) == nil {
				t.Errorf("%s: the chain is accepted", name)
			}
		}
	}

	good.Chain[0].Signature = nil // only a new verification would notice
	if err := c.Verify(good, now); err != nil {
		t.Errorf("the same chain was verified again: %v", err)
	}
}

func TestCacheIsBounded(t *testing.T) {
	var c Cache
	for i := range maxVerified + 10 {
		c.add(cacheKey{chain: [32]byte{byte(i), byte(i >> 8)}}, validity{})
	}
	if len(c.verified) != maxVerified {
		t.Errorf("the cache has %d entries, want %d", len(c.verified), maxVerified)
	}
}
