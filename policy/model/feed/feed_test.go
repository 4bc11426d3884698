package feed

import (
	"math"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestParseSubject(t *testing.T) {
	for in, want := range map[string]string{
		"192.0.2.0/24": "192.0.2.0/24", "192.0.2.77/24": "192.0.2.0/24", "192.0.2.1/32": "192.0.2.1/32", "0.0.0.0/0": "0.0.0.0/0",
		"2001:DB8::/48": "2001:db8::/48", "2001:db8:0:1::1/48": "2001:db8::/48", "::/0": "::/0",
		"::ffff:192.0.2.9/120": "192.0.2.0/24", "::ffff:192.0.2.9/96": "0.0.0.0/0",
		"country/DE": "country/DE", "country/de": "country/DE", "asn/64500": "asn/64500", "asn/4294967295": "asn/4294967295", "asn/007": "asn/7",
	} {
		s, err := ParseLatencySubject(in)
		if err != nil || s.String() != want {
			t.Errorf("%q is %q, %v; want %q", in, s, err, want)
			continue
		}
		if again, err := ParseLatencySubject(s.String()); err != nil || again != s {
			t.Errorf("%q comes back as %v, %v", s, again, err)
		}
	}

	for in, fragment := range map[string]string{
		"": "does not identify any clients", "/": "does not identify any clients", "DE": "does not identify any clients", "192.0.2.0/33": "does not identify any clients", "fe80::1%eth0/64": "does not identify any clients",
		"192.0.2.1": "as 192.0.2.1/32", "2001:db8::1": "as 2001:db8::1/128", "::ffff:192.0.2.0/64": "addresses; use the IPv4 network, such as 192.0.2.0/24",
		"country/": "two letters", "country/DEU": "two letters", "country/D1": "two letters", "country/DE/BE": "two letters", "country/é": "two letters",
		"asn/": "write its number", "asn/0": "write its number", "asn/4294967296": "write its number", "asn/AS64500": "write its number", "asn/-1": "write its number", "asn/+1": "write its number",
	} {
		if s, err := ParseLatencySubject(in); err == nil || !strings.Contains(err.Error(), fragment) {
			t.Errorf("%q is %v, %v; want an error with %q", in, s, err, fragment)
		}
	}
}

// A parsed subject survives formatting and parsing again.
func TestSubjectCanonical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`(country/[A-Za-z]{2}|asn/[0-9]{1,9}|[0-9]{1,3}\.[0-9]{1,3}\.0\.7/[0-9]{1,2}|(::ffff:1\.2|2001:db8:[0-9a-f]{1,4}:)[:.][0-9]\.?[0-9]?/[0-9]{1,3})`).Draw(t, "text")
		s, err := ParseLatencySubject(text)
		if err != nil {
			return
		}
		if again, err := ParseLatencySubject(s.String()); err != nil || again != s {
			t.Fatalf("%q is %q, which is %q (%v)", text, s, again, err)
		}
	})
}

func TestLatencyRegions(t *testing.T) {
	var l Latency
	for _, r := range []string{"us", "ap", "eu", "eu"} {
		before := len(l.Regions)
		next := l.With(RTT{Region: r, Ms: float64(before + 1)})
		if len(l.Regions) != before {
			t.Fatal("the latency it was made of has changed")
		}
		l = next
	}

	if len(l.Regions) != 3 || l.Regions[0].Region != "ap" || l.Regions[1].Region != "eu" || l.Regions[2].Region != "us" {
		t.Fatalf("regions = %+v, want ap, eu and us, once each and in order", l.Regions)
	}
	if r, ok := l.Region("eu"); !ok || r.Ms != 4 {
		t.Errorf("eu is %+v, %v", r, ok)
	}
	if _, ok := l.Region("mars"); ok {
		t.Error("mars is there")
	}
}

func TestLatencyAndLoadLimits(t *testing.T) {
	for ms, ok := range map[float64]bool{0.001: true, 60_000: true, 0: false, -1: false, 60_000.1: false, math.NaN(): false, math.Inf(1): false} {
		if (CheckRTT(ms) == nil) != ok {
			t.Errorf("a round trip of %v: %v", ms, CheckRTT(ms))
		}
	}

	for v, ok := range map[float64]bool{0: true, 850: true, 1e15: true, -0.1: false, 1.1e15: false, math.NaN(): false, math.Inf(1): false} {
		if (CheckLoad(v) == nil) != ok {
			t.Errorf("a load of %v: %v", v, CheckLoad(v))
		}
	}

	for id, ok := range map[string]bool{"endpoint/web/a": true, "pool/web": true, "region/us": true, "service/www.example.com": true,
		"": false, "pool/": false, "provider/aws": false, "monitor/web": false, "zone/example.com": false, "web": false} {
		if (CheckLoadTarget(id) == nil) != ok {
			t.Errorf("CheckLoadTarget(%q) = %v, want accepted: %t", id, CheckLoadTarget(id), ok)
		}
	}

	if d := (RTT{At: 5}).ExpiresAt(); d != 5+int64(24*time.Hour) {
		t.Errorf("a round trip is due at %d by default", d)
	}
	if d := (RTT{At: 5, MaxAge: 7}).ExpiresAt(); d != 12 {
		t.Errorf("a round trip is due at %d", d)
	}
}
