package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

const (
	largeLoss     = units.Percent(20) // the share of a zone whose loss is reported even without a rule
	maxNameLosses = 20                // in the state
)

// judgeNames finds what the whole change takes out of DNS. It warns of that, rejects the change if a maxRemoved rule
// forbids it, and records a large loss.
func (tx *txn) judgeNames(before *policy.State, b Body, empty []safety.EmptyService) error {
	tx.namesJudged = true
	same := before.Zones.Sum() == tx.Zones.Sum() && safetyKey(before) == safetyKey(tx.State)
	if same || tx.Feature < feature.Codes { // below it, warnings are hashed
		return nil
	}

	loss := lostNames(before, tx.State, empty)
	for _, w := range lossWarnings(loss) {
		tx.outcome.Warn(w)
	}
	if tx.Feature < feature.KeepNames {
		return nil
	}

	parts := tx.partsOf(before, b)
	if before.Services.Len() == 1 && slices.ContainsFunc(parts, deletesService) {
		loss.AllServices = false
	}

	overridden, undoesLoss := false, tx.undoesLoss(before)
	if !undoesLoss && !tx.mayRemoveNames(parts) {
		var err error
		if overridden, err = tx.checkMaxRemoved(before, loss); err != nil {
			return err
		}
	}

	// Putting the old nameservers back replaces all of them again, but is no new loss.
	repaired := tx.updateNameLosses(before)
	loss.Redelegated = slices.DeleteFunc(loss.Redelegated, func(zone dnszone.Name) bool { return slices.Contains(repaired, zone) })
	if len(loss.Names)+len(loss.Redelegated) > 0 && !undoesLoss && (overridden || len(lossBreaches(loss, largeLoss)) > 0) {
		tx.recordNameLoss(loss.Summary())
	}
	return nil
}

// lostNames returns the loss between two states, given the result of safety.NewlyEmpty.
func lostNames(before, after *policy.State, empty []safety.EmptyService) impact.Loss {
	var emptied []string
	for _, e := range empty {
		if e.Branch == "" {
			emptied = append(emptied, e.ID)
		}
	}
	return impact.LostNames(before, after, emptied)
}

// LossWarnings returns the warnings that Apply gives of the names and nameservers lost between two states, and one that
// it does not give, of the records that are left pointing at nothing.
func LossWarnings(before, after *policy.State) (lost, dangling []string) {
	loss := lostNames(before, after, safety.NewlyEmpty(before, after))
	for _, w := range lossWarnings(loss) {
		lost = append(lost, w.String())
	}

	if list := loss.Dangling(after); len(list) > 0 {
		dangling = []string{"these records are left pointing at nothing: " + listNames(list)}
	}
	return lost, dangling
}

// lossWarnings describes a loss to whoever makes the change.
func lossWarnings(loss impact.Loss) (list []message.Text) {
	if n := len(loss.Names); n == 1 {
		list = append(list, message.Coded(message.NamesLost, "1 name stops resolving: %s", loss.Names[0]))
	} else if n > 1 {
		list = append(list, message.Coded(message.NamesLost, "%d names stop resolving: %s", n, dnszone.List(loss.Names, n)))
	}

	if n := len(loss.Redelegated); n > 0 {
		list = append(list, message.Coded(message.NameserversReplaced,
			"all nameservers (NS records) of %s are replaced", dnszone.List(loss.Redelegated, n)))
	}
	return list
}

// lossBreaches describes each way in which a loss goes beyond maxRemoved.
func lossBreaches(loss impact.Loss, limit units.Percent) (list []string) {
	if names, zones := loss.Over(limit); len(names) > 0 {
		list = append(list, fmt.Sprintf("removes %d names, which is over %v of %s", len(names), limit, dnszone.List(zones, len(zones))))
	} else if names, zones := loss.SteeredOver(limit); len(names) > 0 {
		list = append(list, fmt.Sprintf("removes %d steered names, which is over %v of those in %s", len(names), limit, dnszone.List(zones, len(zones))))
	}
	if loss.AllServices {
		list = append(list, "deletes every service")
	}
	if n := len(loss.Redelegated); n > 0 {
		list = append(list, "replaces all nameservers (NS records) of "+dnszone.List(loss.Redelegated, n))
	}
	return list
}

// maxRemovedRules returns the rules that set maxRemoved in either state, so that a change cannot escape one by deleting
// or relaxing it. Each appears once, in its stricter form.
func maxRemovedRules(before, after *policy.State) (list []*policy.SafetyRule) {
	for _, s := range []*policy.State{before, after} {
		for name, o := range s.SafetyRules.Refs {
			if o.Spec.MaxRemoved == 0 {
				continue
			}

			if i := slices.IndexFunc(list, func(r *policy.SafetyRule) bool { return r.Name == name }); i < 0 {
				list = append(list, &o.Spec)
			} else if o.Spec.MaxRemoved < list[i].MaxRemoved {
				list[i] = &o.Spec
			}
		}
	}
	return list
}

// checkMaxRemoved rejects a loss that breaks a rule which the change does not override, and reports whether it breaks
// one that it does.
func (tx *txn) checkMaxRemoved(before *policy.State, loss impact.Loss) (overridden bool, err error) {
	var problems apierr.Problems
	for _, rule := range maxRemovedRules(before, tx.State) {
		breaches := strings.Join(lossBreaches(loss, rule.MaxRemoved), ", and ")
		if breaches == "" {
			continue
		}
		if slices.Contains(tx.change.Override, rule.Name) {
			tx.usedOverrides[rule.Name], overridden = true, true
			continue
		}

		if n := len(loss.Names); n > 0 {
			breaches += ": " + dnszone.List(loss.Names, n) + " would stop resolving"
		}

		advice := "check that the input is complete and correct"
		if len(loss.Redelegated) > 0 {
			advice += ", and to change nameservers, add the new ones first and remove the old ones in a second change"
		}

		text := message.Sprintf("safety rule %q refuses a change that %s; %s", rule.Name, breaches, advice)
		problems = append(problems, apierr.Problem{Rule: rule.Name, Code: message.NamesLost}.WithText(text))
	}

	if len(problems) > 0 {
		return false, &apierr.Error{Kind: apierr.Unsafe, Message: "the change is refused", Problems: problems}
	}
	return overridden, nil
}

// partsOf returns the changes that b consists of, looking into staged writes, drafts and batches.
func (tx *txn) partsOf(before *policy.State, b Body) (parts []Body) {
	switch v := b.(type) {
	case CommitStaged:
		return tx.partsOf(before, *tx.effectiveBody)
	case PublishDraft:
		draft, _ := before.Drafts.Get(v.ID)
		if body, err := decodeDraft(draft.Body); err == nil {
			return tx.partsOf(before, body)
		}
	case Batch:
		for _, part := range v.Parts {
			parts = append(parts, part.Body)
		}
		return parts
	}
	return []Body{b}
}

// deletesService reports whether b deletes a service by its name.
func deletesService(b Body) bool {
	v, ok := b.(DeleteObject)
	return ok && strings.HasPrefix(subject(v), "service/")
}

// mayRemoveNames reports whether the change is exempt from maxRemoved: it names the one object that it deletes, goes
// back to what was served, or follows a primary.
func (tx *txn) mayRemoveNames(parts []Body) bool {
	if undone := tx.change.Undoes; undone != 0 {
		return undone == tx.base.Revision
	}
	if len(parts) != 1 {
		return false
	}

	if v, ok := parts[0].(Rollback); ok {
		return v.Revision+1 == tx.base.Revision
	}
	return kindOf(parts[0]).has(removesNames)
}

// undoesLoss reports whether the change is the undo of a recorded loss, which the status advises.
func (tx *txn) undoesLoss(before *policy.State) bool {
	for _, l := range before.NameLosses.All {
		if l.Revision != 0 && l.Revision == tx.change.Undoes {
			return true
		}
	}
	return false
}

// updateNameLosses drops the old losses, and marks those that the change restores. It returns the zones that have
// their nameservers back.
func (tx *txn) updateNameLosses(before *policy.State) (repaired []dnszone.Name) {
	for key, l := range before.NameLosses.All {
		if tx.Clock-l.At > int64(policy.NameLossRetention) {
			tx.NameLosses.Delete(key)
		} else if !l.Restored && impact.Restores(before, tx.State, l) {
			l.Restored = true
			tx.NameLosses.Set(key, l)
			repaired = append(repaired, l.Zone)
		}
	}
	return repaired
}

// recordNameLoss stores the change's loss, for notifications and the status.
func (tx *txn) recordNameLoss(l policy.NameLoss) {
	l.Index, l.Actor, l.At = tx.Index, tx.change.Actor, tx.Clock
	if !tx.isTransfer && tx.Revision != tx.base.Revision {
		l.Revision = tx.Revision
	}

	if tx.NameLosses.Len() >= maxNameLosses {
		for oldest := range tx.NameLosses.All {
			tx.NameLosses.Delete(oldest)
			break
		}
	}
	tx.NameLosses.Set(fmt.Sprintf("%016x %016x", l.At, l.Index), l)
}
