package traffic

import (
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

func TestLaterObservationsKeepTheMerge(t *testing.T) {
	s := policy.NewState()
	svc := &Demand{State: func() *policy.State { return s }, pools: map[string][]string{"192.0.2.1": {"pool/web"}}, poolsSum: s.Pools.Sum()}
	batch := []policy.Observation{{Client: netip.MustParsePrefix("91.10.0.0/24"), Endpoint: "192.0.2.1", Count: 1}}
	svc.Observe(batch)
	if !svc.observed.Load() {
		t.Fatal("the first observation does not outdate earlier merges")
	}

	cached := new(capacity.Demand)
	svc.merges = map[bool]mergedCensus{false: {Demand: cached, at: time.Now().Add(time.Hour), observed: true, retractions: s.Retractions.Sum()}}
	svc.Observe(batch)
	if svc.Merged(t.Context(), false) != cached {
		t.Error("the second observation outdated the merge")
	}
}
