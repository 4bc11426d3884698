package steer

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestWithoutHints(t *testing.T) {
	const both = "1 . alpn=h2 ipv4hint=192.0.2.1,192.0.2.2 ipv6hint=2001:db8::1"
	for _, c := range []struct{ name, record, dead, want string }{
		{"one of a family", both, "192.0.2.1", "1 . alpn=h2 ipv4hint=192.0.2.2 ipv6hint=2001:db8::1"},
		{"a whole family", both, "2001:db8::1", "1 . alpn=h2 ipv4hint=192.0.2.1,192.0.2.2"},
		{"every hint", both, "192.0.2.1 192.0.2.2 2001:db8::1", both},
		{"a mandatory family", both + " mandatory=ipv6hint", "192.0.2.2 2001:db8::1", "1 . alpn=h2 ipv4hint=192.0.2.1 ipv6hint=2001:db8::1 mandatory=ipv6hint"},
		{"no hints", "0 cdn.example.net.", "192.0.2.1", "0 cdn.example.net."},
	} {
		parse := func(text string) []byte {
			data, err := zonefile.ParseRData(dnszone.TypeHTTPS, text, "")
			if err != nil {
				t.Fatal(err)
			}
			return data
		}

		got := withoutHints(parse(c.record), func(a netip.Addr) bool { return slices.Contains(strings.Fields(c.dead), a.String()) })
		if !slices.Equal(got, parse(c.want)) {
			text, err := zonefile.FormatRData(dnszone.TypeHTTPS, got)
			t.Errorf("%s is dead: got %s (%v), want %s", c.name, text, err, c.want)
		}
	}
}
