package change

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// RaiseSerials updates the zones that secondaries transfer after health changes or when signatures are due. It raises
// the serials of all affected zones at once.
type RaiseSerials struct {
	Services []string `json:"services,omitempty"` // services whose available endpoints changed
	All      bool     `json:"all,omitempty"`      // too many services changed to list them
	SignAt   int64    `json:"signAt,omitempty"`   // Unix time, if signatures are due
}

func (b RaiseSerials) apply(tx *txn) error {
	edition.Refresh(tx.State, b.Services, b.All)
	if b.SignAt != 0 {
		edition.RenewSignatures(tx.State, b.SignAt)
	}
	return nil
}

// updateSerials validates the transfer settings and raises the serials of changed zones. It runs after everything else
// that can change a zone or its keys.
func (tx *txn) updateSerials(was *policy.State) error {
	if err := tx.checkTransfers(was); err != nil {
		return err
	}
	if tx.Epoch != was.Epoch { // the lost nodes may have served later serials
		tx.mergeSerials(was, true)
	}

	edition.UpdateSerials(was, tx.State)
	if tx.Feature >= feature.Secondaries && tx.Editions.Len() > 0 && !tx.isTransfer && KindOf(*tx.effectiveBody) != "serials.raise" { // nobody reads the leader's warnings
		tx.outcome.Warnings = append(tx.outcome.Warnings, edition.Warnings(was, tx.State)...)
	}
	return nil
}

// mergeSerials makes each zone's serial at least that in another state. If that state's cluster was lost, the serials
// also jump ahead of any that it may have served.
func (tx *txn) mergeSerials(from *policy.State, lost bool) {
	for key, other := range from.Editions.All {
		if lost {
			other.Serial = edition.LeapSerial(other.Serial, time.Duration(tx.Clock-from.Clock))
		}
		e, managed := tx.Editions.Get(key)
		if !managed || dnszone.SerialAfter(other.Serial, e.Serial) {
			e.Zone, e.Serial = other.Zone, other.Serial
			tx.Editions.Set(key, e)
		}
	}
}

// checkTransfers rejects transfer settings with a missing TSIG key, and catalogs that would hide a zone or its records.
func (tx *txn) checkTransfers(was *policy.State) error {
	if tx.ZoneTransfers.Len() == 0 {
		return nil
	}

	for _, name := range tx.ZoneTransfers.Touched(was.ZoneTransfers) {
		if o := tx.ZoneTransfers.Ref(name); o != nil {
			if err := tx.checkTransfer(&o.Spec); err != nil {
				return err
			}
		}
	}

	for _, key := range tx.Zones.Touched(was.Zones) {
		if e := tx.Editions.Ref(key); e != nil && e.Catalog && tx.Zones.Has(key) && edition.Catalogs(tx.State)[e.Zone] != nil {
			return apierr.Errorf(apierr.Conflict, "a zone cannot be named %s: that name already belongs to the catalog zone of zone-transfer/%s; rename that catalog zone first", e.Zone, e.Transfers[0])
		}
	}
	return nil
}

// checkTransfer is checkTransfers for one zone-transfer object. It also warns of a listed zone that does not exist.
func (tx *txn) checkTransfer(t *policy.ZoneTransfer) error {
	if t.Key != "" && !tx.TSIGKeys.Has(t.Key.Key()) && !tx.isRestore {
		return apierr.Errorf(apierr.Invalid, "zone-transfer/%s needs the TSIG key %s; create it first: meridian tsig create %[2]s", t.Name, t.Key).
			WithSentence(message.UnknownTransferKey, t.Name, t.Key)
	}

	if t.Catalog != "" {
		if z := tx.ZoneFor(t.Catalog); z != nil && (z.Owner(t.Catalog) != nil || len(tx.SteeredBy(t.Catalog)) > 0) {
			return apierr.Errorf(apierr.Conflict, "the catalog zone cannot be named %s: zone %s already has records or a service at that name, and the catalog would hide them; choose an unused name, such as catalog.invalid", t.Catalog, z.Name)
		}
	}

	for _, zone := range t.Zones {
		if !zone.Wildcard() && !tx.Zones.Has(zone.Key()) {
			tx.outcome.Warnings = append(tx.outcome.Warnings, "zone-transfer/"+t.Name+" lists "+zone.String()+", which is not a zone here yet")
			break
		}
	}
	return nil
}
