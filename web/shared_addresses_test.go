package web

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestSharedAddresses(t *testing.T) {
	s := policy.NewState()
	for name, address := range map[string]string{"web": "192.0.2.1", "api": "192.0.2.1", "other": "192.0.2.2"} {
		pool := policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr(address)}}}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: pool})
	}

	z := dnszone.New(dnszone.MustName("example.com"))
	if err := z.Set(dnszone.MustName("mail.example.com"), dnszone.RRset{Type: dnszone.TypeA, Data: [][]byte{{192, 0, 2, 1}}}); err != nil {
		t.Fatal(err)
	}

	s.Zones.Set(z.Name.Key(), z)
	c := policy.Control{ID: "c1", Target: "pool/web", Action: policy.Drain}
	s.Controls.Set(c.ID, c)
	if got, want := sharedAddresses(s, c)[c.ID], []string{"endpoint api/a", "record mail.example.com"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
