package drills

import (
	"context"
	"maps"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// progressRatio is how far traffic must fall below its lowest rate so far to count as progress, and not as noise.
const progressRatio = 0.9

// A wait is what this leader knows of the progress of one attempt of a step. Its times are on the state's clock.
type wait struct {
	started int64 // identifies the attempt
	noted   int64 // when a stall was last recorded

	// The requests for a TTL window or for traffic set these.
	observed bool
	what     string  // as in observeWait
	since    int64   // the last progress
	lowest   float64 // the rate of the traffic at that time, or 0
}

// updateWait changes the wait of a running step, and returns it.
func (d *Runner) updateWait(r *policy.Drill, step int, update func(*wait)) wait {
	d.mu.Lock()
	defer d.mu.Unlock()

	key, st := taskKey{r.ID, step}, &r.Steps[step]
	w := d.waits[key]
	if w.started != st.StartedAt {
		w = wait{started: st.StartedAt, since: d.Clock()}
		if st.Awaits != "" { // an earlier leader has found it stalled
			w.since -= int64(drill.StallAfter)
		}
	}

	update(&w)
	d.waits[key] = w
	return w
}

// observeWait notes what keeps a step from finishing, which is "" if only time has to pass. rate is the traffic that stands
// in its way, or 0 if none is known.
func (d *Runner) observeWait(r *policy.Drill, step int, what string, rate float64) {
	d.updateWait(r, step, func(w *wait) {
		switch {
		case what == "", rate > 0 && rate < progressRatio*w.lowest:
			w.since, w.lowest = d.Clock(), rate
		case w.lowest == 0:
			w.lowest = rate
		}
		w.observed, w.what = true, what
	})
}

// noteStalls records the steps of a run that have stalled, and those that go on again. What a stalled step waits for may
// include a rate, so that is renewed only once in drill.StallAfter.
func (d *Runner) noteStalls(ctx context.Context, s *policy.State, r *policy.Drill) {
	if s.Feature < feature.RealRuns {
		return
	}

	for i := range r.Steps {
		st := &r.Steps[i]
		if st.State != policy.StepRunning {
			continue
		}

		w := d.updateWait(r, i, func(*wait) {})
		awaits := d.stalledOn(s, r, i, w)
		recent := awaits != "" && st.Awaits != "" && d.Clock()-w.noted < int64(drill.StallAfter)
		if awaits == st.Awaits || recent {
			continue
		}

		d.updateWait(r, i, func(w *wait) { w.noted = d.Clock() })
		d.TryCommit(ctx, change.NoteProgress{ID: r.ID, Step: i, Retries: st.Retries, Awaits: awaits})
	}
}

// stalledOn returns what a running step waits for if it has stalled, and otherwise "".
func (d *Runner) stalledOn(s *policy.State, r *policy.Drill, step int, w wait) string {
	st := &r.Steps[step]
	stalled := func(since int64) bool { return since != 0 && d.Clock()-since >= int64(drill.StallAfter) }
	measured := st.Kind == policy.StepUntilBelow || (st.Kind == policy.StepWindow && st.Until == 0)

	switch {
	case measured && !w.observed:
		return st.Awaits
	case measured && stalled(w.since):
		return w.what
	case stalled(drill.IdleSince(s, st)):
		return drill.Awaited(s, r, step)
	}
	return ""
}

// forgetWaits drops the waits of the runs that have ended.
func (d *Runner) forgetWaits(s *policy.State) {
	d.mu.Lock()
	defer d.mu.Unlock()

	maps.DeleteFunc(d.waits, func(key taskKey, _ wait) bool {
		r := s.Drills.Ref(key.id)
		return r == nil || r.Ended()
	})
}
