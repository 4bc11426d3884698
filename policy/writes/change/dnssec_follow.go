package change

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// followSigning updates and checks the DNSSEC state after any change to zones, services or signing policies.
func (tx *txn) followSigning(before *policy.State) error {
	if tx.Feature < feature.Zones {
		return nil
	}
	if err := tx.dropCopiedSignatures(before); err != nil {
		return err
	}

	for _, key := range tx.Zones.Touched(before.Zones) {
		if err := tx.followSignedZone(before, key); err != nil {
			return err
		}
	}

	tx.noteCachedServiceTTLs(before)
	tx.noteCachedCanaryTTLs(before)
	for _, name := range tx.SigningPolicies.Touched(before.SigningPolicies) {
		if err := tx.followSigningPolicy(dnszone.MustName(name)); err != nil {
			return err
		}
	}

	if err := tx.checkDelegations(before); err != nil {
		return err
	}
	return tx.syncBootstrapRecords(before)
}

// checkDelegations warns of zones that their signed parent makes invalid, and rejects a change that would break working
// names.
func (tx *txn) checkDelegations(before *policy.State) error {
	guards := tx.Feature >= feature.Guards && !tx.isRestore && !tx.isTransfer
	var zones []*dnszone.Zone
	for _, key := range tx.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(key)
		if is, ok := tx.Zones.Get(key); ok && was != nil {
			zones = append(zones, rollover.ChangedChildren(tx.State, was, is, dnszone.TypeNS)...)
		} else if ok || (guards && was != nil) {
			zones = append(zones, rollover.ZonesUnder(tx.State, dnszone.NameOfKey(key))...)
		}
	}

	for _, name := range tx.SigningPolicies.Touched(before.SigningPolicies) {
		zones = append(zones, rollover.ZonesUnder(tx.State, dnszone.MustName(name))...)
	}

	broken := rollover.BrokenDelegations(tx.State, zones)
	slices.Sort(broken)
	tx.outcome.Warnings = append(tx.outcome.Warnings, slices.Compact(broken)...)
	if !guards {
		return nil
	}

	slices.SortFunc(zones, func(a, b *dnszone.Zone) int { return cmp.Compare(a.Name, b.Name) })
	for _, z := range zones {
		if err := rollover.CheckDelegation(before, tx.State, z.Name); err != nil {
			return err
		}
	}
	return nil
}

// followSignedZone updates the DNSSEC state of one zone that was edited, transferred or deleted.
func (tx *txn) followSignedZone(before *policy.State, key string) error {
	was, _ := before.Zones.Get(key)
	is, _ := tx.Zones.Get(key)
	s := tx.SigningOf(key)
	if is == nil {
		tx.Lingering.Delete(key)
		if s == nil {
			return nil
		}

		tx.dropSigning(key)
		if doubts := rollover.UncheckedMove(s); doubts != "" && tx.Feature >= feature.Codes { // below it, warnings are hashed
			tx.outcome.Warn(message.Coded(message.MoveUnchecked, "deleting zone %s destroys its DNSSEC keys, but Meridian only assumes that it has moved: %s; "+
				"make sure that the parent delegates to the right servers", s.Zone, doubts))
		}
		return rollover.CheckDelete(s, tx.Clock)
	}

	if was == nil {
		return nil
	}

	tx.noteCachedTTL(key, time.Duration(rollover.LoweredTTL(was, is))*time.Second)
	if !tx.Fetched.Has(key) {
		return tx.checkChildDS(was, is)
	}
	if s != nil {
		tx.putSigning(rollover.FollowPrimary(s, was, is, tx.signingNow()))
	}
	return nil
}

// checkChildDS rejects DS records in a zone that would break hosted zones below it. A restore keeps the live records
// instead.
func (tx *txn) checkChildDS(was, is *dnszone.Zone) error {
	for _, child := range rollover.ChangedChildren(tx.State, was, is, dnszone.TypeDS) {
		set := rollover.DSIn(is, child.Name).Data
		if tx.Feature >= feature.Moves && len(set) == 0 && rollover.ReliesOnDS(tx.State, child.Name, rollover.DSIn(was, child.Name).Data) {
			tx.warnSigning(child.Name, "this zone is signed, but its DS records were removed from the parent zone, so resolvers no longer validate it; to add them again, see meridian zone ds")
		}

		err := rollover.CheckChild(tx.State, child, set)
		if err != nil && tx.isRestore {
			is = is.Copy()
			err = is.Set(child.Name, rollover.DSIn(was, child.Name))
			tx.Zones.Set(is.Name.Key(), is)
			tx.warnSigning(child.Name, "its DS records were kept, because those in the backup are for other keys")
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// noteCachedServiceTTLs records how long resolvers may cache old answers of services that were deleted, renamed or
// given a lower TTL, be it by an edit or by a new default.
func (tx *txn) noteCachedServiceTTLs(before *policy.State) {
	ids := tx.Services.Touched(before.Services)
	if tx.Feature != before.Feature {
		for id := range before.Services.Refs {
			ids = append(ids, id)
		}
	}

	for _, id := range ids {
		was, is := before.Services.Ref(id), tx.Services.Ref(id)
		if was == nil {
			continue
		}

		ttl := was.Spec.TTLRange(before.Feature).Max
		if is != nil && is.Spec.TTLRange(tx.Feature).Max >= ttl && slices.Equal(was.Spec.Names, is.Spec.Names) {
			continue
		}

		for _, name := range was.Spec.Owners() {
			if z := tx.ZoneFor(name); z != nil {
				tx.noteCachedTTL(z.Name.Key(), time.Duration(ttl)*time.Second)
			}
		}
	}
}

// noteCachedTTL records in State.Lingering that resolvers may cache a zone's answers for ttl from now. Unsigned zones
// need that too: they may be signed next.
func (tx *txn) noteCachedTTL(key string, ttl time.Duration) {
	until := tx.Clock + int64(ttl)
	if old, _ := tx.Lingering.Get(key); ttl > 0 && until > old {
		tx.Lingering.Set(key, until)
	}
}

// followSigningPolicy applies a zone's new, changed or deleted signing policy to its Signing, and warns of the
// consequences.
func (tx *txn) followSigningPolicy(zone dnszone.Name) error {
	p, s := tx.SigningPolicies.Ref(zone.String()), tx.SigningOf(zone.Key())
	z, exists := tx.Zones.Get(zone.Key())
	switch {
	case p == nil:
		if s != nil && s.Leaving == "" {
			tx.warnSigning(zone, "it stays signed with its last policy; to turn DNSSEC off, run meridian zone unsign")
		}
	case !exists:
		tx.warnSigning(zone, "it does not exist; its signing policy takes effect once it does")
	case s == nil:
		_, err := rollover.FirstKeys(z, p.Spec)
		return err
	default:
		if s.Leaving != "" {
			tx.warnSigning(zone, "unsigning continues, and this policy then signs it with new keys; to keep the current keys, run meridian zone sign")
		}

		if policy.OwnerName(s.Policy.Owner) != policy.OwnerName(p.Spec.Owner) { // no setting, so it must not restart a wait
			renamed := *s
			renamed.Policy.Owner = p.Spec.Owner
			s = &renamed
			tx.putSigning(s)
		}

		if !sameJSON(s.Policy, p.Spec) {
			configure := rollover.Configure
			if tx.change.Undoes != 0 || tx.isRollback || tx.isRestore {
				configure = rollover.Revert
			}

			s = configure(s, z, p.Spec, tx.signingNow())
			tx.putSigning(s)
			if rollover.Outdated(s) {
				tx.warnSigning(zone, "this policy starts a rollover to new keys, which will need a new DS record")
			}
			return rollover.CheckPolicy(s, p.Spec)
		}
	}

	return nil
}
