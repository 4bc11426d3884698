package acme

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestConfig(t *testing.T) {
	var p apierr.Problems
	good := Config{Names: []string{"B.example.com.", "*.bücher.example", "b.example.com"}, AgreeTerms: true}
	same := Config{Names: []string{"*.xn--bcher-kva.example", "b.example.com"}}
	good.Validate(&p)
	if len(p) > 0 || good.wantedCertificate().ID != same.wantedCertificate().ID {
		t.Fatalf("Validate() found %v, and the certificate is %+v; want no problems, and the ID of %+v",
			p, good.wantedCertificate(), same.wantedCertificate())
	}

	bad := Config{Names: []string{"192.0.2.1", "a.*.example", ""}, Email: "ops", Directory: "http://ca.example", For: []string{"ui"}, EAB: &EAB{}}
	bad.Validate(&p)
	if len(p) != 8 {
		t.Errorf("want 8 problems, got %v", p)
	}
}

func TestProofLocation(t *testing.T) {
	s := policy.NewState()
	for apex, records := range map[string]string{
		"own.test":     "_acme-challenge.away CNAME elsewhere.test.",
		"fetched.test": "_acme-challenge.alias CNAME Proof.own.test.",
	} {
		text := "$TTL 60\n@ SOA ns.invalid. ops 1 60 60 60 60\n@ NS ns.invalid.\n" + records + "\n"
		z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName(apex), apex, zonefile.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		s.Zones.Set(z.Name.Key(), z)
	}

	s.Fetched.Set(dnszone.MustName("fetched.test").Key(), policy.SecondaryZoneState{})
	for host, want := range map[string]string{
		"*.own.test": "_acme-challenge.own.test", "alias.fetched.test": "proof.own.test", "fetched.test": "", "away.own.test": "",
	} {
		if name, _, err := proofLocation(s, host); name.String() != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %s, %v; want %q", host, name, err, want)
		}
	}
}
