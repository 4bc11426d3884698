package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// StartOutage starts a drill that simulates an outage, without a stored plan.
type StartOutage struct {
	Targets  []string       `json:"targets"`
	RTO      units.Duration `json:"rto,omitempty"`
	Hold     units.Duration `json:"hold,omitempty"`
	Practice bool           `json:"practice,omitempty"`
}

// Plan returns the plan that the change would run in s, or why it is refused.
func (b StartOutage) Plan(s *policy.State) (policy.DrillPlan, error) {
	if err := CheckFeatureLevel(s, b); err != nil {
		return policy.DrillPlan{}, err
	}

	for name, o := range s.ReviewRules.Refs {
		if slices.Contains(o.Spec.Kinds, "drill-plan") {
			return policy.DrillPlan{}, apierr.Errorf(apierr.Unsafe, "review rule %q requires a review of drill plans, so a drill needs a stored one; "+
				"propose a plan with simulate: {outage: [TARGET]} in a draft (meridian draft create)", name)
		}
	}
	return s.OutagePlan(b.Targets, b.RTO, b.Hold)
}

func (b StartOutage) apply(tx *txn) error {
	plan, err := b.Plan(tx.State)
	if err != nil {
		return err
	}
	return StartDrill{Practice: b.Practice}.start(tx, plan)
}

// DetectOutage records the endpoints that the vantages have voted down in a drill's simulated outage.
type DetectOutage struct {
	ID        string   `json:"id"`
	Endpoints []string `json:"endpoints"`
}

func (b DetectOutage) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}

	tx.checkPerControl = true // the safety rules have counted the whole outage since it began
	health.MarkDetected(tx.State, b.Endpoints)
	return tx.applyDrillTransition(r, drill.NoteDetection(tx.State, r, tx.Clock))
}
