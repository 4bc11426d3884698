package web

import (
	"cmp"
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// addWaits says, for each running step of a drill, what it waits for.
func (s *server) addWaits(ctx context.Context, state *policy.State, r *policy.Drill, steps []api.DrillStepRun) {
	for i := range r.Steps {
		if r.Steps[i].State == policy.StepRunning {
			steps[i].WaitingFor = drill.NoteText(s.awaitedBy(ctx, state, r, i))
		}
	}
}

// awaitedBy returns what a running step waits for. It asks the nodes what holds up a TTL window.
func (s *server) awaitedBy(ctx context.Context, state *policy.State, r *policy.Drill, step int) string {
	awaited := drill.Awaited(state, r, step)

	st := &r.Steps[step]
	if st.Kind == policy.StepUntilBelow || (st.Kind == policy.StepWindow && st.Until == 0 && r.Active()) {
		q := drill.WindowOf(state, r, drill.LastChange(r, step))
		return cmp.Or(drill.AwaitedWindow(state, s.cfg.Node.Windows(ctx, []policy.WindowQuery{q})[0]), awaited)
	}
	return awaited
}
