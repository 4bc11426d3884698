package drill

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// In an outage, the second target must not wait until the first one's clients have left.
func TestSuggestedDrainsDoNotWait(t *testing.T) {
	targets := []string{"region/a", "region/b"}
	drain := policy.DrillStep{Drain: targets}
	texts := undrainedText(policy.NewState(), &policy.DrillStepRun{Drain: targets})

	for _, plan := range []policy.DrillPlan{
		{Steps: []policy.DrillStep{{Outage: targets}}},
		{Steps: []policy.DrillStep{drain}, Practice: true},
		{Steps: []policy.DrillStep{{Restore: policy.RestoreAll}, drain}},
	} {
		_, err := realPlan(plan)
		if err == nil {
			t.Fatalf("the plan %+v can run as a real failover, want an error", plan)
		}
		texts = append(texts, err.Error())
	}

	const want = "meridian drain region/a --reason outage --no-wait; meridian drain region/b --reason outage --no-wait"
	for _, text := range texts {
		if !strings.Contains(text, want) {
			t.Errorf("got %q, want %q in it", text, want)
		}
	}
}
