package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/impact"
)

// checkRecordOverrides rejects records that change the answers of a service outside the caller's scopes, and otherwise
// warns of them. Dynamic updates have no scopes and get no warnings, so they may never change the records that hide a
// service.
func (tx *txn) checkRecordOverrides(before *policy.State) error {
	if tx.Feature < feature.Grants || tx.isTransfer {
		return nil
	}
	list := impact.Overrides(before, tx.State)
	update := len(list) > 0 && KindOf(*tx.effectiveBody) == "zone.update"
	for _, o := range list {
		switch scope := "service/" + o.Name.String(); {
		case update && o.Cut():
			return refused.errorf("NS and DNAME records at %s decide whether service %s answers; change them through the API", o.At, o.Service)
		case !tx.change.Scopes.Allow(before, scope):
			return apierr.Errorf(apierr.Forbidden, "this needs the scope %s, because after it %s; ask an admin to grant it or to make the change", scope, o)
		}
	}
	tx.outcome.Warnings = append(tx.outcome.Warnings, overrideWarnings(before, tx.State, list)...)
	return nil
}

// OverrideWarnings returns warnings about records that override or hide services in after and did not in before.
func OverrideWarnings(before, after *policy.State) []string {
	return overrideWarnings(before, after, impact.Overrides(before, after))
}

// overrideWarnings implements OverrideWarnings, given the result of impact.Overrides.
func overrideWarnings(before, after *policy.State, list []impact.Override) []string {
	listed := map[dnszone.Name]bool{}
	for _, o := range list {
		listed[o.Name] = true
	}
	for _, id := range after.Services.Touched(before.Services) {
		service, _ := after.Services.Get(id)
		for _, name := range service.Spec.Owners() {
			if o, hidden := impact.Hiding(after, id, name); hidden && !listed[name] {
				list = append(list, o)
			}
		}
	}
	warnings := impact.Warnings(list)
	steered := (&txn{State: after, base: before}).steeredNameLookup()
	for _, key := range after.Fetched.Touched(before.Fetched) {
		zone := dnszone.NameOfKey(key)
		if before.Fetched.Has(key) || !after.Fetched.Has(key) || after.IsCatalog(zone) || before.ZoneFor(zone) == nil {
			continue
		}
		if name := steered(zone); name != "" && len(warnings) < maxProblems {
			warnings = append(warnings, fmt.Sprintf("the steered name %s is now in secondary zone %s, whose primary can hide it with NS or DNAME records", name, zone))
		}
	}
	return slices.Compact(warnings)
}
