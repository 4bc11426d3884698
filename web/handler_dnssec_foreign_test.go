package web_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

func TestForeignKeysAreParsed(t *testing.T) {
	for name, c := range map[string]struct {
		algorithm uint8
		damage    func(key []byte) []byte
	}{
		"RSASHA256": {dnskey.RSASHA256, func(key []byte) []byte { return key[:84] }},
		"rsasha256": {dnskey.RSASHA256, func(key []byte) []byte { return append(key[:200], 2) }},
		"ECDSAP256SHA256": {dnskey.ECDSAP256, func(key []byte) []byte {
			key[9]++
			return key
		}},
		"ED25519": {dnskey.Ed25519, func(key []byte) []byte {
			clear(key)
			key[0] = 2
			return key
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newLoadedRig(t)
			r.send("PUT", dnssecPath, fmt.Sprintf(`{"name":"example.com","algorithm":%q}`, strings.ToLower(name))).wantStatus(200)
			_, record, err := sign.Generate(c.algorithm, dnskey.FlagsKSK)
			if err != nil {
				t.Fatal(err)
			}

			add := func(algorithm any, key []byte) response {
				return r.send("POST", dnssecPath+"/foreign", fmt.Sprintf(`{"add":"@ DNSKEY 257 3 %v %s"}`, algorithm, base64.StdEncoding.EncodeToString(key)))
			}
			add(c.algorithm, c.damage(slices.Clone(record[4:]))).wantStatus(422).contains("copied whole")
			add(name, record[4:]).wantStatus(200)
		})
	}
}
