package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// previewActor advances the run of a preview, in place of the leader.
const previewActor = "node/preview"

// A FailoverPreview says what a real failover would do.
type FailoverPreview struct {
	Effects  []string            // for each step, what it does
	Warnings []policy.DrillCheck // one for each switchover
	After    *policy.State       // with the run's drains, and the likely result of its switchovers
}

// PreviewFailover runs a real failover on a copy of s, with the code that advances a real one. r comes from drill.RealRun,
// or is under way and has been taken out of s.
//
// Whatever a step waits for is taken to come about, and a step that pauses is taken to succeed later. A webhook is taken
// to change nothing, because its effect is unknown.
func PreviewFailover(s *policy.State, r policy.Drill) (FailoverPreview, error) {
	r.ID = fmt.Sprintf("d%d", s.Index+1)
	r.CreatedAt, r.ExpiresAt = s.Clock, s.Clock+int64(policy.MaxDrillDuration)

	p := previewer{id: r.ID, Effects: make([]string, len(r.Steps)), After: stamp(s, s.Index+1, s.Clock)}
	p.After.Drills.Set(r.ID, r)
	for !p.run().Ended() {
		before := p.After
		if err := p.advance(); err != nil {
			return FailoverPreview{}, err
		}

		p.describeSteps()
		p.followSwitchovers(before)
	}
	return p.FailoverPreview, nil
}

// A previewer makes a FailoverPreview. After is the state so far.
type previewer struct {
	FailoverPreview
	id    string
	cache ValidationCache
}

func (p *previewer) run() *policy.Drill { return p.After.Drills.Ref(p.id) }

// advance takes the run's next transition, or else ends its waits.
func (p *previewer) advance() error {
	r := *p.run()
	tx := p.cache.newTrial(p.After, Change{Actor: previewActor, Body: StepDrill{ID: r.ID, Seq: r.Seq}})
	p.After = tx.State

	if _, due := drill.Next(tx.State, r, tx.Clock); due {
		return tx.applyChecked(tx.change.Body)
	}

	tx.assumeSuccess(r)
	return nil
}

// assumeSuccess finishes the steps of a run that are running or paused, and advances the clock by the time that they take.
func (tx *txn) assumeSuccess(r policy.Drill) {
	began := tx.Clock
	r.Steps = slices.Clone(r.Steps)
	r.Phase = policy.DrillRunning

	for i := range r.Steps {
		st := &r.Steps[i]
		if st.State != policy.StepRunning && !st.Paused {
			continue
		}

		st.State, st.Paused = policy.StepDone, false
		tx.Clock = max(tx.Clock, began+int64(st.MinDuration()))
		if st.Kind == policy.StepDrain {
			tx.assumeDrained(&r, st)
		}
	}

	tx.Drills.Set(r.ID, r)
	tx.syncHandovers(tx.base)
}

// assumeDrained replaces the drains of a step by ones that are in full force.
func (tx *txn) assumeDrained(r *policy.Drill, st *policy.DrillStepRun) {
	for _, id := range st.Controls {
		tx.Controls.Delete(id)
	}

	st.Controls = nil
	for _, target := range st.Drain {
		c := policy.Control{ID: tx.newControlID(), Target: target, Action: policy.Drain, Actor: r.Actor, Person: r.Person, CreatedAt: tx.Clock}
		tx.Controls.Set(c.ID, c)
		st.Controls = append(st.Controls, c.ID)
	}
}

// describeSteps records the effect of each step that has just started or failed.
func (p *previewer) describeSteps() {
	r := p.run()
	for i := range r.Steps {
		st := &r.Steps[i]
		failsLater := st.State == policy.StepFailed && st.Index != 0 && st.Index != p.After.Index && st.Kind != policy.StepDrain
		if st.State != "" && (p.Effects[i] == "" || failsLater) {
			p.Effects[i] = stepEffect(p.After, r, i)
		}
	}
}

// stepEffect says what step i of a run has done or is doing.
func stepEffect(s *policy.State, r *policy.Drill, i int) string {
	switch st := &r.Steps[i]; {
	case st.Why.GetCode() == message.NoDestination:
		return "pauses, unless clients of " + st.Why.Args[0] + " have another working server by then"
	case st.Paused:
		return "pauses, unless this has changed by then: " + st.Problem
	case st.State == policy.StepFailed:
		return "fails, and the run goes on: " + st.Problem
	case st.State == policy.StepSkipped:
		return "is skipped, because its target is down or drained"
	case st.Kind == policy.StepApproval && st.ApprovalsNeeded == 1:
		return "waits for an approval"
	case st.Kind == policy.StepApproval:
		return fmt.Sprintf("waits for %d approvals", st.ApprovalsNeeded)
	case st.Kind == policy.StepPreflight:
		return "checks that the failover can run"
	case st.Kind == policy.StepWebhook:
		return "calls the webhook, whose effect Meridian cannot foresee or undo"
	case st.Kind == policy.StepLowerTTL && st.State == policy.StepDone:
		return "does nothing, because no service has a TTL range"
	case st.Kind == policy.StepLowerTTL:
		return "lowers TTLs, and waits for longer ones to expire"
	case st.Kind == policy.StepDrain && st.State == policy.StepDone:
		return "moves its clients at once, and keeps them away"
	case st.Kind == policy.StepDrain:
		return "moves its clients gradually, and keeps them away"
	case st.Kind == policy.StepUntilBelow && len(drill.LossOf(s, r).Endpoints) > 0:
		return "waits for " + drill.Awaited(s, r, i) + ", except at servers that are down and silent"
	}
	return "waits for " + drill.Awaited(s, r, i)
}

// followSwitchovers describes the switchovers that have begun since an earlier state, and gives them their likely result.
func (p *previewer) followSwitchovers(before *policy.State) {
	s := p.After
	for name, h := range s.Handovers.Copy().All {
		if old, _ := before.Handovers.Get(name); h.Phase != policy.HandoverLowering || old.From == h.From {
			continue
		}

		pool := &s.Pools.Ref(name).Spec
		next, _ := s.NextHandovers(h.Until, previewActor)(pool)
		p.describeSwitchover(name, next)

		if next.To == "" {
			s.Handovers.Set(name, *next)
		} else {
			assumePromotion(s, pool, next.To)
		}
	}
}

// describeSwitchover adds a switchover to the effect of the step that drains the primary, and warns of it.
func (p *previewer) describeSwitchover(pool string, h *policy.Handover) {
	what := fmt.Sprintf("a switchover of pool %s from %s, most likely to %s", pool, h.From, h.To)
	if h.To == "" {
		what = fmt.Sprintf("a switchover of pool %s from %s if that is possible by then (now %s)", pool, h.From, h.Problem)
	}

	steps := p.run().Steps
	at := slices.IndexFunc(steps, func(st policy.DrillStepRun) bool { return slices.Contains(st.Controls, h.Control) })
	if at >= 0 {
		p.Effects[at] += "; asks for " + what
	}

	p.Warnings = append(p.Warnings, policy.DrillCheck{
		Name: drill.CheckPrimary, Result: policy.CheckWarn, Why: &message.Reason{Code: "switchover"},
		Text: fmt.Sprintf("the run asks for %s. If the site of %s is only cut off, it would then have a second primary, so make sure that %[2]s is stopped or fenced", what, h.From),
	})
}

// assumePromotion makes a server the primary of its pool in s, and the old primary a replica if that works.
func assumePromotion(s *policy.State, pool *policy.Pool, name string) {
	was, _ := s.Primaries.Get(pool.Name)
	promotion := policy.Promotion{Pool: pool.Name, Endpoint: name}
	roles := map[string]string{name: monitor.RolePrimary, was.Endpoint: monitor.RoleReplica}

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		monitors, _ := pool.MonitorsOf(e).Names()
		for _, m := range monitors {
			v, _ := s.Verdicts.Get(policy.CheckID(pool, e, m))
			if v.Standing == nil || v.Standing.Role == "" || roles[e.Name] == "" {
				continue
			}

			v.Standing = new(*v.Standing)
			v.Standing.Role = roles[e.Name]
			if e.Name == name {
				v.Status, v.Ramp = policy.Up, 100
				promotion.Standing = *v.Standing
			}
			s.Verdicts.Set(v.Check, v)
		}
	}

	s.Primaries.Set(pool.Name, promotion.After(was, s.Clock))
	s.Handovers.Delete(pool.Name)
}
