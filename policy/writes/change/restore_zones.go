package change

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// Resealer seals a value under another key. It returns nil for a value that cannot be unsealed.
type Resealer func(name string, sealed []byte) ([]byte, error)

// ResealKeys passes the DNSSEC and TSIG keys of a backup through reseal. It drops those that are lost, with warnings.
func ResealKeys(s *policy.State, reseal Resealer) (warnings []string, err error) {
	for _, table := range []*policy.SigningTable{s.Signings, s.Takeovers} {
		for key, signing := range table.Copy().All {
			signing.Keys = slices.Clone(signing.Keys)
			whole := true
			for i := range signing.Keys {
				k := &signing.Keys[i]
				if k.Sealed == nil {
					continue
				}
				if k.Sealed, err = reseal(k.SealName(), k.Sealed); err != nil {
					return nil, err
				}
				whole = whole && k.Sealed != nil
			}

			table.Set(key, signing)
			if !whole {
				table.Delete(key)
				s.SigningPolicies.Delete(signing.Zone.String()) // new keys would be in the way of importing the old ones
				warnings = append(warnings, fmt.Sprintf("zone %s comes back unsigned, because its DNSSEC keys cannot be decrypted; validating resolvers "+
					"reject it until you run meridian zone key import, or remove its DS record at the parent", signing.Zone))
			}
		}
	}

	for key, k := range s.TSIGKeys.Copy().All {
		if k.Sealed, err = reseal(k.SealName(), k.Sealed); err == nil && k.Previous != nil {
			k.Previous, err = reseal(k.SealName(), k.Previous)
		}
		if err != nil {
			return nil, err
		}

		s.TSIGKeys.Set(key, k)
		if k.Sealed == nil {
			s.TSIGKeys.Delete(key)
			warnings = append(warnings, fmt.Sprintf("TSIG key %s cannot be decrypted; add it again with meridian tsig import", k.Name))
		}
	}

	return warnings, nil
}

// DropOldKeys removes from a backup the keys that a restore must not bring back. A cluster's own DNSSEC keys and steps
// are always newer than those in its backups. TSIG keys return with the other credentials, if access is set.
func DropOldKeys(from, live *policy.State, access bool) {
	for _, table := range []*policy.SigningTable{from.Signings, from.Takeovers} {
		for key := range table.Copy().Refs {
			if from.Cluster.ID == live.Cluster.ID || live.SigningOf(key) != nil || !from.Zones.Has(key) {
				table.Delete(key)
			}
		}
	}

	for key := range from.TSIGKeys.Copy().Refs {
		if !access || live.TSIGKeys.Has(key) {
			from.TSIGKeys.Delete(key)
		}
	}
}

// UnusedKeys returns the zones whose DNSSEC keys, and the TSIG keys, that [DropOldKeys] would remove from another
// cluster's backup, although this cluster lacks them.
func UnusedKeys(from, live *policy.State, access bool) (zones, tsigKeys []string) {
	if from.Cluster.ID == live.Cluster.ID { // whatever it lacks was deleted on purpose
		return nil, nil
	}

	for key, signing := range from.AllSignings {
		now := live.SigningOf(key)
		inUse := func(k zonesign.Key) bool {
			return k.Sealed != nil && slices.ContainsFunc(now.Keys, func(o zonesign.Key) bool { return bytes.Equal(k.DNSKEY, o.DNSKEY) })
		}
		if now != nil && !slices.ContainsFunc(signing.Keys, inUse) {
			zones = append(zones, signing.Zone.String())
		}
	}

	for key, k := range from.TSIGKeys.All {
		if !access && !live.TSIGKeys.Has(key) {
			tsigKeys = append(tsigKeys, k.Name.String())
		}
	}
	return zones, tsigKeys
}

// restoreKeys restores the DNSSEC and TSIG keys that this cluster lacks.
func (tx *txn) restoreKeys(from *policy.State, access, fresh bool) {
	DropOldKeys(from, tx.State, access)
	for _, signing := range from.AllSignings {
		tx.putSigning(rollover.Restored(signing, tx.signingNow()))
		tx.bumpRevision()
		tx.warnSigning(signing.Zone, "it is signed with the backup's keys; check with meridian zone status that the parent's DS record still matches")
	}

	for key, k := range from.TSIGKeys.All {
		tx.TSIGKeys.Set(key, k)
		tx.bumpRevision()
	}

	users := TSIGUsers(from)
	for _, name := range slices.Sorted(maps.Keys(users)) {
		switch {
		case tx.TSIGKeys.Has(name.Key()):
		case fresh && !access: // --access would bring back what was left out on purpose
			tx.warnf("%s needs TSIG key %s, which was left out; make a new one with meridian tsig create, and give it to the other side", users[name][0], name)
		default:
			tx.outcome.Warnings = append(tx.outcome.Warnings, fmt.Sprintf("%s needs TSIG key %s, which does not exist; restore with --access, or run meridian tsig import", users[name][0], name))
		}
	}
}

// restoreSecondaryZones prepares a backup's secondary zones. If a source is followed both now and in the backup, its
// primary is more current than the backup, so its zones stay as they are. The others are served from the backup until
// they refresh.
func (tx *txn) restoreSecondaryZones(from *policy.State) {
	followed := func(f policy.SecondaryZoneState) bool {
		source := cmp.Or(f.Catalog, f.Zone).String()
		return tx.base.SecondaryZones.Has(source) && from.SecondaryZones.Has(source)
	}
	for key, f := range from.Fetched.All {
		if live, ok := tx.Fetched.Get(key); ok && followed(live) {
			continue
		}
		tx.requestRefresh(f)
		// Its catalog has dropped it since, and does so again unless the backup's services need it.
		if catalog, ok := tx.Fetched.Get(f.Catalog.Key()); ok && followed(f) {
			tx.requestRefresh(catalog)
		}
	}

	for key, f := range tx.base.Fetched.All {
		if z, ok := tx.Zones.Get(key); ok && followed(f) {
			from.Zones.Set(key, z)
		}
	}
}
