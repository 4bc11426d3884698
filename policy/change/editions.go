package change

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/edition"
)

// RaiseSerials updates the zones that secondaries transfer after health changes or when signatures are due. It raises
// the serials of all affected zones at once.
type RaiseSerials struct {
	Services []string `json:"services,omitempty"` // services whose available endpoints changed
	All      bool     `json:"all,omitempty"`      // too many services changed to list them
	SignAt   int64    `json:"signAt,omitempty"`   // Unix time, if signatures are due
}

func (RaiseSerials) level() int { return policy.FeatureZones }

func (b RaiseSerials) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	edition.Refresh(d.State, b.Services, b.All)
	if b.SignAt != 0 {
		edition.Renew(d.State, b.SignAt)
	}
	return nil
}

// updateSerials validates the transfer settings and raises the serials of changed zones. It runs after everything else
// that can change a zone or its keys.
func (d *making) settleEditions(was *policy.State) error {
	if err := d.checkTransfers(was); err != nil {
		return err
	}
	if d.Epoch != was.Epoch { // the lost nodes may have served later serials
		d.takeEditions(was, true)
	}
	edition.Settle(was, d.State)
	return nil
}

// mergeSerials makes each zone's serial at least that in another state. If that state's cluster was lost, the serials
// also jump ahead of any that it may have served.
func (d *making) takeEditions(from *policy.State, lost bool) {
	for key, other := range from.Editions.All {
		if lost {
			other.Serial = edition.Leap(other.Serial, time.Duration(d.Clock-from.Clock))
		}
		e, managed := d.Editions.Get(key)
		if !managed || policy.SerialAfter(other.Serial, e.Serial) {
			e.Zone, e.Serial = other.Zone, other.Serial
			d.Editions.Set(key, e)
		}
	}
}

// checkTransfers rejects transfer settings with a missing TSIG key, and catalogs that would hide a zone or its records.
func (d *making) checkTransfers(was *policy.State) error {
	if d.ZoneTransfers.Len() == 0 {
		return nil
	}
	for _, name := range d.ZoneTransfers.Touched(was.ZoneTransfers) {
		if o := d.ZoneTransfers.Ref(name); o != nil {
			if err := d.checkTransfer(&o.Spec); err != nil {
				return err
			}
		}
	}
	for _, key := range d.Zones.Touched(was.Zones) {
		if e := d.Editions.Ref(key); e != nil && e.Catalog && d.Zones.Has(key) && edition.Catalogs(d.State)[e.Zone] != nil {
			return policy.Errorf(policy.Conflict, "%s is the catalog of zone-transfer/%s; rename that catalog first", e.Zone, e.Transfers[0])
		}
	}
	return nil
}

// checkTransfer is checkTransfers for one zone-transfer object. It also warns of a listed zone that does not exist.
func (d *making) checkTransfer(t *policy.ZoneTransfer) error {
	if t.Key != "" && !d.TSIGKeys.Has(t.Key.Key()) && !d.restores {
		return policy.Errorf(policy.Invalid, "zone-transfer/%s needs the TSIG key %s; create it first: meridian tsig create %[2]s", t.Name, t.Key)
	}
	if t.Catalog != "" {
		if z := d.ZoneFor(t.Catalog); z != nil && (z.Owner(t.Catalog) != nil || len(d.SteeredBy(t.Catalog)) > 0) {
			return policy.Errorf(policy.Conflict, "the catalog %s would hide that name in the zone %s; choose an unused name, such as catalog.invalid", t.Catalog, z.Name)
		}
	}
	for _, zone := range t.Zones {
		if !zone.Wildcard() && !d.Zones.Has(zone.Key()) {
			d.outcome.Warnings = append(d.outcome.Warnings, "zone-transfer/"+t.Name+" lists "+zone.String()+", which is not a zone here yet")
			break
		}
	}
	return nil
}
