package snapshot

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// A plan asks the snapshot from before the change about pools that the change creates.
func TestDependentCountOfMissingPool(t *testing.T) {
	s, err := Compile(nil, policy.NewState(), Local{})
	if err != nil {
		t.Fatal(err)
	}
	if n := s.dependentCount("new"); n != 0 {
		t.Errorf("%d services use a pool that does not exist", n)
	}
}
