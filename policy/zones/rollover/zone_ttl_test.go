package rollover

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// The result is stored, so a node that has restarted must get the same one.
func TestLoweredIgnoresHowAZoneWasBuilt(t *testing.T) {
	sim := newSimulation(t, 1)
	for range 200 {
		was := sim.zone
		sim.zone = was.Copy()
		owner := dnszone.MustName(pick(sim, "a.example.com", "b.example.com"))
		sim.mustSet(nil, sim.zone.Set(owner, dnszone.RRset{Type: dnszone.TypeA, TTL: sim.ttl(), Data: pick(sim, nil, [][]byte{{192, 0, 2, 1}})}))
		data, _ := was.MarshalBinary()
		reloaded, err := dnszone.Parse(data)
		sim.mustSet(nil, err)

		want := LargestTTL(was, nil)
		if want <= LargestTTL(sim.zone, nil) {
			want = 0
		}
		if edited, restarted := LoweredTTL(was, sim.zone), LoweredTTL(reloaded, sim.zone); edited != want || restarted != want {
			t.Fatalf("got %d, and %d after a restart; want %d", edited, restarted, want)
		}
	}
}
