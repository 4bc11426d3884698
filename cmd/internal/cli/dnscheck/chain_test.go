package dnscheck

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const bareZone = "$TTL 60\n@ SOA ns.invalid. host.invalid. 1 2 3 4 60\n@ NS ns.invalid.\n@ A 192.0.2.1\n"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// signedZone returns a zone signed with a new key, and its DS record. The signatures are valid for an hour from now
// plus offset.
func signedZone(name, records string, denial zonesign.Denial, offset time.Duration) (text, ds string) {
	apex := dnszone.MustName(name)
	private, key, err := sign.Generate(dnskey.ECDSAP256, dnskey.FlagsKSK)
	signing := &zonesign.Signing{Zone: apex, Denial: denial, Validity: units.Duration(time.Hour), KeyTTL: 60,
		Keys: []zonesign.Key{{DNSKEY: must(key, err), Published: true, SignsKeys: true, SignsZone: true}}}
	z, _, err := zonefile.Parse(strings.NewReader(bareZone+records), apex, "", zonefile.Limits{})
	for _, set := range signing.Apex() {
		must(z, must(z, err).Set(apex, set))
	}

	var out strings.Builder
	signer := must(sign.Open(signing, func(string, []byte) ([]byte, error) { return private, nil }))
	err = signer.SignZone(z, time.Now().Add(offset), func(n dnszone.Name, set dnszone.RRset) bool { return zonefile.WriteRRset(&out, n, set) == nil })
	return must(out.String(), err), fmt.Sprintf("%s. DS %s\n", name, must(zonefile.FormatRData(dnszone.TypeDS, dnskey.DS(apex, key))))
}

// One NSD serves the parent and all children, so it can stand in for a resolver.
func TestCheck(t *testing.T) {
	cases := []struct {
		name, records string
		denial        zonesign.Denial
		offset        time.Duration
		find, put     string // a regexp replacement that damages the zone and its DS
		result, says  string
	}{
		{name: "good", result: Secure},
		{name: "hashed.deep", denial: zonesign.DenialNSEC3, result: Secure},
		{name: "wild", records: "* CNAME elsewhere.invalid.", result: Secure},
		{name: "renamed", records: "@ DNAME elsewhere.invalid.", result: Secure},
		{name: "island", find: `.* DS .*`, result: Insecure, says: "may have cached"},
		{name: "rolling", find: `(.* DS )\d+(.*)`, put: "$0\n${1}0$2", result: Secure, says: "DS 0 matches no key; keep it"},
		{name: "plain", find: `.*\s(DS|RRSIG|NSEC|DNSKEY)\s.*`, result: Insecure, says: "no DS record"},
		{name: "stripped", find: `.*\s(RRSIG|NSEC|DNSKEY)\s.*`, result: Bogus, says: "no DNSKEY"},
		{name: "mistyped", find: `( DS \d+ 13 2 ).{8}`, put: "${1}00000000", result: Bogus, says: "matches none"},
		{name: "expired", offset: -2 * time.Hour, result: Bogus, says: "expired at"},
		{name: "early", offset: 2 * time.Hour, result: Bogus, says: "not valid until"},
		{name: "edited", find: `192\.0\.2\.1`, put: "192.0.2.2", result: Bogus, says: "does not verify"},
		{name: "partial", find: `.*RRSIG\tA .*`, result: Bogus, says: "has no signature"},
		{name: "unproven", find: `.*\tNSEC\s.*`, result: Bogus, says: "without a complete NSEC"},
	}
	var zones []peertest.Zone
	var delegations string
	for _, c := range cases {
		text, ds := signedZone(c.name+".test", c.records, c.denial, c.offset)
		damage := regexp.MustCompile(c.find)
		zones = append(zones, peertest.Zone{Name: c.name + ".test", Text: damage.ReplaceAllString(text, c.put)})
		delegations += c.name + " NS ns.invalid.\n" + damage.ReplaceAllString(ds, c.put)
	}
	parent, anchor := signedZone("test", delegations, zonesign.DenialNSEC, 0)
	server := peertest.NewNameserver(t, peertest.NSD)
	server.Start(append(zones, peertest.Zone{Name: "test", Text: parent})...)
	options := Options{Resolver: server.Addr, Anchors: must(ParseAnchors(anchor))}
	expect := func(zone, result, wantText string) {
		t.Helper()
		r, err := Check(t.Context(), dnszone.MustName(zone), options)
		if err != nil || r.Result != result || len(r.Chain) != 2 || !strings.Contains(fmt.Sprint(r.Problems, r.Warnings), wantText) {
			t.Errorf("%s: want %s and %q, got %+v, %v", zone, result, wantText, r, err)
		}
	}
	for _, c := range cases {
		expect(c.name+".test", c.result, c.says)
	}
	for zone, wantText := range map[string]string{"missing.test": "finds no zone", "example.com": "no trust anchor"} {
		if _, err := Check(t.Context(), dnszone.MustName(zone), options); err == nil || !strings.Contains(err.Error(), wantText) {
			t.Errorf("%s: want %q, got %v", zone, wantText, err)
		}
	}

	second := peertest.NewNameserver(t, peertest.NSD)
	text, _ := signedZone("good.test", "", zonesign.DenialNSEC, 0)
	second.Start(peertest.Zone{Name: "good.test", Text: text})
	options.Servers = []string{second.Addr}
	expect("good.test", Bogus, "answers from "+server.Addr+" with keys from "+second.Addr)
}

func TestParseAnchors(t *testing.T) {
	if root := must(ParseAnchors(RootAnchors)); len(root["."]) != 2 {
		t.Errorf("the built-in anchors are %v", root)
	}
	for _, text := range []string{"", "trust-anchors { };", ". NS a.", ". DNSKEY 257 3 13 !", "$INCLUDE other"} {
		if _, err := ParseAnchors(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
