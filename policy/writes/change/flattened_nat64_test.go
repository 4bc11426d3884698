package change

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Raising the level takes NAT64 addresses from the answers and from secondaries, and leaves the configuration valid.
func TestFlatteningLeavesOutNAT64(t *testing.T) {
	cl := startCluster(t).withLevel(feature.NAT64 - 1)
	for _, owner := range []string{"static.example.com", "only.example.com"} {
		cl.accept(replaceRRset(owner, dnszone.TypeAAAA, netip.MustParseAddr("64:ff9b::c000:263").AsSlice()))
	}

	cl.accept(mergeYAML(t, `
pools:
  - name: lb
    endpoints: [{name: a, hostname: static.example.com, resolve: flatten}, {name: b, hostname: only.example.com, resolve: flatten}]
services: [{name: lb.example.com, steer: {pool: lb}}]
zoneTransfers: [{name: all, zones: [example.com], secondaries: [192.0.2.200]}]`))

	transferred := func() string {
		var list []netip.Addr
		for _, set := range cl.s.Flats.Ref(name("lb.example.com").Key()).Sets {
			for _, data := range set.Data {
				a, _ := netip.AddrFromSlice(data)
				list = append(list, a)
			}
		}
		return fmt.Sprint(list)
	}

	mustEqual(t, "what secondaries get below the level", transferred(), "[192.0.2.99 64:ff9b::c000:263]")
	cl.withLevel(feature.NAT64)
	mustEqual(t, "what secondaries get", transferred(), "[192.0.2.99]")

	cl.accept(mergeYAML(t, "regions: [{name: later}]"))
}
