package dnssec

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const testSOA = "@ 60 SOA ns.example. admin 1 60 60 60 60\n"

// loopbackClient returns a client for a zone, whose parent, resolver and nameservers are all on the port of addr.
func loopbackClient(zone, addr string) *apexClient {
	var cfg nodeconfig.Config
	cfg.Probing.Allow = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
	cfg.Probing.Resolvers = []string{addr}
	c := newApexClient(cfg, zonesign.Policy{Name: dnszone.MustName(zone), Parent: &zonesign.ParentSettings{Servers: []string{addr}}})
	_, c.Port, _ = strings.Cut(addr, ":")
	return c
}

func TestReferral(t *testing.T) {
	ns := peertest.NewNameserver(t, peertest.NSD)
	ns.Start(peertest.Zone{Name: "example", Text: testSOA + "@ 60 NS ns\nns 9000 A 127.0.0.1\nshop 600 NS NS1.shop\nshop 600 NS ns\nns1.shop 900 A 127.0.0.1\n"})
	r := loopbackClient("shop.example", ns.Addr).referral(t.Context())
	if len(r.glue) != 2 || strings.Join(r.glue["ns1.shop.example"], " ") != "127.0.0.1" || r.ttl != 900 || r.problem != "" {
		t.Errorf("a delegated zone: %+v", r)
	}
	if r := loopbackClient("new.example", ns.Addr).referral(t.Context()); len(r.glue) != 0 || r.problem != "" {
		t.Errorf("a zone that is not delegated: %+v", r)
	}
	if r := loopbackClient("shop.invalid", ns.Addr).referral(t.Context()); !strings.Contains(r.problem, "REFUSED") {
		t.Errorf("a failing parent: %+v", r)
	}
}

// signedApex returns a zone file whose DNSKEY and NS records are signed with pair for an hour around now.
func signedApex(t *testing.T, zone string, pair dnskey.Pair, now time.Time) string {
	data, _ := zonefile.FormatRData(dnszone.TypeDNSKEY, pair.DNSKEY)
	signer, err := pair.Signer()
	if err != nil {
		t.Fatal(err)
	}

	text := testSOA
	for _, record := range []string{"DNSKEY " + data, "NS ns.example."} {
		rr, err := dns.NewRR(zone + ". 60 " + record)
		if err != nil {
			t.Fatal(err)
		}

		sig := &dns.RRSIG{
			Algorithm: dnskey.ECDSAP256, KeyTag: dnskey.Tag(pair.DNSKEY), SignerName: zone + ".",
			Inception: uint32(now.Add(-time.Hour).Unix()), Expiration: uint32(now.Add(time.Hour).Unix()),
		}
		if err := sig.Sign(signer, []dns.RR{rr}); err != nil {
			t.Fatal(err)
		}
		text += rr.String() + "\n" + sig.String() + "\n"
	}

	return text
}

func TestCheckServers(t *testing.T) {
	var ours, theirs dnskey.Pair
	for _, pair := range []*dnskey.Pair{&ours, &theirs} {
		for dnskey.Tag(pair.DNSKEY) == 0 { // the library cannot sign with that tag
			var err error
			if pair.PKCS8, pair.DNSKEY, err = sign.Generate(dnskey.ECDSAP256, dnskey.FlagsKSK); err != nil {
				t.Fatal(err)
			}
		}
	}

	now := time.Now()
	ns := peertest.NewNameserver(t, peertest.NSD)
	ns.Start(
		peertest.Zone{Name: "same.test", Text: signedApex(t, "same.test", ours, now)},
		peertest.Zone{Name: "other.test", Text: signedApex(t, "other.test", theirs, now)},
		peertest.Zone{Name: "expired.test", Text: signedApex(t, "expired.test", ours, now.Add(-2*time.Hour))},
		peertest.Zone{Name: "altered.test", Text: signedApex(t, "altered.test", ours, now) + "@ 60 NS more.example.\n"},
		peertest.Zone{Name: "plain.test", Text: testSOA + "@ 60 NS ns.example.\n"},
	)

	for zone, want := range map[string]string{
		"same.test":    "",
		"other.test":   "does not sign its DNSKEY records with key",
		"expired.test": "invalid signatures",
		"altered.test": "invalid signatures",
		"plain.test":   "answers unsigned",
		"lame.test":    "127.0.0.1: it returns REFUSED",
	} {
		key := zonesign.Key{DNSKEY: ours.DNSKEY, Role: zonesign.KeyCombined, Published: true, SignsKeys: true, SignsZone: true, Offered: true}
		s := &zonesign.Signing{Zone: dnszone.MustName(zone), Keys: []zonesign.Key{key}}
		r := referral{glue: map[string][]string{"gone.example": nil, "ns.example": {"127.0.0.1"}}}

		servers := loopbackClient(zone, ns.Addr).checkServers(t.Context(), r, s, now).Servers
		if got := servers[1].Fault + servers[1].Error; !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", zone, got, want)
		}
		if servers[0].Error != "cannot resolve its name" {
			t.Errorf("%s: a server without an address: %+v", zone, servers[0])
		}
	}
}
