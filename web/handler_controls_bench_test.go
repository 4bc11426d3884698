package web

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// BenchmarkStaticWarnings searches a million records for a drained endpoint's addresses. That takes about 0.2 s, in
// parallel with the wait for publication and outside of Raft.
func BenchmarkStaticWarnings(b *testing.B) {
	s := policy.NewState()
	z := dnszone.New(dnszone.MustName("example.com"))
	for i := range 1_000_000 {
		set := dnszone.RRset{Type: dnszone.TypeA, TTL: 300, Data: [][]byte{{10, byte(i >> 16), byte(i >> 8), byte(i)}}}
		if err := z.Set(dnszone.MustName(fmt.Sprintf("h%d.example.com", i)), set); err != nil {
			b.Fatal(err)
		}
	}

	s.Zones.Set(z.Name.Key(), z)
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("10.0.0.1")}}}})
	c := policy.Control{Target: "pool/web", Action: policy.Drain}
	for b.Loop() {
		if list := staticWarnings(s, c); len(list) != 1 {
			b.Fatalf("the warnings are %q, want one", list)
		}
	}
}
