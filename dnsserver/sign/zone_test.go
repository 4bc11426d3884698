package sign

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const (
	someDS         = "DS 1 13 2 0123456789012345678901234567890123456789012345678901234567890123"
	cornerCaseZone = `$TTL 300
@ SOA NS1.Example.NET. Host.Master 1094795585 2 3 4 60
@ NS NS1.Example.NET.
@ MX 65 B
@ MX 65 a
@ NAPTR 65 66 "S" "SIP+D2U" "" _SIP._udp
@ HTTPS 1 Mixed.Case alpn=h2
@ RP Some.One Some.Where
@ TYPE65280 \# 1 41
_sip._udp SRV 65 66 67 Target
*.deep.wild TXT "Case Kept"
\000 A 192.0.2.1
moved DNAME Example.ORG.
open.cuts NS ns.open.cuts
ns.open.cuts A 192.0.2.2
safe NS Ns.Example.NET.
safe ` + someDS + `
stale.chain NSEC example.com. A
`
)

// randomNames returns zone file lines drawn from so few labels that cuts, wildcards and empty non-terminals nest.
func randomNames(r *rand.Rand) string {
	var text strings.Builder
	for range 300 {
		name := fmt.Sprint("r", r.IntN(40))
		for range r.IntN(4) {
			name = []string{"a.", "b.", "*."}[r.IntN(3)] + name
		}

		switch {
		case name[0] != 'b':
			fmt.Fprintf(&text, "%s A 192.0.2.%d\n", name, r.IntN(9))
		case strings.Count(name, "b") > 1:
		case r.IntN(2) == 0:
			fmt.Fprintln(&text, name, someDS)
			fallthrough
		default:
			fmt.Fprintln(&text, name, "NS ns.example.net.")
		}
	}

	return text.String()
}

func zoneWithKeys(t *testing.T, text string, signing *zonesign.Signing) *dnszone.Zone {
	z, _, err := zonefile.Parse(strings.NewReader(text), apex, "", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	for _, set := range signing.Apex() {
		must(z, z.Set(apex, set))
	}
	return z
}

func TestPeersVerifyZones(t *testing.T) {
	for i, denial := range []zonesign.Denial{zonesign.DenialNSEC, zonesign.DenialNSEC3, zonesign.DenialCompact} {
		t.Run(string(denial), func(t *testing.T) {
			signing := newSigning(denial, dnskey.ECDSAP256, dnskey.Ed25519)
			z := zoneWithKeys(t, cornerCaseZone+randomNames(rand.New(rand.NewPCG(1, uint64(i)))), signing)
			var text strings.Builder
			err := must(Open(signing, unsealPlain)).SignZone(z, time.Now(), func(name dnszone.Name, set dnszone.RRset) bool {
				return zonefile.WriteRRset(&text, name, set) == nil
			})
			if err != nil || strings.Contains(text.String(), "stale") {
				t.Fatalf("SignZone(): error %v, want a signed zone without the stale records:\n%s", err, &text)
			}

			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "zone"), []byte(text.String()), 0o600); err != nil {
				t.Fatal(err)
			}

			for _, command := range []string{"dnssec-verify -z -o example.com zone", "ldns-verify-zone zone"} {
				args := strings.Fields(command)
				peertest.Run(t, peertest.Command(t, "", dir, peertest.Program(t, args[0]), args[1:]...))
			}
		})
	}
}

func TestZoneStopsWhenAsked(t *testing.T) {
	for _, denial := range []zonesign.Denial{zonesign.DenialNSEC, zonesign.DenialNSEC3} {
		signing := newSigning(denial, dnskey.ECDSAP256)
		s, z := must(Open(signing, unsealPlain)), zoneWithKeys(t, cornerCaseZone, signing)
		for limit := 1; limit < 60; limit++ {
			calls := 0
			if err := s.SignZone(z, time.Now(), func(dnszone.Name, dnszone.RRset) bool {
				calls++
				return calls < limit
			}); err != nil || calls > limit {
				t.Fatalf("%s: %d calls with a limit of %d: %v", denial, calls, limit, err)
			}
		}
	}
}
