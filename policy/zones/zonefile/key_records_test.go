package zonefile

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestKeyRecordsAsPasted(t *testing.T) {
	zone := dnszone.MustName("example.com")
	for _, start := range []string{"example.com. 60 IN DNSKEY ", "Example.com DNSKEY ", "  example.com. DNSKEY ", "", "  "} {
		list, err := KeyRecords(zone, start+"257 3 13 YWJj ZGVm\r\n")
		if err != nil || len(list) != 1 || string(list[0].Data) != "\x01\x01\x03\x0dabcdef" {
			t.Errorf("%q: got %v, %v", start, list, err)
		}
	}

	if list, err := KeyRecords(zone, "example.com. DNSKEY (\n 257 3 13\n YWJj )"); err != nil || len(list) != 1 {
		t.Errorf("several lines: got %v, %v", list, err)
	}

	for _, owner := range []string{"www", "www.example.com.", "example.org"} {
		if _, err := KeyRecords(zone, owner+" DNSKEY 257 3 13 YWJj"); err == nil {
			t.Errorf("accepted a key of %s", owner)
		}
	}
}
