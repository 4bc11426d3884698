package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// PutSwitch turns on or off a switch that safety rules use as a gate. The switch's reason is that of the change.
type PutSwitch struct {
	Name string `json:"name"`
	On   bool   `json:"on,omitempty"`
}

func (b PutSwitch) apply(tx *txn) error {
	if err := apierr.CheckLabel(b.Name); err != nil {
		return apierr.Errorf(apierr.Invalid, "%v", err)
	}
	if strings.TrimSpace(tx.change.Reason) == "" {
		return apierr.Errorf(apierr.Invalid, `changing a switch needs a reason (--reason, or "reason") for the next person on call`)
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}

	old, ok := tx.Switches.Get(b.Name)
	if !ok && tx.Switches.Len() >= policy.MaxSwitches {
		return apierr.Errorf(apierr.Invalid, "the limit of %d switches is reached; delete some", policy.MaxSwitches)
	}
	if ok && old.On == b.On && old.Login() == tx.change.login() { // another actor takes it over, which matters to twoPeople rules
		tx.outcome.Revision = tx.Revision
		return nil
	}

	tx.bumpRevision()
	tx.Switches.Set(b.Name, policy.Switch{Name: b.Name, On: b.On, Reason: strings.TrimSpace(tx.change.Reason), Actor: tx.change.Actor, Person: tx.change.Person, At: tx.Clock})
	if len(tx.RulesGatedBy(b.Name)) == 0 {
		tx.warnf(`no safety rule uses switch %s, so the switch has no effect; to allow drains only while the switch is on, add "gate: %s" to a safety rule`, b.Name, b.Name)
	}
	return nil
}

// DeleteSwitch deletes a switch, unless a safety rule uses it.
type DeleteSwitch struct {
	Name string `json:"name"`
}

func (b DeleteSwitch) apply(tx *txn) error {
	if !tx.Switches.Has(b.Name) {
		return apierr.Errorf(apierr.NotFound, "there is no switch %q; it was never set, or was deleted", b.Name)
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}

	if rules := tx.RulesGatedBy(b.Name); len(rules) > 0 {
		var users []string
		for _, rule := range rules {
			users = append(users, "safety-rule/"+rule)
		}
		if err := tx.checkUsers("switch/"+b.Name, users); err != nil {
			return err
		}
		return apierr.Errorf(apierr.Conflict, "switch/%s is in use by safety-rule/%s; change those rules first", b.Name, strings.Join(rules, ", safety-rule/")).
			WithSentence(message.InUse)
	}

	tx.bumpRevision()
	tx.Switches.Delete(b.Name)
	return nil
}
