package update

import (
	"strings"
	"testing"

	"github.com/miekg/dns"
)

func TestRecordsCutShort(t *testing.T) {
	const name, pointer = "\x07example\x00", "\xc0\x00"
	for _, c := range []struct {
		typ, class byte
		data       string
		ok         bool
	}{
		{byte(dns.TypeSSHFP), dns.ClassINET, "\x01\x02" + strings.Repeat("x", 32), true},
		{byte(dns.TypeSSHFP), dns.ClassINET, "\x01\x02xx", false},
		{byte(dns.TypeSSHFP), dns.ClassNONE, "\x01\x02xx", true}, // can still be deleted
		{byte(dns.TypeTLSA), dns.ClassINET, "\x03\x01\x01", false},
		{byte(dns.TypeCDS), dns.ClassINET, "\x00\x00\x00\x00\x00", true},
		{byte(dns.TypeCSYNC), dns.ClassINET, "\xff\x00\x00\x01", false},
		{byte(dns.TypeMX), dns.ClassINET, "\x00\x01" + pointer, true},
		{byte(dns.TypeSOA), dns.ClassINET, pointer + pointer + strings.Repeat("\x01", 20), true},
		{byte(dns.TypeSOA), dns.ClassINET, pointer + pointer + "\x00\x00\x00\x09", false},
	} {
		packet := append([]byte(name), 0, c.typ, 0, c.class, 0, 0, 0, 0, 0, byte(len(c.data)))
		if _, _, err := readRecord(append(packet, c.data...), 0); (err == nil) != c.ok {
			t.Errorf("%s %q: got %v", dns.Type(c.typ), c.data, err)
		}
	}
}
