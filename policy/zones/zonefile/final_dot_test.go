package zonefile

import (
	"fmt"
	"strings"
	"testing"
)

func TestLostFinalDot(t *testing.T) {
	const head = "$ORIGIN example.com.\n$TTL 60\n@ SOA a.example. b.example. 1 1 1 1 1\n@ NS a.example.\n@ NS b.example.\n"
	for records, want := range map[string]bool{
		"shop CNAME shop.cdn.example.net":               true,
		"shop CNAME CDN.Example.ORG":                    true,
		"@ MX 10 mx.example.co.uk":                      true,
		"_sip._tcp SRV 0 0 1 sip.example.org":           true,
		"shop CNAME cdn.example.net\n* A 192.0.2.1":     true,
		"shop CNAME shop.cdn.example.net.":              false,
		"shop CNAME www.eu":                             false,
		"shop CNAME net":                                false,
		"shop CNAME switch.net\nswitch.net A 192.0.2.1": false,
		"shop CNAME switch.net\nnet NS a.example.":      false,
	} {
		_, warnings, err := Parse(strings.NewReader(head+records+"\n"), "", "", Limits{})
		if err != nil || strings.Contains(fmt.Sprint(warnings), "lost its final dot") != want {
			t.Errorf("%q: got %v and error %v, want the warning: %v", records, warnings, err, want)
		}
	}
}
