package policy

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// Limits on ramps.
const (
	EvenSteps     = 10 // steps of a ramp that is given only a duration
	MinRampEvery  = units.Duration(time.Second)
	MaxRampEvery  = units.Duration(24 * time.Hour)
	MaxRampOver   = units.Duration(7 * 24 * time.Hour)
	MaxConditions = 20 // in one list
)

// RampPlan configures how a control takes effect gradually: in even steps over a duration, or in explicit steps.
type RampPlan struct {
	Over      units.Duration `json:"over,omitempty"`      // total duration; the first step is immediate
	Steps     []int          `json:"steps,omitempty"`     // percentage kept after each step, descending; the first step is immediate
	Every     units.Duration `json:"every,omitempty"`     // time between Steps
	PauseWhen []string       `json:"pauseWhen,omitempty"` // conditions that pause the ramp
	BackWhen  []string       `json:"backWhen,omitempty"`  // conditions that reverse it
}

// Ramp holds the steps and the progress of a gradual control.
type Ramp struct {
	Steps     []int          `json:"steps"` // percentage kept after each step, descending
	Every     units.Duration `json:"every"`
	PauseWhen []string       `json:"pauseWhen,omitempty"`
	BackWhen  []string       `json:"backWhen,omitempty"`
	Done      int            `json:"done,omitempty"`   // number of steps taken; at 0 all traffic is kept
	At        int64          `json:"at,omitempty"`     // state clock from which Every counts: the last step, a refused step, or the end of a pause
	Unsafe    bool           `json:"unsafe,omitempty"` // paused because the next step was refused
}

// KeptPercent returns the percentage of traffic that the target keeps at the current step.
func (r *Ramp) KeptPercent() int {
	if r.Done == 0 {
		return 100
	}
	return r.Steps[r.Done-1]
}

// EvenRamp returns a ramp of even steps between 100 and kept percent, spread over a duration.
func EvenRamp(kept int, over units.Duration) Ramp {
	n := max(1, min(EvenSteps, 100-kept))
	r := Ramp{Every: over / units.Duration(max(1, n-1))}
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
		return nil, apierr.Errorf(apierr.Invalid, "a ramp shifts traffic away gradually, but here the target would keep 100 %% of its traffic, so the ramp changes nothing; remove the ramp, or set a lower percentage")
	case (p.Over != 0) == (len(p.Steps) > 0):
		return nil, apierr.Errorf(apierr.Invalid, `a ramp, which shifts traffic gradually, needs exactly one of the keys "over" and "steps"; a ramp is either {"over": "10m"} or {"steps": [75, 50, 25, 0], "every": "2m"}`)
	case p.Over != 0 && p.Every != 0:
		return nil, apierr.Errorf(apierr.Invalid, `the key "every" applies only to a ramp (gradual traffic shift) with "steps"; with "over", the time between steps is calculated, so remove "every"`)
	case p.Over < 0 || p.Over > MaxRampOver:
		return nil, apierr.Errorf(apierr.Invalid, `the "over" setting (how long the gradual traffic move takes) must be between 0 and %v, not %v`, MaxRampOver, p.Over)
	case p.Over != 0:
		r = EvenRamp(kept, p.Over)
		if r.Every < MinRampEvery {
			return nil, apierr.Errorf(apierr.Invalid, `the "over" setting (how long the gradual traffic move takes) is too short: %v cannot fit %d steps at least %v apart; use %v or more`, p.Over, len(r.Steps), MinRampEvery, MinRampEvery*units.Duration(max(1, len(r.Steps)-1)))
		}
	default:
		r = Ramp{Steps: slices.Clone(p.Steps), Every: p.Every}
		was := 100
		for _, step := range r.Steps {
			if step >= was || step < kept {
				return nil, apierr.Errorf(apierr.Invalid, "steps %v must start below 100 and decrease to %d; each is the percentage of traffic that the target keeps after that step", p.Steps, kept)
			}
			was = step
		}

		if was != kept {
			return nil, apierr.Errorf(apierr.Invalid, "the traffic-shift steps %v end at %d; add the final value, %d, which is the percentage of traffic that the target is to keep", p.Steps, was, kept)
		}
		if r.Every < MinRampEvery || r.Every > MaxRampEvery {
			return nil, apierr.Errorf(apierr.Invalid, "the time between steps (\"every\") must be between %v and %v, not %v", MinRampEvery, MaxRampEvery, r.Every)
		}
	}

	if len(p.PauseWhen) > MaxConditions || len(p.BackWhen) > MaxConditions {
		return nil, apierr.Errorf(apierr.Invalid, `a ramp (gradual traffic shift) can have at most %d conditions in each of "pauseWhen" and "backWhen"`, MaxConditions)
	}

	r.PauseWhen, r.BackWhen = p.PauseWhen, p.BackWhen
	return &r, nil
}

// StepRamp advances a control's ramp at state clock now, without checking safety rules. It takes a step forward or back,
// pauses, or resumes, and returns c unchanged if nothing is due. gone is true if the ramp has returned to its start.
func (s *State) StepRamp(c Control, now int64) (next Control, gone bool) {
	if !c.HasStepsLeft() {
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
		r.Done--
		r.At = now
		r.Unsafe = false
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
		next.Phase = Ramping
		next.Problem = ""
		next.Why = nil
		return next, false
	case !due:
		return c, false
	}

	r.Done++
	r.At = now
	r.Unsafe = false

	next.Phase = Ramping
	next.Problem = ""
	next.Why = nil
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
	if s.Feature < feature.Codes {
		return message.LegacySameCondition(c.Problem, why.Legacy())
	}
	return c.Why != nil && slices.Equal(c.Why.Args, why.Reason().Args)
}

// conditionForms lists the syntax of conditions, for error messages.
const conditionForms = "down:TARGET, load:pool/NAME>90, load:region/NAME>90, latency:region/NAME>250ms or signal:NAME"

// ConditionText evaluates a condition, and describes the problem if the condition holds. Conditions pause or abort
// canaries, ramps and drills. They have these forms:
//   - down:region/NAME, down:pool/NAME, down:endpoint/POOL/NAME and so on: more than half of the target's endpoints are
//     down;
//   - load:pool/NAME>90 or load:region/NAME>90: the load exceeds that percentage of the declared capacity;
//   - latency:region/NAME>250ms: the median measured round trip to the region is longer;
//   - signal:NAME: the signal is not up, or is stale.
//
// The result depends only on the state and now. An error means that the condition cannot be evaluated.
func (s *State) ConditionText(text string, now int64) (problem message.Text, err error) {
	kind, rest, _ := strings.Cut(text, ":")
	switch kind {
	case "signal":
		return s.signalCondition(rest, now)
	case "down":
		return s.downCondition(rest)
	case "load", "latency":
		subject, bound, ok := strings.Cut(rest, ">")
		if !ok {
			break
		}
		if kind == "load" {
			return s.loadCondition(text, subject, bound)
		}
		return s.latencyCondition(text, subject, bound)
	}

	return problem, apierr.Errorf(apierr.Invalid, "%q is not a valid condition; use %s", text, conditionForms)
}

// Condition evaluates the condition of a ramp, canary or drill, and describes the problem if it holds. It is like
// ConditionText, but returns a string.
func (s *State) Condition(text string, now int64) (problem string, err error) {
	t, err := s.ConditionText(text, now)
	return t.String(), err
}

// Violation is like ConditionText, but a condition that cannot be evaluated is a problem too.
func (s *State) Violation(text string, now int64) message.Text {
	problem, err := s.ConditionText(text, now)
	if err != nil {
		return message.Coded("condition-unknown", "cannot evaluate %s: %s", text, err)
	}
	return problem
}

// signalCondition evaluates "signal:NAME".
func (s *State) signalCondition(name string, now int64) (problem message.Text, err error) {
	v, given := s.Signals.Get(name)
	switch {
	case !given:
		return problem, apierr.Errorf(apierr.NotFound, "signal %q has never been set", name)
	case v.Status != Up:
		return message.Coded("signal-not-up", "the signal %s is %s", name, v.Status), nil
	case v.Stale || v.StaleAt() <= now:
		return message.Coded("signal-stale", "the signal %s is stale: its status was not reported again in time", name), nil
	}
	return problem, nil
}

// downCondition evaluates "down:TARGET".
func (s *State) downCondition(id string) (problem message.Text, err error) {
	t, err := ParseNamedTarget(id)
	if err != nil {
		return problem, err
	}

	all, down, unreliable := 0, 0, 0
	for pool, e := range s.CoveredEndpoints(t) {
		all++
		switch h := s.Health(pool, e, nil); {
		case s.Feature < feature.Findings && len(h.Down) > 0, h.Status == Down:
			down++
		case s.CountsAsUnreliable(pool, e):
			unreliable++
		}
	}

	switch {
	case all == 0:
		return problem, apierr.Errorf(apierr.NotFound, "there is no endpoint in %s", id)
	case down*2 > all:
		return message.Coded("endpoints-down", "%d of %d endpoints of %s are down", down, all, id), nil
	case (down+unreliable)*2 > all:
		return message.Coded("endpoints-failing", "%d of %d endpoints of %s are down or unreliable", down+unreliable, all, id), nil
	}
	return problem, nil
}

// CountsAsUnreliable reports whether safety rules and conditions must not count an endpoint as healthy, because too few
// of its checks are both up and reliable. It is false below feature.Findings.
func (s *State) CountsAsUnreliable(pool *Pool, e *Endpoint) bool {
	names, need := pool.MonitorsOf(e).Names()
	sound, unreliable := 0, 0
	for _, name := range names {
		switch v, _ := s.Verdicts.Get(CheckID(pool, e, name)); {
		case v.Failures.Unreliable() && v.Failures.Impaired():
			unreliable++
		case v.Status != Down:
			sound++
		}
	}
	return s.Feature >= feature.Findings && unreliable > 0 && sound < need
}

// loadCondition evaluates "load:ID>BOUND". text is the whole condition, for messages.
func (s *State) loadCondition(text, id, bound string) (problem message.Text, err error) {
	most, err := strconv.ParseFloat(bound, 64)
	if err != nil || !(most > 0 && most <= 1000) {
		return problem, apierr.Errorf(apierr.Invalid, "%q is not a valid condition: %q must be a percentage above 0 and at most 1000, as in load:pool/NAME>90", text, bound)
	}

	var capacity *Capacity
	var load float64
	var known, exists bool
	switch t, _ := ParseNamedTarget(id); t.Kind {
	case TargetPool:
		o, ok := s.Pools.Get(t.Name)
		exists = ok
		if ok {
			capacity = o.Spec.Capacity
			load, known = s.PoolLoad(&o.Spec)
		}
	case TargetRegion:
		r := s.Region(t.Name)
		exists = r != nil
		if exists {
			capacity = r.Capacity
			load, known = s.RegionLoad(t.Name)
		}
	default:
		return problem, apierr.Errorf(apierr.Invalid, "%q is not a valid condition: only pools and regions have a capacity; use load:pool/NAME>90 or load:region/NAME>90", text)
	}

	switch {
	case !exists:
		return problem, apierr.Errorf(apierr.NotFound, "there is no %s", id)
	case capacity == nil:
		return problem, apierr.Errorf(apierr.NotFound, "%s has no capacity set, so its load cannot be given as a percentage", id)
	case !known:
		return problem, apierr.Errorf(apierr.NotFound, "the load of %s is unknown: there is no recent report", id)
	}

	if part := 100 * load / capacity.Limit; part > most {
		return message.Coded("load-high", "the load of %s is %.0f %% of its capacity", id, part), nil
	}
	return problem, nil
}

// latencyCondition evaluates "latency:ID>BOUND". text is the whole condition, for messages.
func (s *State) latencyCondition(text, id, bound string) (problem message.Text, err error) {
	most, err := time.ParseDuration(bound)
	if err != nil || most <= 0 || most > feed.MaxRTTMillis*time.Millisecond {
		return problem, apierr.Errorf(apierr.Invalid, "%q is not a valid condition: %q must be a duration above 0 and at most %v, as in latency:region/NAME>250ms", text, bound, feed.MaxRTTMillis*time.Millisecond)
	}

	t, _ := ParseNamedTarget(id)
	switch {
	case t.Kind != TargetRegion:
		return problem, apierr.Errorf(apierr.Invalid, "%q is not a valid condition: latency is measured only for regions; use latency:region/NAME>250ms", text)
	case s.Region(t.Name) == nil:
		return problem, apierr.Errorf(apierr.NotFound, "there is no %s", id)
	}

	ms, known := s.MedianRTT(t.Name)
	if !known {
		return problem, apierr.Errorf(apierr.NotFound, "the latency to %s is unknown: there is no recent measurement", id)
	}
	if ms > float64(most)/float64(time.Millisecond) {
		return message.Coded("latency-high", "the median round trip to %s is %.0f ms", id, ms), nil
	}
	return problem, nil
}

// ConditionFeature returns the feature level that a condition needs.
func ConditionFeature(text string) int {
	kind, id, _ := strings.Cut(text, ":")
	if kind == "load" || kind == "latency" {
		return feature.Drill
	}
	return TargetFeature(id)
}
