package web

import (
	"cmp"
	"context"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// addWaits says, for each running step of a drill, what it waits for.
func (s *server) addWaits(ctx context.Context, state *policy.State, r *policy.Drill, steps []api.DrillStepRun) {
	for i := range r.Steps {
		if r.Steps[i].State == policy.StepRunning {
			steps[i].WaitingFor = s.awaitedBy(ctx, state, r, i)
		}
	}
}

// awaitedBy returns what a running step waits for.
func (s *server) awaitedBy(ctx context.Context, state *policy.State, r *policy.Drill, step int) string {
	const window = drill.AwaitedCaches

	openWindow := func() string {
		q := drill.WindowOf(state, r, drill.LastChange(r, step))
		return s.cfg.Node.Windows(ctx, []policy.WindowQuery{q})[0].Awaited()
	}

	switch st := &r.Steps[step]; st.Kind {
	case policy.StepWindow:
		if st.Until != 0 || !r.Active() {
			return window
		}
		return cmp.Or(openWindow(), window)
	case policy.StepUntilBelow:
		return cmp.Or(openWindow(), window+", and for traffic to fall below "+stepText(st))
	case policy.StepApproval:
		return fmt.Sprintf("approval %d of %d: meridian %s approve %s", len(st.Approvals)+1, st.ApprovalsNeeded, r.Noun(), r.ID)
	case policy.StepPreflight:
		return "the checks"
	case policy.StepLowerTTL:
		return "answers with the longer TTL to expire"
	case policy.StepOutage:
		return "the probes to find " + stepText(st) + " down, and for its clients to move"
	case policy.StepDrain, policy.StepRestore:
		return "the last step of its ramp"
	case policy.StepWebhook:
		return "the response of its webhook"
	case policy.StepWait:
		return stepText(st) + " to pass"
	}
	return stepText(&r.Steps[step])
}
