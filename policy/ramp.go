package policy

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Limits on ramps.
const (
	EvenSteps     = 10 // steps of a ramp that is given only a duration
	MinRampEvery  = Duration(time.Second)
	MaxRampEvery  = Duration(24 * time.Hour)
	MaxRampOver   = Duration(7 * 24 * time.Hour)
	MaxConditions = 20 // in one list
)

// RampPlan configures how a control takes effect gradually: in even steps over a duration, or in explicit steps.
type RampPlan struct {
	Over      Duration `json:"over,omitempty"`      // total duration; the first step is immediate
	Steps     []int    `json:"steps,omitempty"`     // percentage kept after each step, descending; the first step is immediate
	Every     Duration `json:"every,omitempty"`     // time between Steps
	PauseWhen []string `json:"pauseWhen,omitempty"` // conditions that pause the ramp
	BackWhen  []string `json:"backWhen,omitempty"`  // conditions that reverse it
}

// Ramp holds the steps and the progress of a gradual control.
type Ramp struct {
	Steps     []int    `json:"steps"` // percentage kept after each step, descending
	Every     Duration `json:"every"`
	PauseWhen []string `json:"pauseWhen,omitempty"`
	BackWhen  []string `json:"backWhen,omitempty"`
	Done      int      `json:"done,omitempty"`   // number of steps taken; at 0 all traffic is kept
	At        int64    `json:"at,omitempty"`     // state clock from which Every counts: the last step, a refused step, or the end of a pause
	Unsafe    bool     `json:"unsafe,omitempty"` // paused because the next step was refused
}

// Kept returns the percentage of traffic that the target keeps at the current step.
func (r *Ramp) Kept() int {
	if r.Done == 0 {
		return 100
	}
	return r.Steps[r.Done-1]
}

// Even returns a ramp of even steps between 100 and kept percent, spread over a duration.
func Even(kept int, over Duration) Ramp {
	n := max(1, min(EvenSteps, 100-kept))
	r := Ramp{Every: over / Duration(max(1, n-1))}
	for i := 1; i <= n; i++ {
		r.Steps = append(r.Steps, 100-(100-kept)*i/n)
	}
	return r
}

// Ramp validates the plan and returns a ramp that ends at kept percent.
func (p *RampPlan) Ramp(kept int) (*Ramp, error) {
	var r Ramp
	switch {
	case kept >= 100:
		return nil, Errorf(Invalid, "a ramp to 100 %% changes nothing; remove it")
	case (p.Over != 0) == (len(p.Steps) > 0):
		return nil, Errorf(Invalid, `a ramp is either {"over": "10m"} or {"steps": [75, 50, 25, 0], "every": "2m"}`)
	case p.Over != 0 && p.Every != 0:
		return nil, Errorf(Invalid, "every applies only to steps; with over, the interval is calculated")
	case p.Over < 0 || p.Over > MaxRampOver:
		return nil, Errorf(Invalid, "over must be between 0 and %v, not %v", MaxRampOver, p.Over)
	case p.Over != 0:
		r = Even(kept, p.Over)
		if r.Every < MinRampEvery {
			return nil, Errorf(Invalid, "over is too short: %v cannot fit %d steps at least %v apart; use %v or more", p.Over, len(r.Steps), MinRampEvery, MinRampEvery*Duration(max(1, len(r.Steps)-1)))
		}
	default:
		r = Ramp{Steps: slices.Clone(p.Steps), Every: p.Every}
		was := 100
		for _, step := range r.Steps {
			if step >= was || step < kept {
				return nil, Errorf(Invalid, "steps %v must start below 100 and decrease to %d; each is the percentage kept after that step", p.Steps, kept)
			}
			was = step
		}
		if was != kept {
			return nil, Errorf(Invalid, "steps %v end at %d; add the final value, %d", p.Steps, was, kept)
		}
		if r.Every < MinRampEvery || r.Every > MaxRampEvery {
			return nil, Errorf(Invalid, "every must be between %v and %v, not %v", MinRampEvery, MaxRampEvery, r.Every)
		}
	}
	if len(p.PauseWhen) > MaxConditions || len(p.BackWhen) > MaxConditions {
		return nil, Errorf(Invalid, "a ramp can have at most %d conditions of each kind", MaxConditions)
	}
	r.PauseWhen, r.BackWhen = p.PauseWhen, p.BackWhen
	return &r, nil
}

// Step advances a control's ramp at state clock now, without checking safety rules. It takes a step forward or back,
// pauses, or resumes, and returns c unchanged if nothing is due. gone is true if the ramp has returned to its start.
func (s *State) Step(c Control, now int64) (next Control, gone bool) {
	if !c.OnItsWay() {
		return c, false
	}
	r := *c.Ramp
	next = c
	next.Ramp = &r
	due := r.At+int64(r.Every) <= now
	if c.Phase == Returning {
		if !due {
			return c, false
		}
		r.Done, r.At = r.Done-1, now
		return next, r.Done <= 0
	}
	back, problem := s.evalConditions(r.BackWhen, "backWhen", now)
	held, why := s.evalConditions(r.PauseWhen, "pauseWhen", now)
	switch {
	case back == conditionHolds:
		r.Done, r.At, r.Unsafe = r.Done-1, now, false
		next.Phase = Returning
		next.Problem, next.Why = s.Explain(problem)
		return next, r.Done <= 0
	case back == conditionUnknown && held == conditionClear:
		why = problem
		fallthrough
	case held != conditionClear:
		if c.Phase == Paused && !r.Unsafe && s.pausedBy(c, why) {
			return c, false
		}
		r.Unsafe = false
		next.Phase = Paused
		next.Problem, next.Why = s.Explain(why)
		return next, false
	case c.Phase == Paused && !r.Unsafe: // resume only after a full interval, because the condition may come back
		r.At = now
		next.Phase, next.Problem, next.Why = Ramping, "", nil
		return next, false
	case !due:
		return c, false
	}
	r.Done, r.At, r.Unsafe = r.Done+1, now, false
	next.Phase, next.Problem, next.Why = Ramping, "", nil
	if r.Done >= len(r.Steps) {
		next.Phase = InForce
	}
	return next, false
}

// conditionResult is the result of evaluating a list of conditions. Higher values are worse.
type conditionResult int

const (
	conditionClear   conditionResult = iota
	conditionUnknown                 // a condition cannot be evaluated
	conditionHolds
)

// evalConditions returns the worst result of the conditions, and describes the condition that caused it. name is the
// list's key, for the message. A condition that cannot be evaluated is no reason to reverse a ramp.
func (s *State) evalConditions(list []string, name string, now int64) (worst conditionResult, text message.Text) {
	for _, condition := range list {
		problem, err := s.ConditionText(condition, now)
		is := conditionClear
		switch {
		case err != nil:
			is, problem = conditionUnknown, message.Of(err)
		case !problem.Empty():
			is = conditionHolds
		}
		if is > worst {
			worst, text = is, message.Coded("ramp-condition", "%s (%s %s)", problem, name, condition)
		}
	}
	return worst, text
}

// pausedBy reports whether the condition in why is the one that paused c, whatever its numbers are now.
func (s *State) pausedBy(c Control, why message.Text) bool {
	if s.Feature < FeatureCodes {
		return message.LegacySameCondition(c.Problem, why.Legacy())
	}
	return c.Why != nil && slices.Equal(c.Why.Args, why.Reason().Args)
}
