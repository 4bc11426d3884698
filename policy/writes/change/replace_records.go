package change

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// RecordOptions lets a change to the configuration edit zones in the same revision. A name can then go from records to
// a service, or back, without a moment in which resolvers cache that it does not exist.
type RecordOptions struct {
	// ReplaceRecords deletes the records that a service answers in place of. Without it, they are a conflict.
	ReplaceRecords bool `json:"replaceRecords,omitempty"`
	// KeepRecords writes the current answers of each name that loses its service into its zone.
	KeepRecords bool `json:"keepRecords,omitempty"`
}

// minLevel returns the feature level that the options need.
func (o RecordOptions) minLevel() int {
	if o == (RecordOptions{}) {
		return 0
	}
	return feature.Records
}

// zoneScopes returns the IDs of the zones that a change with these options has edited.
func (o RecordOptions) zoneScopes(before, after *policy.State) []string {
	if o == (RecordOptions{}) {
		return nil
	}
	return changedZones(before, after)
}

// recordOptionsOf returns the options of a body, if its kind has any.
func recordOptionsOf(b Body) RecordOptions {
	switch b := b.(type) {
	case PutConfig:
		return b.RecordOptions
	case PutObject:
		return b.RecordOptions
	case PutEndpoint:
		return RecordOptions{ReplaceRecords: b.ReplaceRecords}
	case DeleteObject:
		return b.RecordOptions
	}

	return RecordOptions{}
}

// useRecordOptions makes the options of b apply to the rest of the change.
func (tx *txn) useRecordOptions(b Body) error {
	tx.records = recordOptionsOf(b)
	if tx.records == (RecordOptions{}) {
		return nil
	}
	return CheckProposal(tx.State, b)
}

// replaceableTypes returns the types of the records at n that service s would answer in place of.
func (tx *txn) replaceableTypes(s *policy.Service, n dnszone.Name, z *dnszone.Zone) (types []uint16) {
	o := z.Owner(n)
	if o == nil || tx.isSecondary(z.Name) {
		return nil
	}
	if o.Find(dnszone.TypeCNAME) != nil {
		types = append(types, dnszone.TypeCNAME)
	}

	for k := range policy.AnswerKinds {
		if o.Find(k.Type()) != nil && tx.Answers(s, k) {
			types = append(types, k.Type())
		}
	}
	return types
}

// answersOutside reports whether outside sources can get an answer from s in place of records of a type.
func (tx *txn) answersOutside(s *policy.Service, typ uint16) bool {
	return !s.InsideOnly() && tx.AnyEndpoint(s.OutsideService(), func(e *policy.Endpoint) bool {
		if typ == dnszone.TypeCNAME || (e.Hostname != "" && !e.Flattens()) {
			return true
		}
		for k := range policy.AnswerKinds {
			if k.Type() == typ && e.CanAnswer(k) {
				return true
			}
		}
		return false
	})
}

// replaceRecords deletes the records that valid services would answer in place of, if the change asks for that. Other
// records stay even if they conflict, such as MX beside a service that returns a CNAME.
func (tx *txn) replaceRecords(services []policy.Service) error {
	if !tx.records.ReplaceRecords {
		return nil
	}

	updates := map[dnszone.Name][]Update{}
	for i := range services {
		for _, n := range services[i].Owners() {
			z := tx.ZoneFor(n)
			if z == nil {
				continue
			}

			types := tx.replaceableTypes(&services[i], n, z)
			for _, typ := range types {
				if services[i].Inside != nil && !tx.answersOutside(&services[i], typ) {
					return insideOnlyError(services[i].ID(), typ, n)
				}
				updates[z.Name] = append(updates[z.Name], Update{Op: DeleteRRset, Name: n, Type: typ})
			}

			for k := policy.IPv4; k <= policy.IPv6 && len(types) > 0; k++ {
				if z.Owner(n).Find(k.Type()) != nil && !tx.Displaces(&services[i], k) {
					tx.warnLimited(fmt.Sprintf("service %s has no %s server, so the %s records of %s stay, and their clients never fail over; give its servers %[2]s addresses, or delete the records", services[i].ID(), k, k.TypeName(), n))
				}
			}
		}
	}

	return tx.updateZones(updates)
}

// insideOnlyError returns the refusal to replace records with a service that outside clients cannot use in their place.
func insideOnlyError(service string, typ uint16, n dnszone.Name) error {
	return apierr.Errorf(apierr.Invalid, `service %s cannot replace the %s records of %s: it answers that type only for your internal networks, so outside clients would lose them; put the records' values in a pool, and use that pool in the service's "steer" section`, service, zonefile.TypeString(typ), n)
}

// recordsInWay returns the problem of records that ReplaceRecords would delete, given the conflict.
func recordsInWay(pointer string, conflict error) apierr.Problem {
	p := apierr.Problemf(pointer, "%v; to replace the records with the service in one step, use --replace-records (or ?replaceRecords=true)", conflict)
	p.Code = message.NeedsReplace
	return p.WithSentence(message.RecordsInWay, conflict)
}

// keepRecords writes the answers of the names that are no longer steered into their zones, if the change asks for that.
func (tx *txn) keepRecords(before *policy.State) error {
	if !tx.records.KeepRecords {
		return nil
	}

	var names []dnszone.Name
	for _, id := range tx.Services.Touched(before.Services) {
		if o := before.Services.Ref(id); o != nil {
			names = append(names, o.Spec.Owners()...)
		}
	}

	was, is := before.SteeredBy(names...), tx.SteeredBy(names...)
	answers, updates := edition.CurrentRRsets(before), map[dnszone.Name][]Update{}
	copyNames := map[dnszone.Name]func(dnszone.Name) []dnszone.Name{} // by zone
	for _, n := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if is[n] != "" {
			continue
		}

		z := tx.ZoneFor(n)
		if z == nil || tx.isSecondary(z.Name) {
			return apierr.Errorf(apierr.Conflict, "cannot keep the answers of %s as records after its service is deleted, because another server is its zone's primary; add the records on that server, then delete the service without --keep-records", n).
				WithSentence(message.KeptInSecondary, n)
		}

		sets := answers(&before.Services.Ref(was[n]).Spec)
		if len(sets) == 0 {
			return apierr.Errorf(apierr.Conflict, "cannot replace the service at %s with static records: the service has no answer for a client without a location, so there is nothing to copy; give it a default answer first, or do not ask to keep the records", n).
				WithSentence(message.NothingToKeep, n)
		}

		owners := []dnszone.Name{n}
		if n.Wildcard() { // a wildcard record does not answer the names that attribute leaves take from it
			if copyNames[z.Name] == nil {
				copyNames[z.Name] = edition.WildcardCopyNames(before, z)
			}
			copies := copyNames[z.Name](n)
			steered := tx.SteeredBy(copies...)
			owners = append(owners, slices.DeleteFunc(copies, func(c dnszone.Name) bool { return steered[c] != "" })...)
		}

		for _, owner := range owners {
			for _, set := range sets {
				updates[z.Name] = append(updates[z.Name], Update{Op: Replace, Name: owner, Type: set.Type, TTL: set.TTL, Data: set.Data})
			}
		}
	}

	return tx.updateZones(updates)
}

// updateZones applies updates, which are listed by zone.
func (tx *txn) updateZones(updates map[dnszone.Name][]Update) error {
	for _, name := range slices.Sorted(maps.Keys(updates)) {
		old, _ := tx.Zones.Get(name.Key())
		z := old.Copy()
		for _, u := range updates[name] {
			if err := u.applyTo(z); err != nil {
				return err
			}
		}

		for _, u := range updates[name] {
			if mistakes := zonefile.NameErrorTexts(z, u.Name); u.Op == Replace && len(mistakes) > 0 {
				return apierr.Errorf(apierr.Conflict, "cannot keep the answers of %s as records (static copies of what its service answers), because the zone would not be valid: %s", u.Name, mistakes[0])
			}
		}

		if err := tx.putZone(z); err != nil {
			return err
		}
	}

	return nil
}
