package drills

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// assessInterval is the time between checks of whether a waiting drill has to be assessed. An assessment comes one
// interval after the change that calls for it, so that it does not compete with that change's publication.
const assessInterval = 500 * time.Millisecond

// assessment records what a drill is assessed on. Findings are committed, so a new leader needs none of it.
type assessment struct {
	state    *policy.State // nil after a step
	detected []string      // see assess.Assessment.DetectedKeys
	frozen   map[string]bool
	done     bool
}

// covers reports whether an assessment of next would find the same.
func (a assessment) covers(next assessment) bool {
	sums := func(s *policy.State) [3]uint64 {
		return [...]uint64{s.Controls.Sum(), s.Sheds.Sum(), uint64(s.Loads.Len())}
	}
	return a.state != nil && !assess.Differs(a.state, next.state) && sums(a.state) == sums(next.state) &&
		slices.Equal(a.detected, next.detected) && maps.Equal(a.frozen, next.frozen)
}

// destinationFacts returns the facts about the places that have the clients of a drill's evacuated endpoints.
func (d *Runner) destinationFacts(endpoints []string) (facts tail.Facts) {
	if snap := d.env.served(); snap != nil {
		assess.WithLogs(snap, d.Clock(), d.env.logs()).AddDrainFacts(&facts, endpoints)
	}
	return facts
}

// watchClients assesses a drill between its steps, if anything has changed that could affect its clients.
func (d *Runner) watchClients(ctx context.Context, s *policy.State, r *policy.Drill) {
	began := time.Now()
	if s.Feature < feature.Outages || r.Real || !r.Active() || began.Before(d.assessAt) || d.env.served() == nil {
		return
	}

	if old := d.assessed.state; old != nil && old.Clock < r.StartedAt { // it belongs to an earlier run
		d.assessed = assessment{}
	}

	snap := d.env.served()
	current := assessment{state: s, detected: assess.WithLogs(snap, d.Clock(), d.env.logs()).DetectedKeys(), frozen: snap.Frozen()}
	if last := &d.assessed; last.state != nil && !last.done {
		if last.covers(current) { // the newer state is cheaper to compile
			*last = current
		}
		last.done = d.judge(ctx, last.state, r, false)
	} else if !last.covers(current) {
		*last = current
	}

	d.assessAt = time.Now().Add(max(assessInterval, 3*time.Since(began)))
}

// clearStep assesses a drill before a step that moves clients, and reports whether the step may be taken. It assumes
// that the step's targets are out already, and that what it restores is still out.
func (d *Runner) clearStep(ctx context.Context, s *policy.State, r *policy.Drill, next drill.Transition) bool {
	if s.Feature < feature.Outages || r.Real || next.Run.Code != "" || len(next.Put)+len(next.Lift)+len(next.Back) == 0 {
		return true
	}

	assumed := s.Clone()
	for i, put := range next.Put {
		c := put.Control
		c.ID, c.Ramp = fmt.Sprint("next-", i), nil
		assumed.Controls.Set(c.ID, c)
	}

	cleared := d.judge(ctx, assumed, r, len(next.Put) == 0)
	d.assessed = assessment{}
	return cleared
}

// judge proposes what is newly wrong for a drill's clients in s, and reports whether there was nothing. restoring is true
// for the last assessment of an evacuation.
func (d *Runner) judge(ctx context.Context, s *policy.State, r *policy.Drill, restoring bool) bool {
	var found []policy.DrillCheck
	for _, c := range d.env.checkDestinations(s, r, r.StartedAt) {
		if c.Result == policy.CheckOK || (c.Name == drill.CheckDestinations && !restoring) {
			continue
		}

		// A further warning is added to the earlier ones of its kind.
		at := slices.IndexFunc(r.Checks, func(old policy.DrillCheck) bool { return old.Name == c.Name && old.Result == c.Result })
		if at >= 0 {
			earlier := r.Checks[at].Text
			if strings.Contains(earlier, c.Text) || len(earlier) > policy.MaxDrillText/2 {
				continue
			}
			c.Text = earlier + "; later, " + c.Text
		}
		found = append(found, c)
	}

	if len(found) > 0 {
		d.TryCommit(ctx, change.JudgeDrill{ID: r.ID, Checks: found})
	}
	return len(found) == 0
}
