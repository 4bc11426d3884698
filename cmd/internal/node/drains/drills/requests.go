package drills

import (
	"context"
	"errors"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// startRequest makes the request that a step waits for in the background, and commits its result. The request may last
// for as long as the step waits for it.
func (d *Runner) startRequest(ctx context.Context, s *policy.State, r policy.Drill, a drill.PendingStep) {
	d.startTask(taskKey{r.ID, a.Step}, func() {
		if !d.isPending(r.ID, a) { // the task before this one has just committed the result
			return
		}

		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		d.tasks.Go(func() {
			_ = timing.Every(ctx, drillTick, func() {
				if !d.isPending(r.ID, a) {
					cancel()
				}
			})
		})

		if out, ok := d.runRequest(ctx, s, &r, a); ok { // otherwise the next tick, or the next leader, tries again
			d.commitResult(ctx, out, a)
		}
	})
}

// isPending reports whether a run still waits for the result of a step.
func (d *Runner) isPending(id string, a drill.PendingStep) bool {
	r := d.State().Drills.Ref(id)
	return r != nil && slices.Contains(drill.PendingSteps(r), a)
}

// commitResult commits the result of a step. It retries that of a webhook until ctx ends, because a new request would
// repeat the call.
func (d *Runner) commitResult(ctx context.Context, out change.SettleDrill, a drill.PendingStep) {
	for ctx.Err() == nil {
		if err := d.Commit(ctx, out); err != nil && ctx.Err() == nil {
			d.Log.Debug("could not save the result of a drill step; retrying", "drill", out.ID, "error", err)
		}
		if a.Kind != policy.StepWebhook || !d.isPending(out.ID, a) {
			return
		}

		timing.Sleep(ctx, drillTick)
	}
}

// runRequest runs a step's preflight, outage, window, traffic or webhook request. ok is false if there is no result yet.
func (d *Runner) runRequest(ctx context.Context, s *policy.State, r *policy.Drill, a drill.PendingStep) (out change.SettleDrill, ok bool) {
	out = change.SettleDrill{ID: r.ID, Step: a.Step, Retries: a.Retries}
	switch a.Kind {
	case policy.StepPreflight:
		out.Checks = d.env.CheckCluster(ctx, s, r)
	case policy.StepWindow:
		until, nodes, err := d.env.windowEnd(ctx, s, r, drill.LastChange(r, a.Step), !r.Active())
		if err != nil {
			d.observeWait(r, a.Step, err.Error(), 0)
			return out, false
		}
		out.Until, out.Nodes = until.UnixNano(), nodes
	case policy.StepOutage:
		out.Problem, ok = d.awaitMove(ctx, r, a.Step)
		return out, ok
	case policy.StepUntilBelow:
		return d.awaitTraffic(ctx, r, a.Step)
	case policy.StepWebhook:
		return d.callWebhook(ctx, r, a.Step), true
	}

	return out, true
}

// callWebhook calls the webhook of a step, and returns the result. It records each failed attempt on the way.
func (d *Runner) callWebhook(ctx context.Context, r *policy.Drill, step int) change.SettleDrill {
	st := &r.Steps[step]
	if "node/"+r.Led != d.Actor && r.Led != "" && d.State().Feature >= feature.RealRuns { // any change notes the new leader in the timeline
		d.TryCommit(ctx, change.NoteProgress{ID: r.ID, Step: step, Retries: st.Retries, Awaits: st.Awaits})
	}

	code, err := d.env.callStepWebhook(ctx, r, step, func(code int, err error) {
		if d.State().Feature >= feature.RealRuns {
			d.TryCommit(ctx, change.NoteProgress{ID: r.ID, Step: step, Retries: st.Retries, Problem: err.Error(), Code: code, NoEffect: d.hadNoEffect(st, err)})
		}
	})

	out := change.SettleDrill{ID: r.ID, Step: step, Retries: st.Retries, Code: code}
	if err != nil {
		out.Problem = err.Error()
		out.NoEffect = r.Real && d.hadNoEffect(st, err)
	}
	return out
}

// hadNoEffect reports whether a step's webhook, whose call failed with err, is known not to have acted. An earlier leader
// may have called it too.
func (d *Runner) hadNoEffect(st *policy.DrillStepRun, err error) bool {
	var call interface{ NoEffect() bool }
	return st.Index > d.firstIndex && errors.As(err, &call) && call.NoEffect()
}
