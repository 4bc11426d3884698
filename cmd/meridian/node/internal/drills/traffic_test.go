package drills

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
)

func TestDrillsFindSharedAddresses(t *testing.T) {
	s := policy.NewState()
	for _, name := range []string{"main", "copy", "unused"} {
		endpoints := []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Endpoints: endpoints}})
	}

	shop := policy.Service{Name: dnszone.MustName("shop.example.com"), Steer: policy.Steering{Pool: "copy"}}
	s.Services.Set(shop.ID(), policy.Object[policy.Service]{Spec: shop})

	for _, c := range []struct {
		target    string
		out, want []string
	}{
		{"pool/main", []string{"endpoint/main/a"}, []string{"endpoint/copy/a"}},
		{"region/us", []string{"endpoint/main/a", "endpoint/copy/a"}, nil},
		{"service/www.example.com", []string{"endpoint/main/a"}, nil},
	} {
		r := &policy.Drill{Plan: policy.DrillPlan{Evacuate: []string{c.target}}}
		if got := twinsOf(s, r, c.out).InUse; !slices.Equal(got, c.want) {
			t.Errorf("%s: the twins in use are %v, want %v", c.target, got, c.want)
		}
	}
}
