package membership

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestRefuseCopy(t *testing.T) {
	saw := func(index uint64, addr, instance string) holder {
		return holder{At: policy.Position{Index: index}, Address: addr, Running: instance != "", Instance: instance}
	}

	for name, c := range map[string]struct {
		found   []holder
		refused bool
	}{
		"no replies":                           {nil, false},
		"a move":                               {[]holder{saw(1, "old", "")}, false},
		"a new name for this machine":          {[]holder{saw(1, "old", "self")}, false},
		"only a peer reaches the original":     {[]holder{saw(1, "old", "other"), saw(2, "old", "")}, true},
		"the old machine after a move":         {[]holder{saw(1, "old", "self"), saw(2, "new", "other")}, true},
		"a lagging peer finds the old machine": {[]holder{saw(2, "new", "self"), saw(1, "old", "other")}, false},
	} {
		if err := refuseCopy(c.found, "self", "data"); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want refused = %v", name, err, c.refused)
		}
	}
}

func TestDNSAddressWaitsForItsLevel(t *testing.T) {
	member := policy.Member{ID: "m1", Node: "ns1", DNSAddress: "192.0.2.1:53"}
	for level, stored := range map[int]bool{feature.Islands - 1: false, feature.Islands: true} {
		s := policy.NewState()
		s.Feature = level

		if err := change.CheckFeatureLevel(s, change.PutMember{Member: member}); (err == nil) != stored {
			t.Errorf("level %d: proposing the address gave %v, want accepted = %v", level, err, stored)
		}
		if got := atLevel(member, level).DNSAddress; (got != "") != stored {
			t.Errorf("level %d: the announced address is %q, want one = %v", level, got, stored)
		}
	}
}

// A record with the field is refused below its level.
func TestMemoryIsAnnouncedFromItsLevel(t *testing.T) {
	for level, want := range map[int]int64{feature.Memory - 1: 0, feature.Memory: 1 << 30} {
		if got := atLevel(policy.Member{Memory: 1 << 30}, level).Memory; got != want {
			t.Errorf("at level %d the record has a memory of %d, want %d", level, got, want)
		}
	}
}
