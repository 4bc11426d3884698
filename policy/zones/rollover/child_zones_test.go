package rollover

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// At every moment of a rollover, each DS set that CheckDS accepts must validate every cached DNSKEY set.
func TestAcceptedDSRecordsValidate(t *testing.T) {
	for _, r := range []Request{{}, {Role: zonesign.KeyKSK}, {Emergency: true}, {Algorithm: 15}} {
		t.Run(fmt.Sprint(r), func(t *testing.T) {
			sim := secureSimulation(t, zonesign.Policy{Keys: zonesign.KeysSplit})
			if err := sim.roll(r); err != nil {
				t.Fatal(err)
			}

			old := dnskey.DS(sim.zone.Name, sim.generated[0])
			next := dnskey.DS(sim.zone.Name, sim.generated[2])
			for ; StateOf(sim.signing) == Rolling; sim.tick() {
				if err := CheckDS(sim.signing, Describe(sim.signing).DS); err != nil {
					t.Fatalf("step %s: %v", Step(sim.signing), err)
				}
				for keys, set := range map[keySet][][]byte{0b001: {old}, 0b100: {next}, 0b101: {old, next}} {
					if CheckDS(sim.signing, set) == nil {
						trial := *sim
						trial.ds = cache[keySet]{keys: 0}
						trial.validate()
					}
				}
			}
		})
	}
}
