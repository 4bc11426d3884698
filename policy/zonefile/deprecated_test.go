package zonefile

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/dnszone"
)

func TestParseRR(t *testing.T) {
	name, set, err := ParseRR("www 300 IN MX 10 Mail", example, 60)
	if err != nil || name != dnszone.MustName("www.example.com") || set.Type != dnszone.TypeMX || set.TTL != 300 {
		t.Fatalf("ParseRR() = %v, %v, %v; want an MX record of www.example.com with TTL 300", name, set, err)
	}
	if got, _ := FormatRData(set.Type, set.Data[0]); got != "10 Mail.example.com." {
		t.Errorf("data %q", got)
	}
	if _, set, err = ParseRR("@ A 192.0.2.1\n", example, 60); err != nil || set.TTL != 60 {
		t.Errorf("default TTL: %v %v", set, err)
	}

	for in, want := range map[string]string{
		"":                             "the text has 0 records; exactly one is needed",
		"a A 192.0.2.1\nb A 192.0.2.2": "the text has 2 records; exactly one is needed",
		"$TTL 5\n":                     "1:1: a single record is needed here, no directive",
		"  A 192.0.2.1":                "1:3: the record has no owner, and no earlier record to inherit one from",
		"a A 192.0.2":                  `1:5: bad address "192.0.2": the A record needs an IPv4 address like 192.0.2.1`,
	} {
		_, _, err := ParseRR(in, example, 60)
		if got := problemsOf(t, err); got[0] != want {
			t.Errorf("%q: %q, want %q", in, got[0], want)
		}
	}

	if _, _, err := ParseRR("a A 192.0.2.1", "", 60); err == nil {
		t.Error("a relative name is accepted without an origin")
	}
}
