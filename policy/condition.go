package policy

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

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
	return problem, Errorf(Invalid, "%q is not a valid condition; use %s", text, conditionForms)
}

// Condition is like ConditionText, but returns a string.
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
		return problem, Errorf(NotFound, "signal %q has never been set", name)
	case v.Status != Up:
		return message.Coded("signal-not-up", "the signal %s is %s", name, v.Status), nil
	case v.Stale || v.Due() <= now:
		return message.Coded("signal-stale", "the signal %s is stale", name), nil
	}
	return problem, nil
}

// downCondition evaluates "down:TARGET".
func (s *State) downCondition(id string) (problem message.Text, err error) {
	t, err := ParseTarget(id)
	if err != nil {
		return problem, err
	}
	all, down := 0, 0
	for pool, e := range s.Covered(t) {
		all++
		names, _ := pool.SetOf(e).Names()
		if slices.ContainsFunc(names, func(m string) bool {
			v, _ := s.Verdicts.Get(CheckID(pool, e, m))
			return v.Status == Down
		}) {
			down++
		}
	}
	switch {
	case all == 0:
		return problem, Errorf(NotFound, "there is no endpoint in %s", id)
	case down*2 > all:
		return message.Coded("endpoints-down", "%d of %d endpoints of %s are down", down, all, id), nil
	}
	return problem, nil
}

// loadCondition evaluates "load:ID>BOUND". text is the whole condition, for messages.
func (s *State) loadCondition(text, id, bound string) (problem message.Text, err error) {
	most, err := strconv.ParseFloat(bound, 64)
	if err != nil || !(most > 0 && most <= 1000) {
		return problem, Errorf(Invalid, "%q is not a valid condition: %q must be a percentage above 0 and at most 1000, as in load:pool/NAME>90", text, bound)
	}
	var capacity *Capacity
	var load float64
	var known, exists bool
	switch t, _ := ParseTarget(id); t.Kind {
	case "pool":
		o, ok := s.Pools.Get(t.Name)
		if exists = ok; ok {
			capacity = o.Spec.Capacity
			load, known = s.PoolLoad(&o.Spec)
		}
	case "region":
		r := s.Region(t.Name)
		if exists = r != nil; exists {
			capacity = r.Capacity
			load, known = s.RegionLoad(t.Name)
		}
	default:
		return problem, Errorf(Invalid, "%q is not a valid condition: only pools and regions have a capacity; use load:pool/NAME>90 or load:region/NAME>90", text)
	}
	switch {
	case !exists:
		return problem, Errorf(NotFound, "there is no %s", id)
	case capacity == nil:
		return problem, Errorf(NotFound, "%s has no capacity set, so its load cannot be given as a percentage", id)
	case !known:
		return problem, Errorf(NotFound, "the load of %s is unknown: there is no recent report", id)
	}
	if part := 100 * load / capacity.Limit; part > most {
		return message.Coded("load-high", "the load of %s is %.0f %% of its capacity", id, part), nil
	}
	return problem, nil
}

// latencyCondition evaluates "latency:ID>BOUND". text is the whole condition, for messages.
func (s *State) latencyCondition(text, id, bound string) (problem message.Text, err error) {
	most, err := time.ParseDuration(bound)
	if err != nil || most <= 0 || most > MaxMs*time.Millisecond {
		return problem, Errorf(Invalid, "%q is not a valid condition: %q must be a duration above 0 and at most %v, as in latency:region/NAME>250ms", text, bound, MaxMs*time.Millisecond)
	}
	t, _ := ParseTarget(id)
	switch {
	case t.Kind != "region":
		return problem, Errorf(Invalid, "%q is not a valid condition: latency is measured only for regions; use latency:region/NAME>250ms", text)
	case s.Region(t.Name) == nil:
		return problem, Errorf(NotFound, "there is no %s", id)
	}
	ms, known := s.Median(t.Name)
	if !known {
		return problem, Errorf(NotFound, "the latency to %s is unknown: there is no recent measurement", id)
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
		return FeatureDrill
	}
	return TargetFeature(id)
}
