package sign

import (
	"crypto/ecdh"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"math/big"

	"filippo.io/bigmod"
)

var (
	p256Order      = elliptic.P256().Params().N
	p256Modulus, _ = bigmod.NewModulus(p256Order.Bytes()) // fails only below 2
)

// signP256 gives the same r and s as crypto/ecdsa does by RFC 6979, in less time: that package spends a quarter of its
// time on inverting the nonce k. Here k is first multiplied by a random b, which makes the product uniformly random
// and safe to invert in variable time:
//
//	s = (e + r·d) · b · (k·b)⁻¹
//
// Every other operation on d, k and b takes constant time. The result is nil when a value is out of range, about once
// in 2³⁰ calls. The caller then uses crypto/ecdsa.
func signP256(private []byte, digest [sha256.Size]byte) []byte {
	n := p256Modulus
	nonce := firstNonce(private, digest[:])
	point, err := ecdh.P256().NewPrivateKey(nonce) // its public key is k·G
	if err != nil {
		return nil
	}
	var blind [scalarSize]byte
	rand.Read(blind[:])
	d, errD := bigmod.NewNat().SetBytes(private, n)
	k, errK := bigmod.NewNat().SetBytes(nonce, n)
	b, errB := bigmod.NewNat().SetBytes(blind[:], n)
	e, errE := bigmod.NewNat().SetBytes(digest[:], n)
	r, errR := bigmod.NewNat().SetBytes(point.PublicKey().Bytes()[1:1+scalarSize], n)
	if errors.Join(errD, errK, errB, errE, errR) != nil {
		return nil
	}

	blinded := new(big.Int).SetBytes(k.Mul(b, n).Bytes(n))
	if blinded.ModInverse(blinded, p256Order) == nil {
		return nil
	}
	inverse, err := bigmod.NewNat().SetBytes(blinded.FillBytes(make([]byte, scalarSize)), n)
	if err != nil {
		return nil
	}

	s := d.Mul(r, n).Add(e, n).Mul(b, n).Mul(inverse, n)
	if r.IsZero()|s.IsZero() == 1 {
		return nil
	}
	return append(r.Bytes(n), s.Bytes(n)...)
}

// firstNonce is the first candidate for k of RFC 6979 section 3.2, for a digest below the order of the curve.
func firstNonce(private, digest []byte) []byte {
	var key, v [sha256.Size]byte
	for i := range v {
		v[i] = 1
	}
	for round := range byte(2) {
		key = mac(key, v[:], []byte{round}, private, digest)
		v = mac(key, v[:])
	}
	v = mac(key, v[:])
	return v[:]
}

// mac is HMAC-SHA-256. crypto/hmac would allocate for each new key, which costs a tenth of a signature.
func mac(key [sha256.Size]byte, parts ...[]byte) [sha256.Size]byte {
	inner, outer := make([]byte, sha256.BlockSize, 3*sha256.BlockSize), make([]byte, sha256.BlockSize, 2*sha256.BlockSize)
	copy(inner, key[:])
	for i, octet := range inner {
		inner[i], outer[i] = octet^0x36, octet^0x5c
	}
	for _, part := range parts {
		inner = append(inner, part...)
	}
	sum := sha256.Sum256(inner)
	return sha256.Sum256(append(outer, sum[:]...))
}
