package capacity_test

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

func TestMovingInsideClientsIsUnknown(t *testing.T) {
	s := stateOf(t, threeRegions+"  - {name: db.example.com, inside: {sources: [10.0.0.0/8], steer: {failover: [{pool: us}, {pool: eu}]}}}\n", "region/us=1 region/eu=1 region/ap=1")
	s.Services.Delete("www.example.com")
	for target, want := range map[string][]string{"region/us": {"pool/us"}, "region/ap": nil} {
		f, _ := capacity.Committed(s, drained(s, target))
		if !slices.Equal(f.Inside, want) || (f.Result == capacity.Unknown) != (want != nil) || len(f.Warnings()) != len(want) {
			t.Errorf("draining %s: result %s, inside pools %v, warnings %q", target, f.Result, f.Inside, f.Warnings())
		}
	}
}
