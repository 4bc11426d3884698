package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// rehearsalChecks lists the checks that matter only to a drill, or that a real run makes in its own way.
var rehearsalChecks = []string{
	CheckBusy, CheckControl, CheckSafety, CheckDetection, CheckMajority, checkMonitors, CheckClients, CheckUnseen, CheckUnreported,
}

// RealChecks turns the preflight checks of a drill into those of a real run. They only warn, except for the one that
// says whether its drains would be refused.
func RealChecks(s *policy.State, r *policy.Drill, checks []policy.DrillCheck) (list []policy.DrillCheck) {
	add := func(name, result string, t message.Text) {
		c := policy.DrillCheck{Name: name, Result: result}
		c.Text, c.Why = explain(s, t)
		list = append(list, c)
	}

	switch later, err := CheckDrains(s, r); {
	case err != nil:
		add(CheckSafety, policy.CheckFail, message.Coded(CodeNotAllowed, "%s", err))
	case later != nil:
		add(CheckSafety, policy.CheckWarn, message.Coded("cold-standby", "unless the earlier steps bring up the standby, the run will pause because %s", later))
	case len(r.Override) > 0:
		add(CheckSafety, policy.CheckWarn, message.Coded("overridden", "its drains may break these safety rules: %s", strings.Join(r.Override, ", ")))
	default:
		add(CheckSafety, policy.CheckOK, message.Coded("passed", "no safety rule blocks the failover"))
	}

	for _, other := range runningDrills(s) {
		add(CheckBusy, policy.CheckWarn, message.Coded(CodeBusy,
			"it ends drill %s (%s), whose other targets return first; the other checks still count those as out", other.ID, other.Plan.Name))
	}

	for id, other := range s.Drills.Refs {
		switch {
		case !other.Real || id == r.ID:
		case !other.Ended():
			add(CheckBusy, policy.CheckWarn, message.Coded("other-failover", "failover %s (%s) has not ended, and goes on beside this one", id, other.Plan.Name))
		case other.Plan.Name == r.Plan.Name && len(Drains(s, other)) > 0:
			add(CheckBusy, policy.CheckWarn, message.Coded("repeated",
				"this plan has already run as failover %s, whose drains are in force; a new run repeats every step, and its webhooks act again", id))
		}
	}

	for _, c := range checks {
		if failed(c) {
			c.Result = policy.CheckWarn
		}
		if c.Name == CodeBlocked || c.Name == CodeOutside {
			c.Text += "; that stops only a drill"
		}
		if !slices.Contains(rehearsalChecks, c.Name) {
			list = append(list, c)
		}
	}
	return list
}

// CheckDrains returns in err why the drains of a real run would be refused, so that it does not start steps that it
// cannot complete. A refusal that the plan's own steps may remove, by starting a cold standby, is returned in later.
func CheckDrains(s *policy.State, r *policy.Drill) (later, err error) {
	before, after := withoutDrills(s), FailedOver(s, r)
	for pool := range EvacuatedPrimaryPools(s, &r.Plan) {
		primary := s.Primaries.Ref(pool.Name)
		excused := s.Feature < feature.RealRuns && before.ActiveControls("").DrainedBy(pool, primary.Endpoint) != ""
		if pool.OnDrain == policy.DrainRefuse && primary.Lost == 0 && !excused {
			return nil, apierr.Errorf(apierr.Unsafe, "%s still works as the primary of pool %s, which has onDrain: refuse; stop it, or promote another server first", primary.Endpoint, pool.Name)
		}
	}

	by := safety.Options{Actor: r.Actor, Person: r.Person, Override: r.Override, Spent: map[string]bool{}}
	for _, rule := range r.Override { // a later step may need it
		by.Spent[rule] = true
	}

	found := safety.Evaluate(before, after, by)
	if err = found.Err(by); err == nil || !startsStandby(s, r) {
		return nil, err
	}

	// No step opens a gate or ends a freeze, so the rules that do not count servers still refuse.
	counting := safety.Evaluate(before, after, safety.Options{Alone: true}).Breaches
	found.Empty = nil
	found.Breaches = slices.DeleteFunc(found.Breaches, func(b safety.Breach) bool {
		return slices.ContainsFunc(counting, func(other safety.Breach) bool { return other.Rule == b.Rule })
	})
	return err, found.Err(by)
}

// startsStandby reports whether a run calls or awaits something before its first drain, while one of its services has no
// server that is up outside the targets.
func startsStandby(s *policy.State, r *policy.Drill) bool {
	first := slices.IndexFunc(r.Steps, func(st policy.DrillStepRun) bool {
		return st.Kind == policy.StepDrain || st.Kind == policy.StepWebhook || st.Kind == policy.StepWaitFor
	})
	return first >= 0 && r.Steps[first].Kind != policy.StepDrain && lacksStandby(s, &r.Plan)
}

// lacksStandby reports whether one of a plan's services has no server that is up outside its targets.
func lacksStandby(s *policy.State, p *policy.DrillPlan) bool {
	affected := affectedEndpoints(s, p)
	return slices.ContainsFunc(AffectedServices(s, p), func(id string) bool {
		for pool, e := range s.CoveredEndpoints(policy.Target{Kind: policy.TargetService, Name: id}) {
			if v := (endpoint{pool, e}); !affected[v.id()] && v.up(s) {
				return false
			}
		}
		return true
	})
}

// withoutDrills returns a copy of s without the controls of drills.
func withoutDrills(s *policy.State) *policy.State {
	next := s.Clone()
	for id, c := range s.Controls.Refs {
		if c.Source == policy.ByDrill {
			next.Controls.Delete(id)
		}
	}
	return next
}

// FailedOver returns a copy of s with the controls that a real run would leave.
func FailedOver(s *policy.State, r *policy.Drill) *policy.State {
	var drains []policy.Control
	for i, target := range r.Plan.Targets() {
		drains = append(drains, policy.Control{
			ID: fmt.Sprint("failover-", i), Target: target, Action: policy.Drain, Actor: r.Actor, Person: r.Person, CreatedAt: s.Clock,
		})
	}
	return withoutDrills(s).WithControls(drains)
}
