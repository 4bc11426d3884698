package peer

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"slices"
	"strconv"
)

// A member that replaces its key signs a certificate for the new key with the old one, like the "new with old"
// certificate of RFC 4210, section 4.4. It presents these endorsements after its own certificate, newest first, and ends
// with a certificate of its first key. Members that know only an earlier key can thus recognize it. That works in one
// direction: whoever has just the earlier key proves nothing to a member that knows a later one.
//
// A node that admits another signs its first key in the same way, and passes on its own chain. The subject of that
// certificate has the time of the admission as its serial number. It marks the keys that follow as those of sponsors.

// maxEndorsements is how many endorsements a member presents, and how many are read.
const maxEndorsements = 16

// A Sponsor is a key of the node that admitted another, or of a node that admitted that one.
type Sponsor struct {
	Key []byte
	At  int64 // state clock of the admission that this node made
}

// Endorse makes next the successor of id, which has another key.
func (id *Identity) Endorse(next *Identity) error {
	chain, err := id.extendChain(next.Certificate.Leaf, "")
	next.SetEndorsements(chain)
	return err
}

// Sponsor returns the endorsements for a node that id has admitted, with the given certificate, at a state clock.
func (id *Identity) Sponsor(cert []byte, at int64) ([][]byte, error) {
	leaf, err := x509.ParseCertificate(cert)
	if err != nil {
		return nil, err
	}
	return id.extendChain(leaf, strconv.FormatInt(at, 10))
}

// extendChain signs the key of leaf, and returns that certificate followed by the chain of id.
func (id *Identity) extendChain(leaf *x509.Certificate, admittedAt string) ([][]byte, error) {
	serial, err := newSerial()
	if err != nil {
		return nil, err
	}

	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: leaf.Subject.CommonName, SerialNumber: admittedAt},
		NotBefore:    leaf.NotBefore,
		NotAfter:     leaf.NotBefore.Add(AuthorityLifetime),
	}

	endorsement, err := x509.CreateCertificate(rand.Reader, template, id.Certificate.Leaf, leaf.PublicKey, id.Certificate.PrivateKey)
	if err != nil {
		return nil, fmt.Errorf("endorsing a member's key: %w", err)
	}

	earlier := id.Endorsements()
	if len(earlier) == 0 {
		earlier = id.Certificate.Certificate
	}
	return slices.Concat([][]byte{endorsement}, earlier), nil
}

// Endorsements returns the certificates that link the member's key to its earlier ones and its sponsors, in DER.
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

// readChain returns the key of leaf and its predecessors, and then its sponsors, for as long as chain links them to it.
func readChain(leaf *x509.Certificate, chain []*x509.Certificate) (keys [][]byte, sponsors []Sponsor) {
	keys = [][]byte{leaf.RawSubjectPublicKeyInfo}
	if len(chain) == 0 || !bytes.Equal(chain[0].RawSubjectPublicKeyInfo, keys[0]) {
		return keys, nil
	}

	admittedAt := ""
	for i := 1; i < min(len(chain), maxEndorsements); i++ {
		endorsed, signer := chain[i-1], chain[i]
		if signer.CheckSignature(x509.ECDSAWithSHA256, endorsed.RawTBSCertificate, endorsed.Signature) != nil {
			break
		}

		admittedAt = cmp.Or(endorsed.Subject.SerialNumber, admittedAt)
		if admittedAt == "" {
			keys = append(keys, signer.RawSubjectPublicKeyInfo)
		} else if at, err := strconv.ParseInt(admittedAt, 10, 64); err == nil {
			sponsors = append(sponsors, Sponsor{signer.RawSubjectPublicKeyInfo, at})
		}
	}
	return keys, sponsors
}
