package tfconfig

import (
	"strconv"
	"strings"
	"testing"
)

func TestHostmasterAdviceKeepsTheAddress(t *testing.T) {
	for address, want := range map[string]string{
		"dns@example.org":           "dns.example.org.",
		"first.last@example.org":    `first\.last.example.org.`,
		`first\.last@example.org`:   `first\.last.example.org.`,
		"Some One <me@example.org>": `first\.last.example.com.`,
	} {
		o := Object{"name": "example.com", "nameservers": []any{"ns1.example.net"}, "hostmaster": address}
		_, err := DecodeZone(o)
		if err == nil {
			t.Fatalf("%s is accepted", address)
		}

		_, advice, _ := strings.Cut(err.Error(), "as in ")
		o["hostmaster"], _ = strconv.Unquote(advice)
		if z, err := DecodeZone(o); err != nil || z.Hostmaster.FQDN() != want {
			t.Errorf("for %s, the advice %s gives %s (%v), want %s", address, advice, z.Hostmaster.FQDN(), err, want)
		}
	}
}
