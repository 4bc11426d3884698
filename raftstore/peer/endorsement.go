package peer

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"slices"
)

// A member that replaces its key signs a certificate for the new key with the old one, like the "new with old"
// certificate of RFC 4210, section 4.4. It presents these endorsements after its own certificate, newest first, and ends
// with a certificate of its first key. Members that know only an earlier key can thus recognize it. That works in one
// direction: whoever has just the earlier key proves nothing to a member that knows a later one.

// maxEndorsements is how many endorsements a member presents, and how many are read.
const maxEndorsements = 16

// Endorse makes next the successor of id, which has another key.
func (id *Identity) Endorse(next *Identity) error {
	serial, err := newSerial()
	if err != nil {
		return err
	}

	leaf := next.Certificate.Leaf
	template := &x509.Certificate{SerialNumber: serial, Subject: leaf.Subject, NotBefore: leaf.NotBefore, NotAfter: leaf.NotBefore.Add(AuthorityLifetime)}
	endorsement, err := x509.CreateCertificate(rand.Reader, template, id.Certificate.Leaf, leaf.PublicKey, id.Certificate.PrivateKey)
	if err != nil {
		return fmt.Errorf("endorsing the member's new key: %w", err)
	}

	earlier := id.Endorsements()
	if len(earlier) == 0 {
		earlier = id.Certificate.Certificate
	}

	next.SetEndorsements(slices.Concat([][]byte{endorsement}, earlier))
	return nil
}

// Endorsements returns the certificates that link the member's key to its earlier ones, in DER.
func (id *Identity) Endorsements() [][]byte { return id.Certificate.Certificate[1:] }

// SetEndorsements makes an identity that is not yet in use present the part of chain that leads to its key, if any.
func (id *Identity) SetEndorsements(chain [][]byte) {
	var kept [][]byte
	for _, der := range chain {
		cert, err := x509.ParseCertificate(der)
		if err != nil || len(kept) == maxEndorsements {
			break
		}
		if len(kept) > 0 || bytes.Equal(cert.RawSubjectPublicKeyInfo, id.PublicKey()) {
			kept = append(kept, der)
		}
	}

	id.Certificate.Certificate = slices.Concat(id.Certificate.Certificate[:1], kept)
}

// endorsedKeys returns the key of leaf, and then the earlier keys for as long as chain links them to it.
func endorsedKeys(leaf *x509.Certificate, chain []*x509.Certificate) [][]byte {
	keys := [][]byte{leaf.RawSubjectPublicKeyInfo}
	if len(chain) == 0 || !bytes.Equal(chain[0].RawSubjectPublicKeyInfo, keys[0]) {
		return keys
	}

	for i := 1; i < min(len(chain), maxEndorsements); i++ {
		endorsed, signer := chain[i-1], chain[i]
		if signer.CheckSignature(x509.ECDSAWithSHA256, endorsed.RawTBSCertificate, endorsed.Signature) != nil {
			break
		}
		keys = append(keys, signer.RawSubjectPublicKeyInfo)
	}
	return keys
}
