package dnscheck

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// RootAnchors are IANA's root keys KSK-2017 and KSK-2024.
const RootAnchors = `
. DS 20326 8 2 E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D
. DS 38696 8 2 683D2D0ACB8C9B712A1948B27F741219298D0A450D612C483AF444A4C0FB2B16
`

// Anchors are trusted DS records, by the canonical name of their zone.
type Anchors map[string][]*dns.DS

var (
	bindClause = regexp.MustCompile(`(?m)^\s*(trust-anchors|managed-keys|trusted-keys)\s*\{`)
	// bindAnchor matches a comment, or an anchor's zone, kind, three numbers and data.
	bindAnchor = regexp.MustCompile(`(?s)/\*.*?\*/|(?:#|//)[^\n]*|"?([\w.-]+)"?\s+(?:(?:static|initial)-(key|ds)\s+)?((?:\d+\s+){3})"([^"]*)"`)
)

// bindAnchorsToRecords rewrites trust anchors in the syntax of BIND and delv as zone file records.
func bindAnchorsToRecords(text string) string {
	var records strings.Builder
	for _, m := range bindAnchor.FindAllStringSubmatch(text, -1) {
		zone, typ := m[1], "DNSKEY"
		if m[2] == "ds" {
			typ = "DS"
		}
		if zone != "" {
			fmt.Fprintln(&records, zone, typ, strings.Join(strings.Fields(m[3]+m[4]), " "))
		}
	}

	return records.String()
}

// digestSizes are the lengths of DS digests, in hex digits.
var digestSizes = map[uint8]int{dns.SHA1: 40, dns.SHA256: 64, dns.SHA384: 96}

// validateAnchor rejects a truncated or mistyped anchor, which would make a valid zone look bogus.
func validateAnchor(rr dns.RR) error {
	wire := make([]byte, dns.Len(rr)+1)
	end, err := dns.PackRR(rr, wire, 0, nil, false)
	if err != nil {
		return fmt.Errorf("%w; check that it was copied whole", err)
	}

	switch rr := rr.(type) {
	case *dns.DNSKEY:
		return dnskey.CheckPublic(wire[end-int(rr.Hdr.Rdlength) : end])
	case *dns.DS:
		if size, known := digestSizes[rr.DigestType]; known && len(rr.Digest) != size {
			return fmt.Errorf("the digest of DS %d has %d digits instead of %d; check that it was copied whole", rr.KeyTag, len(rr.Digest), size)
		}
	}
	return nil
}

// ParseAnchors reads DS and DNSKEY records in master-file form, or BIND's trust-anchors clause.
func ParseAnchors(text string) (Anchors, error) {
	if bindClause.MatchString(text) {
		text = bindAnchorsToRecords(text)
	}

	anchors := Anchors{}
	parser := dns.NewZoneParser(strings.NewReader(zonefile.NormalizeKeys(text)), ".", "")
	parser.SetDefaultTTL(0)

	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		if err := validateAnchor(rr); err != nil {
			return nil, fmt.Errorf("the trust anchor record of %s is damaged: %w", rr.Header().Name, err)
		}
		if key, ok := rr.(*dns.DNSKEY); ok {
			rr = key.ToDS(dns.SHA256)
		}
		if ds, _ := rr.(*dns.DS); ds != nil {
			zone := dns.CanonicalName(ds.Hdr.Name)
			anchors[zone] = append(anchors[zone], ds)
		}
	}

	if err := parser.Err(); err != nil {
		return nil, fmt.Errorf("expected DS or DNSKEY records as in a zone file: %w", err)
	}
	if len(anchors) == 0 {
		return nil, errors.New("there is no DS or DNSKEY record in the given trust anchors")
	}
	return anchors, nil
}
