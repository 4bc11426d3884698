package sign

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/hex"
	"testing"

	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// Nodes must agree on every signature, whichever release they run. The vector is from RFC 6979 appendix A.2.5.
func TestECDSASignatureFollowsRFC6979(t *testing.T) {
	const want = "efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716" +
		"f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8"
	scalar := must(hex.DecodeString("c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721"))
	k := signingKey{private: must(ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)), algorithm: dnskey.ECDSAP256}
	if got := hex.EncodeToString(must(k.sign([]byte("sample")))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
