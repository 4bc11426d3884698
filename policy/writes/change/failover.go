package change

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// StartFailover runs a drill plan as a real failover.
type StartFailover struct {
	Plan string `json:"plan"`
}

// RetryStep starts the step again at which a real failover is paused.
type RetryStep struct {
	ID    string `json:"id"`
	Step  string `json:"step,omitempty"`  // may be empty if only one is paused
	Force bool   `json:"force,omitempty"` // drain at once, even without a working destination
}

// SkipStep lets a real failover go on without the step at which it is paused.
type SkipStep struct {
	ID   string `json:"id"`
	Step string `json:"step,omitempty"` // may be empty if only one is paused
}

func (b StartFailover) apply(tx *txn) error {
	r, err := drill.RealRun(tx.State, b.Plan)
	if err != nil {
		return err
	}

	r.ID = tx.newRunID()
	r.Actor, r.Person = tx.change.Actor, tx.change.Person
	r.Reason = strings.TrimSpace(tx.change.Reason)
	r.CreatedAt, r.PhaseAt = tx.Clock, tx.Clock
	r.ExpiresAt = tx.Clock + int64(policy.MaxDrillDuration)

	if r.Reason == "" || strings.ContainsFunc(r.Reason, unicode.IsControl) {
		return apierr.Errorf(apierr.Invalid, `a real failover needs a reason of one line (--reason, or "reason") for the next person on call`)
	}
	if err := tx.grantOverrides(&r); err != nil {
		return err
	}
	if _, err := drill.CheckDrains(tx.State, &r); err != nil {
		return err
	}

	tx.checkPerControl = true // its steps use the overrides
	tx.Drills.Set(r.ID, r)
	tx.outcome.Made = r.ID
	return nil
}

// grantOverrides lets a run's later drains break the safety rules that the change overrides.
func (tx *txn) grantOverrides(r *policy.Drill) error {
	for _, rule := range tx.change.Override {
		if !tx.SafetyRules.Has(rule) {
			return apierr.Errorf(apierr.Invalid, "there is no safety rule %q to override; see meridian safety", rule)
		}

		if !slices.Contains(r.Override, rule) {
			r.Override = append(slices.Clip(r.Override), rule)
		}
		r.Overrider = &policy.StepApprover{Actor: tx.change.Actor, Person: tx.change.Person, At: tx.Clock}
	}
	return nil
}

func (b RetryStep) apply(tx *txn) error {
	return tx.resumeFailover(b.ID, drill.Decision{Step: b.Step, Force: b.Force})
}

func (b SkipStep) apply(tx *txn) error {
	return tx.resumeFailover(b.ID, drill.Decision{Step: b.Step, Skip: true})
}

// resumeFailover applies a decision to a paused run.
func (tx *txn) resumeFailover(id string, d drill.Decision) error {
	r, err := tx.activeDrill(id)
	if err != nil {
		return err
	}
	if err := tx.grantOverrides(&r); err != nil {
		return err
	}

	d.Actor = tx.change.Actor
	m, warnings, err := drill.Resume(tx.State, r, tx.Clock, d)
	if err != nil {
		return err
	}

	tx.outcome.Warnings = append(tx.outcome.Warnings, warnings...)
	return tx.applyDrillTransition(r, m)
}

// isFailoverDrain reports whether a real failover is creating a drain, or has created it.
func (tx *txn) isFailoverDrain(id string) bool {
	return tx.failingOver || drill.IsFailoverDrain(tx.State, id)
}

// forcedDrains lists the drains of a run that an operator has forced. The audit log shows who did so as the actor of the
// entry that adds one.
func forcedDrains(r *policy.Drill) (list []string) {
	for i := range r.Steps {
		if st := &r.Steps[i]; st.ForcedBy != "" {
			list = append(list, fmt.Sprintf("%s (attempt %d)", strings.Join(st.Drain, ", "), st.Retries+1))
		}
	}
	return list
}
