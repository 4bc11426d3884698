package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// maxAwaiting is how many members Fetched.Awaiting lists. The others wait too, and move up as those are approved.
const maxAwaiting = 1000

// shadowedZone returns the zone from which a new catalog member would take names, or "" if the member needs no
// approval. Secondary zones from other sources are protected only where they have services.
func (tx *txn) shadowedZone(catalog, member dnszone.Name, steered steeredNameFunc) dnszone.Name {
	parent := tx.ZoneFor(member)
	if tx.Feature < feature.Grants || parent == nil || parent.Name == member || tx.Fetched.Has(member.Key()) {
		return ""
	}
	if f := tx.Fetched.Ref(parent.Name.Key()); f != nil && (f.Catalog == catalog || steered(member) == "") {
		return ""
	}
	if o, at, hidden := dnszone.Lookup(parent.Owners, parent.Name, member); hidden && at != parent.Name && o.Find(dnszone.TypeNS) != nil {
		return ""
	}

	return parent.Name
}

// holdMember reports whether a catalog member needs approval, and if so records it as waiting in the catalog.
func (tx *txn) holdMember(catalog *policy.SecondaryZoneState, m CatalogMember, steered steeredNameFunc) bool {
	parent := tx.shadowedZone(catalog.Zone, m.Zone, steered)
	switch {
	case parent == "":
		return false
	case len(catalog.Awaiting) < maxAwaiting:
		catalog.Awaiting = append(catalog.Awaiting, policy.AwaitingMember{Zone: m.Zone, ID: m.ID, Parent: parent})
	default:
		catalog.MoreAwaiting++
	}
	return true
}

// refreshAwaitingCatalogs refreshes the catalogs with a member that no longer needs approval, for example after a
// delegation.
func (tx *txn) refreshAwaitingCatalogs(before *policy.State) {
	if tx.Feature < feature.Grants || tx.isTransfer || (before.Zones.Sum() == tx.Zones.Sum() && before.SecondaryZones.Sum() == tx.SecondaryZones.Sum()) {
		return
	}

	steered := tx.steeredNameLookup()
	for _, o := range tx.SecondaryZones.Refs {
		f, _ := tx.Fetched.Get(o.Spec.Name.Key())
		if slices.ContainsFunc(f.Awaiting, func(m policy.AwaitingMember) bool { return tx.shadowedZone(f.Zone, m.Zone, steered) == "" }) {
			tx.requestRefresh(f)
		}
	}
}

// AdmitMember approves a member of a catalog that is held because it lies below another zone.
type AdmitMember struct {
	Catalog dnszone.Name `json:"catalog"`
	Zone    dnszone.Name `json:"zone"`
}

func (b AdmitMember) apply(tx *txn) error {
	catalog, ok := tx.Fetched.Get(b.Catalog.Key())
	if !ok {
		return NoSecondary(b.Catalog)
	}

	i := slices.IndexFunc(catalog.Awaiting, func(m policy.AwaitingMember) bool { return m.Zone == b.Zone })
	if i < 0 {
		return apierr.Errorf(apierr.NotFound, "zone %s is not waiting for approval in catalog zone %s; see meridian zone secondary status %s", b.Zone, b.Catalog, b.Catalog)
	}

	m := catalog.Awaiting[i]
	for name, rule := range tx.ReviewRules.Refs {
		if slices.Contains(rule.Spec.Kinds, "zone") || slices.Contains(rule.Spec.Kinds, "secondary-zone") {
			return apierr.Errorf(apierr.Unsafe, `review rule %s requires a review of new zones, so zone %s cannot be added directly from the catalog zone; propose a draft that adds it to "secondaryZones", or that adds NS records for it to its parent zone %s`, name, m.Zone, m.Parent)
		}
	}

	if !tx.addCatalogMember(b.Catalog, CatalogMember{Zone: m.Zone, ID: m.ID}) {
		return apierr.Errorf(apierr.Conflict, "zone %s already exists here", m.Zone)
	}

	catalog.Awaiting = slices.Concat(catalog.Awaiting[:i], catalog.Awaiting[i+1:])
	tx.requestRefresh(catalog)
	tx.bumpRevision()
	return nil
}
