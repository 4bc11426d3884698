// Package dnskey derives DNSKEY and DS records from private keys (RFC 4034), validates public keys, and computes the
// validity periods of signatures. Records are RDATA in wire form.
//
// It neither generates keys nor signs, and knows nothing of the replicated state. Start reading at [Pair].
package dnskey

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// The algorithms that Meridian signs with.
const (
	RSASHA256 = 8
	ECDSAP256 = 13
	Ed25519   = 15
)

// The flags of a DNSKEY record. A combined key has those of a KSK.
const (
	FlagsZSK = 256
	FlagsKSK = 257
)

const (
	headerSize   = 4 // flags, protocol and algorithm
	protocol     = 3
	digestSHA256 = 2
	minRSABits   = 1024
	maxRSABits   = 4096 // RFC 5702 section 2.1
)

// ErrAlgorithm is the error for a key that Meridian cannot sign with.
var ErrAlgorithm = errors.New("unsupported algorithm: use ECDSA P-256 (13), Ed25519 (15) or RSA/SHA-256 (8)")

// Pair is a private key with its DNSKEY record.
type Pair struct {
	DNSKEY []byte
	PKCS8  []byte
}

// NewPair derives the DNSKEY record of a private key.
func NewPair(pkcs8 []byte, flags uint16) (Pair, error) {
	_, record, err := parsePrivateKey(pkcs8, flags)
	return Pair{DNSKEY: record, PKCS8: pkcs8}, err
}

// PairOf is like NewPair, but takes a key type of the standard library.
func PairOf(key crypto.PrivateKey, flags uint16) (Pair, error) {
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, fmt.Errorf("invalid private key: %w", err)
	}
	return NewPair(pkcs8, flags)
}

// Flags returns the flags field of the DNSKEY record.
func (p Pair) Flags() uint16 { return binary.BigEndian.Uint16(p.DNSKEY) }

// Algorithm returns the algorithm field of the DNSKEY record.
func (p Pair) Algorithm() uint8 { return p.DNSKEY[3] }

// Signer parses the private key, and checks that it belongs to the DNSKEY record.
func (p Pair) Signer() (crypto.Signer, error) {
	if len(p.DNSKEY) < headerSize {
		return nil, errors.New("the DNSKEY record is too short")
	}

	key, record, err := parsePrivateKey(p.PKCS8, p.Flags())
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(record, p.DNSKEY) {
		return nil, fmt.Errorf("the private key does not belong to DNSKEY %d", Tag(p.DNSKEY))
	}
	return key, nil
}

// parsePrivateKey parses a PKCS #8 key, and builds its DNSKEY record with the given flags.
func parsePrivateKey(pkcs8 []byte, flags uint16) (key crypto.Signer, record []byte, err error) {
	parsed, err := x509.ParsePKCS8PrivateKey(pkcs8)
	if err != nil {
		return nil, nil, fmt.Errorf("invalid private key: %w", err)
	}

	header := func(algorithm byte) []byte { return []byte{byte(flags >> 8), byte(flags), protocol, algorithm} }
	switch key := parsed.(type) {
	case *ecdsa.PrivateKey: // RFC 6605 section 4
		if point, err := key.PublicKey.Bytes(); err == nil && key.Curve == elliptic.P256() {
			return key, append(header(ECDSAP256), point[1:]...), nil
		}
	case ed25519.PrivateKey: // RFC 8080 section 3
		return key, append(header(Ed25519), key.Public().(ed25519.PublicKey)...), nil
	case *rsa.PrivateKey: // RFC 3110 section 2
		if bits := key.N.BitLen(); bits < minRSABits || bits > maxRSABits {
			return nil, nil, fmt.Errorf("the RSA key has %d bits; it must have %d to %d", bits, minRSABits, maxRSABits)
		}
		exponent := big.NewInt(int64(key.E)).Bytes()
		return key, slices.Concat(header(RSASHA256), []byte{byte(len(exponent))}, exponent, key.N.Bytes()), nil
	}

	return nil, nil, ErrAlgorithm
}

// Tag returns the key tag of a DNSKEY record (RFC 4034 appendix B).
func Tag(record []byte) uint16 {
	var sum uint32
	for i, b := range record {
		sum += uint32(b) << (8 * (1 - i%2))
	}
	return uint16(sum + sum>>16)
}

// DS returns the SHA-256 DS record for a zone's DNSKEY record (RFC 4509).
func DS(zone dnszone.Name, record []byte) []byte {
	digest := sha256.Sum256(append([]byte(zone), record...))
	tag := Tag(record)
	return append([]byte{byte(tag >> 8), byte(tag), record[3], digestSHA256}, digest[:]...)
}
