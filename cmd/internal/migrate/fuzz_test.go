package migrate

import (
	"bytes"
	"os"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func readSeedFile(f *testing.F, name string) []byte {
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		f.Fatal(err)
	}
	return text
}

func FuzzRoute53(f *testing.F) {
	f.Add(readSeedFile(f, "route53/records.json"), readSeedFile(f, "route53/health-checks.json"), readSeedFile(f, "route53/cidr-blocks.json"))
	const set = `{"Name":"a.example.","Type":"A","TTL":60,"ResourceRecords":[{"Value":"192.0.2.1"}],"SetIdentifier":`
	const soa = `{"Name":"example.","Type":"SOA","TTL":60,"ResourceRecords":[{"Value":"ns. admin. 1 1 1 1 1"}]},`
	f.Add([]byte(`{"ResourceRecordSets":[`+soa+set+`"a","GeoLocation":{"CountryCode":"DE"}},`+set+`"b"}]}`), []byte(nil), []byte(nil))
	f.Fuzz(func(t *testing.T, records, checks, blocks []byte) {
		if r, err := Route53(Route53Files{Records: records, HealthChecks: checks, CIDRBlocks: blocks}); err == nil {
			checkResult(t, r)
		}
	})
}

func FuzzOctodns(f *testing.F) {
	f.Add(readSeedFile(f, "octodns/shop.example.yaml"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if bytes.Contains(text, []byte("include")) {
			return // never read other files
		}
		if r, err := Octodns(text, "f", dnszone.MustName("shop.example")); err == nil {
			checkResult(t, r)
		}
	})
}
