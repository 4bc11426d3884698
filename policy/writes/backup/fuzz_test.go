package backup

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// FuzzReader gives each input a valid checksum, so that it reaches the header and the decompression.
func FuzzReader(f *testing.F) {
	for _, h := range []Header{{}, {Cluster: "c", Feature: 1, Lock: NewLock(make([]byte, SaltSize))}} {
		var file bytes.Buffer
		w, err := NewWriter(&file, h)
		if err != nil {
			f.Fatal(err)
		}
		w.Write(bytes.Repeat([]byte("some content, "), 20))
		w.Close()
		f.Add(file.Bytes()[:file.Len()-sha256.Size])
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		sum := sha256.Sum256(data)
		if _, err := readBackup(bytes.NewReader(append(data[:len(data):len(data)], sum[:]...))); err != nil && apierr.KindOf(err) != apierr.Invalid {
			t.Errorf("not a refusal: %v", err)
		}
	})
}

func FuzzZoneKeys(f *testing.F) {
	zone := dnszone.MustName("example.org")
	lock := Lock{Salt: make([]byte, SaltSize), Passes: 1, Memory: 32}
	pair, _ := dnskey.PairOf(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), dnskey.FlagsKSK)
	key, _ := lock.DeriveKey("passphrase")

	seed, _ := json.Marshal(ZoneKeys{zoneKeysFormat, zone, lock, []lockedKey{{pair.DNSKEY, key.Seal(zoneKeyName(zone, pair.DNSKEY), pair.PKCS8)}}})
	if pairs, err := UnlockZoneKeys(zone, seed, "passphrase"); len(pairs) != 1 {
		f.Fatal(err)
	}

	f.Add(seed)
	f.Fuzz(func(t *testing.T, text []byte) {
		var file ZoneKeys
		if json.Unmarshal(text, &file) == nil && file.Lock.Memory > lock.Memory && file.Lock.Memory <= maxMemory {
			return // skip: it would only be slower
		}

		pairs, _ := UnlockZoneKeys(zone, text, "passphrase")
		for _, got := range pairs {
			if !bytes.Equal(got.DNSKEY, pair.DNSKEY) {
				t.Errorf("unlocked a key that was never locked: %x", got.DNSKEY)
			}
		}
	})
}
