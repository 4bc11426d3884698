package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// ownsAndSigns reports whether this cluster is a zone's primary and its signer.
func (tx *txn) ownsAndSigns(key string) bool { return tx.Signings.Has(key) && !tx.Fetched.Has(key) }

// adaptReplacement prepares z, which the caller owns, to replace all records of a zone, as in an import, a rollback or
// a restore. old may be nil.
func (tx *txn) adaptReplacement(old, z *dnszone.Zone) error {
	if tx.Feature < feature.Moves || old == nil || tx.Fetched.Has(z.Name.Key()) {
		return nil
	}

	if tx.ownsAndSigns(z.Name.Key()) {
		if err := dropSignatures(z); err != nil {
			return err
		}
	}

	for child, set := range old.SetsOf(dnszone.TypeDS) {
		owner := z.Owner(child)
		if child == z.Name || owner == nil || owner.Find(dnszone.TypeNS) == nil || owner.Find(dnszone.TypeDS) != nil {
			continue
		}

		switch {
		case rollover.ReliesOnDS(tx.State, child, set.Data):
			if err := z.Set(child, set); err != nil {
				return err
			}
			tx.warnSigning(child, "its DS records in "+z.Name.String()+" were kept, because it is signed; add them to your zone file, or run meridian zone unsign first to remove them")
		case !tx.Zones.Has(child.Key()):
			tx.warnSigning(child, "its DS records in "+z.Name.String()+" were removed, so resolvers no longer validate it; if you did not mean that, add them again with meridian zone set")
		}
	}

	return nil
}

// dropCopiedSignatures deletes another signer's RRSIG, NSEC and NSEC3 records from the zones that this cluster owns and
// signs. They are never served, but would keep deleted names alive and conflict with services.
func (tx *txn) dropCopiedSignatures(before *policy.State) error {
	if tx.Feature < feature.Moves {
		return nil
	}

	for _, key := range slices.Concat(tx.Signings.Touched(before.Signings), tx.Fetched.Touched(before.Fetched), tx.Zones.Touched(before.Zones)) {
		old, ok := tx.Zones.Get(key)
		if !ok || !tx.ownsAndSigns(key) {
			continue
		}

		// Reading the whole zone is worth it when signing starts, or when the apex shows that there is something to find.
		if before.Signings.Has(key) && !before.Fetched.Has(key) && !old.Signed() {
			continue
		}

		z := old.Copy()
		if err := dropSignatures(z); err != nil {
			return err
		}
		if z.Records == old.Records {
			continue
		}
		if tx.Revision != tx.base.Revision { // the leader's steps have no revision
			z.Rev = tx.Revision
		}
		tx.Zones.Set(key, z)
	}

	return nil
}

// dropSignatures deletes the RRSIG, NSEC and NSEC3 records of z.
func dropSignatures(z *dnszone.Zone) error {
	for name, set := range z.Copy().SetsOf(dnszone.TypeRRSIG, dnszone.TypeNSEC, dnszone.TypeNSEC3) {
		if err := z.Set(name, dnszone.RRset{Type: set.Type}); err != nil {
			return err
		}
	}
	return nil
}
