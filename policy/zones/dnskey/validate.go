package dnskey

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"errors"
	"fmt"
	"math/big"
	"slices"
)

// Algorithms that Meridian does not sign with, but that a trust anchor may have.
const (
	rsaSHA1      = 5
	rsaSHA1NSEC3 = 7
	rsaSHA512    = 10
	ecdsaP384    = 14
)

// CheckPublic returns an error if the public key in a DNSKEY record is detectably truncated or mistyped. Keys of
// unknown algorithms pass.
func CheckPublic(record []byte) (err error) {
	if len(record) <= headerSize {
		return errors.New("a DNSKEY record has no key; check that it was copied whole")
	}

	algorithm, key := record[3], record[headerSize:]
	switch algorithm {
	case RSASHA256, rsaSHA1, rsaSHA1NSEC3, rsaSHA512:
		err = checkRSA(key)
	case ECDSAP256:
		err = checkECDSA(elliptic.P256(), key)
	case ecdsaP384:
		err = checkECDSA(elliptic.P384(), key)
	case Ed25519:
		err = checkEd25519(key)
	}

	if err != nil {
		return fmt.Errorf("key %d is not a valid key of algorithm %d (%w); check that it was copied whole and unchanged", Tag(record), algorithm, err)
	}
	return nil
}

var errNotOnCurve = errors.New("it is not a point on the curve")

// checkECDSA returns errNotOnCurve unless key is a point on curve.
func checkECDSA(curve elliptic.Curve, key []byte) error {
	const uncompressed = 4
	if _, err := ecdsa.ParseUncompressedPublicKey(curve, append([]byte{uncompressed}, key...)); err != nil {
		return errNotOnCurve
	}
	return nil
}

// checkEd25519 tests whether the key's y has an x: (y²-1)/(dy²+1) must be a square (RFC 8032 section 5.1.3).
func checkEd25519(key []byte) error {
	if len(key) != ed25519.PublicKeySize {
		return errNotOnCurve
	}

	key = slices.Clone(key)
	slices.Reverse(key)
	key[0] &= 0x7f // the sign of x
	y, one := new(big.Int).SetBytes(key), big.NewInt(1)
	p := new(big.Int).Sub(new(big.Int).Lsh(one, 255), big.NewInt(19))
	d := new(big.Int).ModInverse(big.NewInt(121666), p)
	d.Mul(d, big.NewInt(-121665))
	y.Mul(y, y)

	u, v := new(big.Int).Sub(y, one), d.Add(d.Mul(d, y), one)
	if big.Jacobi(u.Mod(u.Mul(u, v), p), p) < 0 {
		return errNotOnCurve
	}
	return nil
}

// maxTrialFactor bounds the search for factors. A damaged modulus is a random number, and 14 in 15 have one below it.
const maxTrialFactor = 5000

// checkRSA checks the size of an RSA key in the format of RFC 3110 section 2, and that its modulus has no small factor.
func checkRSA(key []byte) error {
	start := 1 + int(key[0])
	if key[0] == 0 && len(key) >= 3 {
		start = 3 + int(key[1])<<8 + int(key[2])
	}

	modulus := new(big.Int).SetBytes(key[min(start, len(key)):])
	if bits := modulus.BitLen(); bits < minRSABits || bits > maxRSABits {
		return fmt.Errorf("it has %d bits, and needs %d to %d", bits, minRSABits, maxRSABits)
	}

	var factor, rest big.Int
	for n := int64(2); n < maxTrialFactor; n++ {
		if rest.Rem(modulus, factor.SetInt64(n)).Sign() == 0 {
			return fmt.Errorf("its modulus is divisible by %d", n)
		}
	}
	return nil
}
