package change

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// checkRecordOverrides rejects records that change the answers of a service outside the caller's scopes, and otherwise
// warns of them. Dynamic updates have no scopes and get no warnings, so they may never change the records that hide or
// bypass a service.
func (tx *txn) checkRecordOverrides(before *policy.State) error {
	if tx.Feature < feature.Grants || tx.isTransfer {
		return nil
	}

	list := impact.Overrides(before, tx.State)
	_, update := (*tx.effectiveBody).(UpdateZone)
	for _, o := range list {
		switch scope := "service/" + o.Name.String(); {
		case update && o.Cut():
			return refused.errorf("a dynamic update cannot change the NS and DNAME records at %s, because they decide whether service %s answers; change them through the API", o.At, o.Service)
		case update:
			return refused.errorf("a dynamic update may not change the %s records at %s, because they let clients bypass service %s and its traffic steering; change them through the API, or add an endpoint to the service", zonefile.TypeString(o.Type), o.At, o.Service)
		case !tx.change.Scopes.Allow(before, scope):
			return apierr.Errorf(apierr.Forbidden, "this needs the scope %s, because after this change %s; ask an admin to grant the scope or to make the change", scope, o)
		}
	}

	diversions := impact.Diversions(before, tx.State)
	for _, d := range diversions {
		if err := tx.checkDiversion(before, d); err != nil {
			return err
		}
	}

	tx.outcome.Warnings = slices.Concat(tx.outcome.Warnings, overrideWarnings(before, tx.State, list), diversionWarnings(diversions))
	return nil
}

// checkDiversion rejects a diversion that the caller's scopes do not permit. A dynamic update needs grants that single
// out its names: a grant for the whole zone, or for everything that the wildcard matches, is like a zone scope.
func (tx *txn) checkDiversion(before *policy.State, d impact.Diversion) error {
	if b, ok := (*tx.effectiveBody).(UpdateZone); ok {
		key, _ := tx.TSIGKeys.Get(b.Key.Key())
		whole := cmp.Or(d.Wildcard.Parent(), b.Zone)
		key.Grants = slices.DeleteFunc(slices.Clone(key.Grants), func(g tsigkey.Grant) bool {
			return g.Match != tsigkey.GrantName && g.Match != tsigkey.GrantACME && whole.Under(g.Name)
		})
		if slices.ContainsFunc(b.Updates, func(r UpdateRecord) bool { return r.Name.Under(whole) && !key.Allows(r.Name, r.Type) }) {
			return refused.errorf("%s; to allow this dynamic update, give TSIG key %s a grant for the exact names being updated; a grant for the whole zone or wildcard is not enough", d, b.Key)
		}
		return nil
	}

	scopes := tx.change.Scopes
	i := slices.IndexFunc(d.Steered, func(n dnszone.Name) bool { return !scopes.Allow(before, "service/"+n.String()) })
	if i < 0 || scopes.Allow(before, d.Scope()) {
		return nil
	}
	return apierr.Errorf(apierr.Forbidden, "this needs the scope service/%s or %s, because %s; ask an admin to grant it or to make the change", d.Steered[i], d.Scope(), d)
}

// diversionWarnings returns a warning for each of the first diversions, and one that counts the rest.
func diversionWarnings(list []impact.Diversion) (warnings []string) {
	const listed = 10
	for _, d := range list[:min(len(list), listed)] {
		warnings = append(warnings, d.String())
	}
	if more := len(list) - listed; more > 0 {
		warnings = append(warnings, fmt.Sprintf("records at %d more names also change the answers of services", more))
	}
	return warnings
}

// OverrideWarnings returns warnings about records that override or hide services in after and did not in before.
func OverrideWarnings(before, after *policy.State) []string {
	return append(overrideWarnings(before, after, impact.Overrides(before, after)), diversionWarnings(impact.Diversions(before, after))...)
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

	if after.Feature >= feature.Unsteered { // the clients of deleted AAAA records use the service, which needs no warning
		list = slices.DeleteFunc(list, func(o impact.Override) bool { return o.Removed && o.Type == dnszone.TypeAAAA })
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
