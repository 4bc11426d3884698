package keyfile

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// seedPairs returns a key of each algorithm.
func seedPairs() []dnskey.Pair {
	return []dnskey.Pair{
		must(ReadBIND(zone, []byte(exampleKey), []byte(examplePrivate))),
		must(dnskey.PairOf(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), dnskey.FlagsZSK)),
		must(dnskey.PairOf(must(rsa.GenerateKey(rand.Reader, 1024)), dnskey.FlagsZSK)),
	}
}

// checkRoundTrip checks that a key survives being written and read again.
func checkRoundTrip(t *testing.T, pair dnskey.Pair) {
	_, key, private, err := WriteBIND(zone, pair, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	if again, err := ReadBIND(zone, key, private); err != nil || !slices.Equal(again.DNSKEY, pair.DNSKEY) {
		t.Fatalf("read again as another key: %v", err)
	}
}

func FuzzReadBIND(f *testing.F) {
	f.Add([]byte(exampleKey), []byte(examplePrivate))
	for _, pair := range seedPairs() {
		_, key, private, _ := WriteBIND(zone, pair, time.Unix(1e9, 0))
		f.Add(key, private)
	}

	f.Fuzz(func(t *testing.T, key, private []byte) {
		OutOfUse(private, time.Unix(1e9, 0))
		if pair, err := ReadBIND(zone, key, private); err == nil {
			checkRoundTrip(t, pair)
		}
		if pair, err := ReadPrivate(private, dnskey.FlagsKSK); err == nil {
			checkRoundTrip(t, pair)
		}
	})
}

// FuzzReadPEM tries each input as a file and as the content of each kind of block.
func FuzzReadPEM(f *testing.F) {
	for _, pair := range seedPairs() {
		f.Add(writePEM(pair))
		f.Add(pair.PKCS8)
		switch key := must(pair.Signer()).(type) {
		case *rsa.PrivateKey:
			f.Add(x509.MarshalPKCS1PrivateKey(key))
		case *ecdsa.PrivateKey:
			f.Add(must(x509.MarshalECPrivateKey(key)))
		}
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		files := [][]byte{data}
		for _, kind := range []string{"", "EC ", "RSA "} {
			files = append(files, pem.EncodeToMemory(&pem.Block{Type: kind + pemType, Bytes: data}))
		}
		for _, file := range files {
			if pair, err := ReadPEM(file, dnskey.FlagsKSK); err == nil {
				checkRoundTrip(t, pair)
			}
		}
	})
}
