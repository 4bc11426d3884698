package policy

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// A SimulatedOutage limits a drill's force-down to the endpoints that the vantages' simulated probes have found down.
// It is all that those probes leave in the state, so lifting the control ends the outage without a trace.
type SimulatedOutage struct {
	Detected []string `json:"detected,omitempty"` // sorted endpoint IDs
	// Initial holds the sorted IDs of the target's endpoints when the outage began. Any other is down from the start, as
	// it would never have passed a probe. It is empty below feature.Bypasses.
	Initial []string `json:"initial,omitempty"`
}

// Awaits reports whether an endpoint has yet to be found down. It is false if o is nil.
func (o *SimulatedOutage) Awaits(pool *Pool, e *Endpoint) bool {
	if o == nil {
		return false
	}

	id := EndpointID(pool.Name, e.Name)
	_, found := slices.BinarySearch(o.Detected, id)
	return !found && !o.Predates(id)
}

// Predates reports whether the outage began before the endpoint with an ID was part of its target.
func (o *SimulatedOutage) Predates(id string) bool {
	_, found := slices.BinarySearch(o.Initial, id)
	return !found && len(o.Initial) > 0
}

// SimulatedOutages returns the controls that simulate an outage, oldest first.
func (s *State) SimulatedOutages() (list []Control) {
	for _, c := range s.Controls.Refs {
		if c.Outage != nil {
			list = append(list, *c)
		}
	}

	slices.SortStableFunc(list, func(a, b Control) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
	return list
}

// OutageControls returns the IDs of the controls of simulated outages, with those of the failure domains that they have
// taken out.
func (s *State) OutageControls() (ids []string) {
	for id := range s.Controls.Refs {
		parent, _, _ := strings.Cut(id, ".")
		if c := s.Controls.Ref(parent); c != nil && c.Outage != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// OutageTargets returns the targets whose outage the plan simulates.
func (p *DrillPlan) OutageTargets() (list []string) {
	if p.Simulate != nil {
		list = append(list, p.Simulate.Outage...)
	}
	return append(list, outageTargets(p.Steps)...)
}

func outageTargets(steps []DrillStep) (list []string) {
	for i := range steps {
		list = append(list, steps[i].Outage...)
		list = append(list, outageTargets(steps[i].Parallel)...)
	}
	return list
}

// adHocPlan is the name of every plan that is not stored. It is not a label, so no stored plan can have it.
const adHocPlan = "ad hoc outage"

// OutagePlan returns a plan that simulates an outage of the targets, and is not stored. hold defaults to a minute.
func (s *State) OutagePlan(targets []string, rto, hold units.Duration) (DrillPlan, error) {
	var p apierr.Problems
	if len(targets) == 0 {
		p.Add("/outage", "name at least one target, such as region/us-east")
	}

	v := planValidator{c: s.Config(), p: &p}
	v.validateTargets("/outage", targets)
	validateOptionalDuration(&p, "/rto", "rto", rto, units.Duration(time.Second), MaxDrillDuration)
	validateOptionalDuration(&p, "/hold", "hold", hold, units.Duration(time.Second), MaxDrillDuration/2)

	return DrillPlan{
		Name: adHocPlan, Title: "Outage of " + strings.Join(targets, ", "), Simulate: &DrillSimulation{Outage: targets},
		RTO: rto, Hold: cmp.Or(hold, units.Duration(time.Minute)),
	}, p.Err("the drill is not valid")
}
