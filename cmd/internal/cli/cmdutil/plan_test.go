package cmdutil

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestNewObjectTellsALineBreakFromABackslash(t *testing.T) {
	var out strings.Builder
	PrintChangesInFull(&out, []api.Edit{{Op: "add", Object: "monitor/m", New: `{"send":"a\r\n+ b\n","expect":"a\\r\\n"}`}})

	const want = `+ monitor/m
    send: "a\r\n+ b\n"
    expect: "a\\r\\n"
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestDeletionSummaryOfTruncatedPlan(t *testing.T) {
	plan := api.ConfigResult{Changes: make([]api.Edit, 1000)}
	if got := DeletionSummary(plan); !strings.Contains(got, "unknown number") {
		t.Errorf("a plan without totals reads as %q, want an unknown number", got)
	}

	for i := range plan.Changes {
		plan.Changes[i] = api.Edit{Op: "remove", Object: "pool/p"}
	}

	plan.Deletes = &api.Deletions{Objects: 2600}
	if got := DeletionSummary(plan); !strings.HasPrefix(got, "2600 objects") || !strings.Contains(got, "and 2592 more") {
		t.Errorf("got %q", got)
	}
}
