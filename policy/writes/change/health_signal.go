package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// PutSignal sets or refreshes a signal, which then stays fresh for its maximum age. The signal's reason is that of the
// change.
type PutSignal struct {
	Name   string         `json:"name"`
	Status policy.Status  `json:"status"`           // policy.Up or policy.Down
	MaxAge units.Duration `json:"maxAge,omitempty"` // default policy.DefaultSignalAge
}

// scopes returns the IDs of the pools that use the signal.
func (b PutSignal) scopes(s, _ *policy.State) []string { return signalScopes(s, b.Name) }

func (b PutSignal) apply(tx *txn) error {
	v := policy.Signal{
		Name: b.Name, Status: b.Status, Reason: strings.TrimSpace(tx.change.Reason), Actor: tx.change.Actor, At: tx.Clock, MaxAge: b.MaxAge,
	}
	if v.MaxAge == 0 {
		v.MaxAge = policy.DefaultSignalAge
	}

	var p apierr.Problems
	v.Validate(&p)
	if err := p.Err("the signal is not valid"); err != nil {
		return err
	}
	if !tx.Signals.Has(v.Name) && tx.Signals.Len() >= policy.MaxSignals {
		return apierr.Errorf(apierr.Invalid, "the limit of %d signals is reached; delete some", policy.MaxSignals)
	}

	tx.Signals.Set(v.Name, v)
	tx.outcome.Revision = tx.Revision
	if !tx.signalIsUsed(v.Name) {
		tx.warnf("no monitor uses signal %s yet, so it does not affect endpoint health; to use it, add a monitor (monitors: [{name: ..., signal: {name: %s}}])", v.Name, v.Name)
	}
	return nil
}

// signalIsUsed reports whether any monitor uses the signal.
func (tx *txn) signalIsUsed(signal string) bool {
	for _, o := range tx.Monitors.All {
		if c := o.Spec.Signal; c != nil && c.Name == signal {
			return true
		}
	}
	return false
}

// DeleteSignal deletes a signal. Monitors that use it behave as if it had never been set.
type DeleteSignal struct {
	Name string `json:"name"`
}

// scopes returns the IDs of the pools that use the signal.
func (b DeleteSignal) scopes(s, _ *policy.State) []string { return signalScopes(s, b.Name) }

func (b DeleteSignal) apply(tx *txn) error {
	if !tx.Signals.Has(b.Name) {
		return apierr.Errorf(apierr.NotFound, "there is no signal %q; list them with meridian get signals", b.Name)
	}
	tx.Signals.Delete(b.Name)
	tx.outcome.Revision = tx.Revision
	return nil
}

// markStaleSignals marks the signals that are past their maximum age.
func (tx *txn) markStaleSignals() {
	var old []policy.Signal
	for _, v := range tx.Signals.All {
		if v.StaleAt() <= tx.Clock && !v.Stale {
			v.Stale = true
			old = append(old, v)
		}
	}

	for _, v := range old {
		tx.Signals.Set(v.Name, v)
	}
}
