package sign

import (
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

const fortnight = 14 * 24 * time.Hour

var (
	apex       = dnszone.MustName("example.com")
	algorithms = []uint8{dnskey.ECDSAP256, dnskey.Ed25519, dnskey.RSASHA256}
	addresses  = dnszone.RRset{Type: dnszone.TypeA, TTL: 30, Data: [][]byte{{192, 0, 2, 2}, {192, 0, 2, 1}}}
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// unsealPlain is an unseal function for keys that are stored unencrypted.
func unsealPlain(_ string, key []byte) ([]byte, error) { return key, nil }

// newSigning returns a signing state with one combined key for each algorithm.
func newSigning(denial zonesign.Denial, algorithms ...uint8) *zonesign.Signing {
	s := &zonesign.Signing{Zone: apex, Denial: denial, Validity: units.Duration(fortnight), KeyTTL: 60}
	for _, algorithm := range algorithms {
		private, record, err := Generate(algorithm, dnskey.FlagsKSK)
		s.Keys = append(s.Keys, zonesign.Key{DNSKEY: must(record, err), Sealed: private, Published: true, SignsKeys: true, SignsZone: true})
	}
	return s
}

// toRRs converts RDATA to miekg/dns records.
func toRRs(owner dnszone.Name, typ uint16, data ...[]byte) (records []dns.RR) {
	for _, d := range data {
		records = append(records, must(dns.NewRR(fmt.Sprintf(`%s 1 TYPE%d \# %d %x`, owner.FQDN(), typ, len(d), d))))
	}
	return records
}

func TestSignaturesVerifyAndRepeat(t *testing.T) {
	// One ECDSA signature in 128 has a short half that needs padding.
	for algorithm, rounds := range map[uint8]int{dnskey.ECDSAP256: 1000, dnskey.Ed25519: 3, dnskey.RSASHA256: 3} {
		signing, now := newSigning(zonesign.DenialNSEC, algorithm), time.Now()
		here, there := must(Open(signing, unsealPlain)), must(Open(signing, unsealPlain))
		key := toRRs(apex, dnszone.TypeDNSKEY, signing.Keys[0].DNSKEY)[0].(*dns.DNSKEY)
		for i := range rounds {
			wildcard := dnszone.MustName(fmt.Sprintf("*.%d.example.com", i))
			asked := dnszone.MustName(fmt.Sprintf("a.b.%d.example.com", i))
			got := must(here.Sign(wildcard, addresses, now))
			rrsig := toRRs(asked, dnszone.TypeRRSIG, got...)[0].(*dns.RRSIG)
			if err := rrsig.Verify(key, toRRs(asked, dnszone.TypeA, addresses.Data...)); err != nil || !rrsig.ValidityPeriod(now) {
				t.Fatalf("verifying %v: error %v, want a signature that is valid now", rrsig, err)
			}
			if later := time.Unix(there.Window(wildcard, now).Renew-1, 0); !reflect.DeepEqual(got, must(there.Sign(wildcard, addresses, later))) {
				t.Fatalf("algorithm %d: another node signs differently", algorithm)
			}
		}
	}
}

func TestKeyRoles(t *testing.T) {
	signing := newSigning(zonesign.DenialNSEC, dnskey.ECDSAP256, dnskey.Ed25519)
	signing.Keys[0].SignsZone, signing.Keys[1].SignsKeys = false, false
	s := must(Open(signing, unsealPlain))
	for typ, want := range map[uint16]uint8{dnszone.TypeDNSKEY: 13, dnszone.TypeCDS: 13, dnszone.TypeCDNSKEY: 13, dnszone.TypeA: 15} {
		if got := must(s.Sign(apex, dnszone.RRset{Type: typ, Data: addresses.Data}, time.Now())); len(got) != 1 || got[0][algorithmOffset] != want {
			t.Errorf("type %d has the signatures %x", typ, got)
		}
	}

	signing.Keys[1].SignsZone = false
	if _, err := must(Open(signing, unsealPlain)).Sign(apex, addresses, time.Now()); err == nil {
		t.Error("a set went unsigned without an error")
	}
	if _, err := Open(signing, func(string, []byte) ([]byte, error) { return nil, errors.New("no key") }); err == nil {
		t.Error("a key opened although it could not be unsealed")
	}

	signing.Keys[0].Sealed = signing.Keys[1].Sealed
	if _, err := Open(signing, unsealPlain); err == nil {
		t.Error("a private key opened for another key's DNSKEY")
	}
}

func TestWindow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seconds := rapid.Int64Range(2, 90*86400).Draw(t, "validity")
		at := rapid.Int64Range(1e9, 5e9).Draw(t, "time")
		window := func(at int64) dnskey.Window {
			return dnskey.WindowAt(apex, time.Duration(seconds)*time.Second, time.Unix(at, 0))
		}
		w := window(at)
		if w.Inception >= at || w.Expiration-at <= seconds/2 || w.Expiration-at > seconds ||
			window(w.Start) != w || window(w.Renew-1) != w || window(w.Renew).Start != w.Renew {
			t.Fatalf("window at %d = %+v, want it begun, over half of %ds left, and the same until its renewal",
				at, w, seconds)
		}
	})

	var days [7]int
	for i := range 7000 {
		days[dnskey.WindowAt(dnszone.MustName(fmt.Sprintf("host%d.example.com", i)), fortnight, time.Now()).Renew/86400%7]++
	}

	for _, n := range days {
		if n < 800 || n > 1200 {
			t.Fatalf("renewals by day are uneven: %v", days)
		}
	}
}

func TestBitmap(t *testing.T) {
	want := "0006400100000003041b" + strings.Repeat("00", 26) + "20" // RFC 4034 section 4.3
	if got := hex.EncodeToString(appendBitmap(nil, []uint16{1234, 47, 1, 46, 15, 1})); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSuccessor(t *testing.T) {
	long := strings.Repeat("."+strings.Repeat("o", 59), 3) + ".example.com"
	parent := strings.Repeat("p", 58) // leaves room for a label of two bytes
	for name, want := range map[string]string{
		"www.example.com":           `\000.www.example.com`,
		"a." + parent + long:        `a\000.` + parent + long,
		"aa." + parent + long:       "ab." + parent + long,
		`a\@.` + parent + long:      `a\091.` + parent + long,
		`a\255.` + parent + long:    "b." + parent + long,
		`\255\255.` + parent + long: parent + `\000` + long,
	} {
		if got := dnszone.Name(AppendSuccessor(nil, []byte(dnszone.MustName(name)), apex)); got != dnszone.MustName(want) {
			t.Errorf("after %s comes %s, want %s", name, got, want)
		}
	}
}

func BenchmarkSign(b *testing.B) {
	for _, algorithm := range algorithms {
		b.Run(dns.AlgorithmToString[algorithm], func(b *testing.B) {
			s, now := must(Open(newSigning(zonesign.DenialNSEC, algorithm), unsealPlain)), time.Now()
			for b.Loop() {
				must(s.Sign(apex, addresses, now))
			}
		})
	}
}
