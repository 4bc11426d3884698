package drill

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
)

// status returns an endpoint's health as the answers have it, with two exceptions. An endpoint without a monitor is up,
// and so is a check whose server responds in another role than its monitor asks for.
func (v endpoint) status(s *policy.State) policy.Status {
	if s.Feature < feature.RealRuns {
		return v.statusOfAllChecks(s)
	}
	if !v.monitored() {
		return policy.Up
	}

	h := s.Health(v.pool, v.e, nil)
	inOtherRole := slices.DeleteFunc(slices.Clone(h.Down), func(check string) bool {
		verdict, _ := s.Verdicts.Get(check)
		return verdict.Standing == nil || verdict.Standing.Role == ""
	})
	if len(inOtherRole) == 0 {
		return h.Status
	}

	assumed := &policy.State{Verdicts: s.Verdicts.Copy()}
	for _, check := range inOtherRole {
		assumed.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up})
	}
	return assumed.HealthOfChecks(v.pool, v.e, nil).Status
}

func (v endpoint) up(s *policy.State) bool { return v.status(s) == policy.Up }

func (v endpoint) monitored() bool {
	names, _ := v.pool.MonitorsOf(v.e).Names()
	return len(names) > 0
}

// deadFunc returns a function that reports whether an endpoint is down, by its own checks or with its failure domain.
func deadFunc(s *policy.State) func(endpoint) bool {
	domains := health.DownDomains(s, nil)
	return func(v endpoint) bool {
		targets := policy.TargetsOf(s.Region(v.e.RegionOr(v.pool)), v.pool, v.e)
		return v.status(s) == policy.Down || slices.ContainsFunc(targets, func(id string) bool { return domains[id] != "" })
	}
}

// targetsOut returns the targets for which isOut holds.
func targetsOut(s *policy.State, targets []string) []string {
	return slices.DeleteFunc(slices.Clone(targets), func(id string) bool {
		t, _ := policy.ParseTarget(id) // the plan has been validated
		return !isOut(s, t)
	})
}

// isOut reports whether a target is down or drained, so that moving its clients gently would spare nobody. Endpoints
// without a monitor are taken to share the failure of the others.
func isOut(s *policy.State, t policy.Target) bool { return outFunc(s)(t) }

// outFunc returns [isOut] for many targets of one state.
func outFunc(s *policy.State) func(policy.Target) bool {
	controls, dead := s.ActiveControls(""), deadFunc(s)
	return func(t policy.Target) bool {
		failed, unmonitored := false, false
		for pool, e := range s.CoveredEndpoints(t) {
			switch v, effect := (endpoint{pool, e}), controls.EffectOn(pool, e); {
			case effect.Up != "":
				return false
			case effect.Drained != "" && !effect.GivesWay, effect.Down != "", e.WeightOr1() == 0:
			case dead(v):
				failed = true
			case !v.monitored():
				unmonitored = true
			default:
				return false
			}
		}
		return failed || !unmonitored
	}
}

// A Loss is what a real run has given up, and so does not wait for: the dead servers that it has drained or is going
// to drain, and the nodes of their regions.
type Loss struct {
	Endpoints map[string]int64 // by ID, with the time of the verdict
	Nodes     []string         // sorted; they may still be reachable
}

// LossOf returns what a run has given up. A drill gives up nothing, because it brings its targets back.
func LossOf(s *policy.State, r *policy.Drill) Loss {
	loss := Loss{Endpoints: map[string]int64{}}
	if !r.Real || s.Feature < feature.RealRuns {
		return loss
	}

	targets := r.Plan.Targets()
	for i := range r.Steps {
		if st := &r.Steps[i]; len(st.Controls) == 0 && (st.State == policy.StepSkipped || st.State == policy.StepFailed) {
			targets = slices.DeleteFunc(targets, func(target string) bool { return slices.Contains(st.Drain, target) })
		}
	}

	drained, dead := affectedEndpoints(s, &policy.DrillPlan{Evacuate: targets}), deadFunc(s)
	regions := map[string]bool{}
	for v := range allEndpoints(s) {
		if drained[v.id()] && dead(v) {
			loss.Endpoints[v.id()] = s.Health(v.pool, v.e, nil).Since
			regions[v.e.RegionOr(v.pool)] = true
		}
	}

	for _, m := range s.Members.Refs {
		if m.Region != "" && regions[m.Region] {
			loss.Nodes = append(loss.Nodes, m.Node)
		}
	}
	slices.Sort(loss.Nodes)
	return loss
}

// Split divides some unreachable nodes into those that the run has given up, and the others.
func (l Loss) Split(unreachable []string) (lost, others []string) {
	for _, node := range unreachable {
		if slices.Contains(l.Nodes, node) {
			lost = append(lost, node)
		} else {
			others = append(others, node)
		}
	}
	return lost, others
}

// conditionMet reports whether a waitFor condition of a run holds.
func conditionMet(s *policy.State, r *policy.Drill, text string, now int64) bool {
	if target, ok := strings.CutPrefix(text, "up:"); ok {
		up, all := countUp(s, r, target)
		return 2*up > all
	}

	problem, err := s.Condition(text, now)
	return err == nil && problem == ""
}

// countUp returns how many of a target's endpoints are up, and how many it has. Those that the run has given up count only
// if there are no others.
func countUp(s *policy.State, r *policy.Drill, target string) (up, all int) {
	t, err := policy.ParseTarget(target)
	if err != nil {
		return 0, 0
	}

	loss, lost := LossOf(s, r), 0
	for v := range targetEndpoints(s, t) {
		if _, ok := loss.Endpoints[v.id()]; ok {
			lost++
			continue
		}

		all++
		if v.up(s) {
			up++
		}
	}

	if all == 0 {
		return 0, lost
	}
	return up, all
}
