package policy

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestNameWarnings(t *testing.T) {
	check := func(text string, got []string, want string) {
		t.Helper()
		if all := strings.Join(got, "\n"); (all == "") != (want == "") || !strings.Contains(all, want) {
			t.Errorf("%s: got %q, want %q", text, all, want)
		}
	}

	for text, want := range map[string]string{
		"www.example.com": "", "*.app.example.com": "", "_sip._tcp.example.com": "", "münchen.example.com": "", "1.example.com": "",
		"a.example.com, b.example.com": "names: [a.example.com, b.example.com]",
		"a.example.com b.example.com":  "names: [a.example.com, b.example.com]",
		"https://www.example.com":      "write name: www.example.com",
		"www.example.com:443":          "write name: www.example.com",
		"192.0.2.7":                    "is an IP address",
		"api-*.example.com":            "matches only itself",
		"{env}.example.com":            "use only letters",
	} {
		s := Service{Names: []dnszone.Name{dnszone.MustName("ok.example.com"), dnszone.MustName(text)}}
		check(text, s.Warnings(), want)
	}

	for text, want := range map[string]string{
		"lb.example.net": "", "7.lb.example.net.": "",
		"192.0.2.7":                   "write address: 192.0.2.7",
		"192.0.2.7:8080":              "write address: 192.0.2.7",
		"2001:db8::7":                 "write address: 2001:db8::7",
		"http://[2001:db8::7]:80/":    "write address: 2001:db8::7",
		"192.0.2.7, 192.0.2.8":        "addresses: [192.0.2.7, 192.0.2.8]",
		"192.0.2.777":                 "do not end with a number",
		"a.example.net,b.example.net": "one endpoint for each",
		"https://lb.example.net/x":    "write hostname: lb.example.net",
		"*.example.net":               "use only letters",
		"web1":                        "write the full name",
	} {
		p := Pool{Name: "p", Endpoints: []Endpoint{{Name: "a", Hostname: dnszone.MustName(text)}}}
		check(text, p.Warnings(), want)
	}

	for text, want := range map[string]string{
		"lb.example.net":      "hostname: lb.example.net",
		"192.0.2.7:80":        "write only 192.0.2.7",
		"192.0.2.7/32":        "write only 192.0.2.7",
		"192.0.2.7,192.0.2.8": "addresses: [192.0.2.7, 192.0.2.8]",
		"1.2.3":               "such as 192.0.2.1",
	} {
		check(text, []string{AddressMistake(text, true)}, want)
	}
}
