package dnskey

import (
	"crypto/ed25519"
	"crypto/sha256"
	"testing"
)

func TestEveryEd25519KeyPasses(t *testing.T) {
	for i := range 256 {
		seed := sha256.Sum256([]byte{byte(i)})
		pair, err := PairOf(ed25519.NewKeyFromSeed(seed[:]), FlagsKSK)
		if err == nil {
			err = CheckPublic(pair.DNSKEY)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
