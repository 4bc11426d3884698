package change

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

const (
	maxDroppedPercent = 20 // share of a catalog's zones that it can drop without approval
	maxSkipped        = 20 // names kept in Fetched.Skipped
)

// CatalogMember is a zone that a catalog lists (RFC 9432).
type CatalogMember struct {
	Zone    dnszone.Name `json:"zone"`
	ID      string       `json:"id"`
	MovesTo dnszone.Name `json:"movesTo,omitempty"`
}

// catalogMembers returns the fetched zones that belong to a catalog.
func (tx *txn) catalogMembers(catalog dnszone.Name) (list []policy.SecondaryZoneState) {
	for _, f := range tx.Fetched.Refs {
		if f.Catalog == catalog {
			list = append(list, *f)
		}
	}
	return list
}

// applyCatalog adds a catalog's new members, unless they need approval. Dropped members are either all deleted or all
// held for an operator.
func (tx *txn) applyCatalog(catalog *policy.SecondaryZoneState, step Fetch, steered steeredNameFunc) {
	before := len(tx.catalogMembers(catalog.Zone))
	catalog.Skipped = nil
	catalog.Awaiting = nil
	catalog.MoreAwaiting = 0

	for _, m := range step.Listed {
		if tx.holdMember(catalog, m, steered) {
			continue
		}
		if !tx.addCatalogMember(catalog.Zone, m) && len(catalog.Skipped) < maxSkipped {
			catalog.Skipped = append(catalog.Skipped, m.Zone)
		}
	}

	var dropped []policy.SecondaryZoneState
	waiting := false
	for _, name := range step.Dropped {
		if f, ok := tx.Fetched.Get(name.Key()); ok && f.Catalog == catalog.Zone {
			dropped, waiting = append(dropped, f), waiting || f.Held
		}
	}

	switch use := tx.whyInUse(dropped, steered); {
	case use != "":
		catalog.Hold = "it dropped a zone that is in use: " + use
	case len(dropped)*100 > before*maxDroppedPercent:
		catalog.Hold = fmt.Sprintf("it dropped %d of its %d zones, which is more than %d%%", len(dropped), before, maxDroppedPercent)
	case !waiting:
		catalog.Hold = ""
	}

	for _, f := range dropped {
		if catalog.Hold == "" {
			tx.dropFetched(f.Zone)
		} else {
			f.Held, f.Expired = true, false
			tx.Fetched.Set(f.Zone.Key(), f)
		}
	}

	if len(dropped) > 0 && catalog.Hold == "" {
		tx.refreshSkippingCatalogs()
	}
}

// refreshSkippingCatalogs refreshes the catalogs that skipped members, because one may list a zone that was just
// deleted.
func (tx *txn) refreshSkippingCatalogs() {
	for _, o := range tx.SecondaryZones.Refs {
		if f, _ := tx.Fetched.Get(o.Spec.Name.Key()); len(f.Skipped) > 0 {
			tx.requestRefresh(f)
		}
	}
}

// addCatalogMember makes a zone a member of a catalog and reports true, unless the zone exists for another reason (RFC
// 9432 section 5.2).
func (tx *txn) addCatalogMember(catalog dnszone.Name, m CatalogMember) bool {
	key := m.Zone.Key()
	f, fetched := tx.Fetched.Get(key)
	former, _ := tx.Released.Get(key)
	if (fetched && f.Catalog != catalog && f.MovesTo != catalog) || (!fetched && tx.Zones.Has(key) && former != catalog) {
		return false
	}

	f.Full = f.Full || f.MemberID != m.ID // a new ID resets the zone (section 5.4)
	f.Zone = m.Zone
	f.Catalog = catalog
	f.MemberID = m.ID
	f.MovesTo = m.MovesTo
	f.Held = false
	tx.requestRefresh(f)
	return true
}

// whyInUse returns why one of the zones cannot be deleted, or "" if all can.
func (tx *txn) whyInUse(zones []policy.SecondaryZoneState, steered steeredNameFunc) string {
	flattens := map[dnszone.Name]string{}
	forEachFlattened(tx.State, func(e *policy.Endpoint, id string, _ func() string) {
		if z := tx.ZoneFor(e.Hostname); z != nil {
			flattens[z.Name] = id
		}
	})

	for _, f := range zones {
		switch {
		case !tx.Zones.Has(f.Zone.Key()):
		case steered(f.Zone) != "":
			return fmt.Sprintf("a service steers %s in zone %s", steered(f.Zone), f.Zone)
		case flattens[f.Zone] != "":
			return fmt.Sprintf("%s takes its addresses from zone %s", flattens[f.Zone], f.Zone)
		case tx.SigningOf(f.Zone.Key()) != nil:
			return fmt.Sprintf("Meridian signs zone %s", f.Zone)
		}
	}

	return ""
}

// dropFetched deletes a fetched zone with its records.
func (tx *txn) dropFetched(zone dnszone.Name) {
	tx.Fetched.Delete(zone.Key())
	tx.Arrivals.Delete(zone.Key())
	tx.Zones.Delete(zone.Key())
	tx.IDs.Delete("zone/" + zone.String())
}

// dropUnused deletes fetched zones, unless one of them is in use. The error then suggests the option instead.
func (tx *txn) dropUnused(zones []policy.SecondaryZoneState, instead string) error {
	if use := tx.whyInUse(zones, tx.steeredNameLookup()); use != "" {
		if users := servicesInZones(tx.State, zones); len(users) > 1 && tx.Feature >= feature.Codes {
			use = message.List(users, maxUsersListed) + " steer names there"
		}
		return apierr.Errorf(apierr.Conflict, "no zone was deleted, because %s; remove that dependency first, or use %s to keep serving the records", use, instead)
	}

	for _, f := range zones {
		tx.dropFetched(f.Zone)
	}

	tx.refreshSkippingCatalogs()
	return nil
}

// ApproveCatalog approves the removal of zones that a catalog dropped and that are held for an operator.
type ApproveCatalog struct {
	Catalog dnszone.Name `json:"catalog"`
	Serial  uint32       `json:"serial"`         // the version that the operator reviewed
	Keep    bool         `json:"keep,omitempty"` // they become ordinary zones instead of being deleted
}

func (b ApproveCatalog) apply(tx *txn) error {
	catalog, ok := tx.Fetched.Get(b.Catalog.Key())
	switch {
	case !ok:
		return NoSecondary(b.Catalog)
	case catalog.Hold == "":
		return apierr.Errorf(apierr.Conflict, "there is nothing to approve: no zone that was removed from catalog zone %s is waiting to be deleted here; see meridian zone secondary status", b.Catalog)
	case catalog.Last.Serial != b.Serial:
		return apierr.Errorf(apierr.Stale, "catalog %s is now at serial %d, not %d as in your approval; review it again to see which zones would be deleted", b.Catalog, catalog.Last.Serial, b.Serial)
	}

	var held []policy.SecondaryZoneState
	for _, f := range tx.catalogMembers(b.Catalog) {
		if f.Held {
			held = append(held, f)
		}
	}

	catalog.Hold = ""
	tx.Fetched.Set(b.Catalog.Key(), catalog)
	tx.bumpRevision()
	if b.Keep {
		return tx.promoteZones(held)
	}
	return tx.dropUnused(held, "--keep")
}
