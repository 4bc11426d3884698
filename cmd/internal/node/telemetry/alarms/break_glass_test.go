package alarms

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

func TestBreakGlassOutage(t *testing.T) {
	for code, want := range map[assess.Code]int{assess.NothingWorks: 1, assess.OnLastResort: 0} {
		var a policy.Alarms
		AddBreakGlassOutage(&a, []*assess.Outage{{Code: code, Severity: policy.SeverityCritical}})
		if len(a.Critical) != want {
			t.Errorf("%s: the alarms are %q, want %d", code, a.Critical, want)
		}
	}
}
