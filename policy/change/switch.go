package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// PutSwitch turns on or off a switch that safety rules use as a gate. The switch's reason is that of the change.
type PutSwitch struct {
	Name string `json:"name"`
	On   bool   `json:"on,omitempty"`
}

func (b PutSwitch) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if err := policy.CheckLabel(b.Name); err != nil {
		return policy.Errorf(policy.Invalid, "%v", err)
	}
	if strings.TrimSpace(d.change.Reason) == "" {
		return policy.Errorf(policy.Invalid, `changing a switch needs a reason (--reason, or "reason") for the next person on call`)
	}
	if err := d.match("the state", d.base.Revision); err != nil {
		return err
	}
	old, ok := d.Switches.Get(b.Name)
	if !ok && d.Switches.Len() >= policy.MaxSwitches {
		return policy.Errorf(policy.Invalid, "the limit of %d switches is reached; delete some", policy.MaxSwitches)
	}
	if ok && old.On == b.On && old.Actor == d.change.Actor { // another actor takes it over, which matters to twoPeople rules
		d.outcome.Revision = d.Revision
		return nil
	}
	d.revise()
	d.Switches.Set(b.Name, policy.Switch{Name: b.Name, On: b.On, Reason: strings.TrimSpace(d.change.Reason), Actor: d.change.Actor, At: d.Clock})
	if len(d.Gates(b.Name)) == 0 {
		d.warnf("no safety rule uses switch %s (safetyRules: [{name: ..., gate: %s}])", b.Name, b.Name)
	}
	return nil
}

// DeleteSwitch deletes a switch, unless a safety rule uses it.
type DeleteSwitch struct {
	Name string `json:"name"`
}

func (b DeleteSwitch) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	if !d.Switches.Has(b.Name) {
		return policy.Errorf(policy.NotFound, "there is no switch %q; it was never set, or was deleted", b.Name)
	}
	if err := d.match("the state", d.base.Revision); err != nil {
		return err
	}
	if rules := d.Gates(b.Name); len(rules) > 0 {
		return policy.Errorf(policy.Conflict, "switch/%s is in use by safety-rule/%s; change those rules first", b.Name, strings.Join(rules, ", safety-rule/"))
	}
	d.revise()
	d.Switches.Delete(b.Name)
	return nil
}
