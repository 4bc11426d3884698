package sign

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"errors"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

const (
	rsaBits    = 2048
	scalarSize = 32 // of P-256, in bytes
)

// Generate returns a new private key in PKCS #8 form, and the RDATA of its DNSKEY record.
func Generate(algorithm uint8, flags uint16) (pkcs8, record []byte, err error) {
	var private crypto.PrivateKey
	switch algorithm {
	case dnskey.ECDSAP256:
		private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	case dnskey.Ed25519:
		_, private, err = ed25519.GenerateKey(rand.Reader)
	case dnskey.RSASHA256:
		private, err = rsa.GenerateKey(rand.Reader, rsaBits)
	default:
		err = dnskey.ErrAlgorithm
	}

	if err != nil {
		return nil, nil, err
	}

	pair, err := dnskey.PairOf(private, flags)
	return pair.PKCS8, pair.DNSKEY, err
}

// signingKey is an unsealed private key.
type signingKey struct {
	private   crypto.Signer
	record    string // DNSKEY RDATA
	tag       uint16
	algorithm uint8
}

// openKey unseals and parses a zone's private key.
func openKey(k *zonesign.Key, unseal Unseal) (signingKey, error) {
	pkcs8, err := unseal(k.SealName(), k.Sealed)
	if err != nil {
		return signingKey{}, err
	}

	pair := dnskey.Pair{DNSKEY: k.DNSKEY, PKCS8: pkcs8}
	private, err := pair.Signer()
	if err != nil {
		return signingKey{}, err
	}
	return signingKey{private: private, record: string(k.DNSKEY), tag: dnskey.Tag(k.DNSKEY), algorithm: pair.Algorithm()}, nil
}

// sign returns the signature field of an RRSIG record over data. It passes no source of randomness, so ECDSA follows
// RFC 6979.
func (k signingKey) sign(data []byte) ([]byte, error) {
	if k.algorithm == dnskey.Ed25519 {
		return k.private.Sign(nil, data, crypto.Hash(0))
	}
	digest := sha256.Sum256(data)
	signature, err := k.private.Sign(nil, digest[:], crypto.SHA256)
	if err != nil || k.algorithm == dnskey.RSASHA256 {
		return signature, err
	}
	return ecdsaToFixedWidth(signature)
}

// ecdsaToFixedWidth converts an ECDSA signature from ASN.1 to the form of RFC 6605 section 4.
func ecdsaToFixedWidth(der cryptobyte.String) ([]byte, error) {
	var pair cryptobyte.String
	var r, s []byte
	if !der.ReadASN1(&pair, asn1.SEQUENCE) || !pair.ReadASN1Integer(&r) || !pair.ReadASN1Integer(&s) {
		return nil, errors.New("malformed ECDSA signature")
	}
	out := make([]byte, 2*scalarSize)
	copy(out[scalarSize-len(r):], r)
	copy(out[2*scalarSize-len(s):], s)
	return out, nil
}
