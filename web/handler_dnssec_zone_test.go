package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestExplainAgreesWithTheSignedExport(t *testing.T) {
	const export, explain = "/zones/example.com/signed", "/explain?client=91.10.0.1&name="
	r := newLoadedRig(t)
	r.call("GET", export, "").wantProblem(409, "conflict")
	if body := r.call("GET", explain+"www.example.com", "").wantStatus(200).body; strings.Contains(string(body), "dnssec") {
		t.Errorf("an unsigned zone is explained with DNSSEC: %s", body)
	}

	r.send("PUT", "/zones/example.com/rrsets/*.any.example.com/A", `{"ttl":300,"records":["192.0.2.9"]}`).wantStatus(201)
	signZone(r)
	signatures := map[string]*dns.RRSIG{}
	for line := range strings.Lines(string(r.call("GET", export, "").wantStatus(200).body)) {
		rr, err := dns.NewRR(line)
		if err != nil {
			t.Fatal(err)
		}
		if s, ok := rr.(*dns.RRSIG); ok {
			signatures[s.Hdr.Name+" "+dns.Type(s.TypeCovered).String()] = s
		}
	}

	for question, set := range map[string]string{
		"www.example.com":         "www.example.com. A",
		"a.any.example.com":       "*.any.example.com. A",
		"missing.example.com":     "example.com. SOA",
		"example.com&type=DNSKEY": "example.com. DNSKEY",
	} {
		got := decode[api.Explanation](r.call("GET", explain+question, "").wantStatus(200)).Dnssec
		want := signatures[set]
		if want == nil || got.ValidFrom.Unix() != int64(want.Inception) || got.ValidUntil.Unix() != int64(want.Expiration) ||
			!strings.HasPrefix(got.Chain[len(got.Chain)-1], fmt.Sprintf("key %d ", want.KeyTag)) {
			t.Errorf("%s is explained as %+v, but signed as %v", question, got, want)
		}
	}
}
