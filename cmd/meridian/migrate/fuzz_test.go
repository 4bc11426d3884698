package migrate

import (
	"os"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func seedFile(f *testing.F, name string) []byte {
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		f.Fatal(err)
	}
	return text
}

func FuzzRoute53(f *testing.F) {
	f.Add(seedFile(f, "route53/records.json"), seedFile(f, "route53/health-checks.json"), seedFile(f, "route53/cidr-blocks.json"))
	f.Fuzz(func(t *testing.T, records, checks, blocks []byte) {
		if r, err := Route53(Route53Files{Records: records, HealthChecks: checks, CIDRBlocks: blocks}); err == nil {
			sound(t, r)
		}
	})
}

func FuzzOctodns(f *testing.F) {
	f.Add(seedFile(f, "octodns/shop.example.yaml"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := Octodns(text, "f", policy.MustName("shop.example")); err == nil {
			sound(t, r)
		}
	})
}
