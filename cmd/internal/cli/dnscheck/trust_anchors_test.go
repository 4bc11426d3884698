package dnscheck

import (
	"fmt"
	"testing"
)

// The key and DS record of RFC 8080 section 6.1.
const (
	exampleKey    = "l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4="
	exampleDigest = "3AA5AB37EFCE57F737FC1627013FEE07BDF241BD10F3B1964AB55C78E79A304B"
)

func TestAnchorsOfBIND(t *testing.T) {
	const head, tail = "GojIhhXUN/u4v54ZQqGSnyhWJwaubCvTmeexv7bR6edb", "krSqQpF64cYbcB7wNcP+e+MAnLr+Wi9xMWyQLc8NAA=="
	got := must(ParseAnchors(`# as in bind.keys
trust-anchors {
	/* old. static-ds 1 13 2 "00"; */
	. initial-key 257 3 13 "` + head + `
		` + tail + `"; // old. static-ds 2 13 2 "00";
	. initial-key 257 3 253 "AwEA
		//ab";
	"Example.com." static-ds 3 13 2 "` + exampleDigest + `";
};`))

	want := must(ParseAnchors(". DNSKEY 257 3 13 " + head + tail + "\n. DNSKEY 257 3 253 AwEA//ab\nExample.com. DS 3 13 2 " + exampleDigest))
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestDamagedAnchorsAreNotSkipped(t *testing.T) {
	for _, cut := range []string{
		"DNSKEY 257 3 13 AwEAA", "DS 3 13 2 ABC", "DS 3 13 2 " + exampleDigest[:40], "DS 3 13 4 " + exampleDigest, "DS 3 13 2",
		"DNSKEY 257 3 15 " + exampleKey[:40], "DNSKEY 257 3 13 " + exampleKey, "DNSKEY 257 3 8 AwEAAbpE", "DNSKEY 257 3 8 AA==",
	} {
		if _, err := ParseAnchors(RootAnchors + "example.com. " + cut); err == nil {
			t.Errorf("accepted %s", cut)
		}
	}
}

func TestAnchorsAsPasted(t *testing.T) {
	for text, zone := range map[string]string{
		"  example.com. IN DS 3613 15 2 " + exampleDigest: "example.com.",
		"\t. DS 3613 15 2 " + exampleDigest:               ".",
		"example.com. DNSKEY 257 3 ED25519 " + exampleKey: "example.com.",
	} {
		if got, err := ParseAnchors(text); err != nil || len(got[zone]) != 1 {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}
