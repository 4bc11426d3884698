package sign

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"encoding/hex"
	"math/rand/v2"
	"testing"

	"github.com/meridian-gtm/meridian/policy/dnskey"
)

// rfcKey is the private key of RFC 6979 appendix A.2.5.
var rfcKey = must(hex.DecodeString("c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721"))

func standardSignature(scalar []byte, digest [sha256.Size]byte) []byte {
	private := must(ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar))
	return must(fixedWidth(must(private.Sign(nil, digest[:], crypto.SHA256))))
}

func TestP256GivesTheSignatureOfTheRFC(t *testing.T) {
	const want = "efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716" +
		"f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8"
	if got := hex.EncodeToString(signP256(rfcKey, sha256.Sum256([]byte("sample")))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestP256SignsLikeTheStandardLibrary(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for i := range 3000 {
		var scalar, digest [32]byte
		must(random.Read(scalar[i%5*6:])) // some with leading zeros
		must(random.Read(digest[i%3*16:]))
		if got, want := signP256(scalar[:], digest), standardSignature(scalar[:], digest); !bytes.Equal(got, want) {
			t.Fatalf("key %x, digest %x: got %x, want %x", scalar, digest, got, want)
		}
	}
}

func TestP256LeavesValuesOutOfRangeToTheStandardLibrary(t *testing.T) {
	if got := signP256(rfcKey, [32]byte(p256Order.Bytes())); got != nil {
		t.Errorf("a digest that needs reducing gave %x", got)
	}
	message := []byte("wv[vnX") // its first nonce is too large (from the C2SP test vectors)
	digest := sha256.Sum256(message)
	if got := signP256(rfcKey, digest); got != nil {
		t.Errorf("a nonce that is too large gave %x", got)
	}
	k := key{private: must(ecdsa.ParseRawPrivateKey(elliptic.P256(), rfcKey)), scalar: rfcKey, algorithm: dnskey.ECDSAP256}
	if got, want := must(k.sign(message)), standardSignature(rfcKey, digest); !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

// BenchmarkP256 shows whether signP256 is still worth having.
func BenchmarkP256(b *testing.B) {
	private := must(ecdsa.ParseRawPrivateKey(elliptic.P256(), rfcKey))
	for name, scalar := range map[string][]byte{"blinded": rfcKey, "standard": nil} {
		b.Run(name, func(b *testing.B) {
			k, data := key{private: private, scalar: scalar, algorithm: dnskey.ECDSAP256}, []byte("sample")
			for b.Loop() {
				data = must(k.sign(data))
			}
		})
	}
}
