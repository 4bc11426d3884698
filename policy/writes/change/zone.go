package change

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// PutZone creates a zone, or replaces all its records.
type PutZone struct {
	Zone *dnszone.Zone
}

// MarshalBinary returns the zone's binary encoding.
func (b PutZone) MarshalBinary() ([]byte, error) {
	if b.Zone == nil {
		return nil, apierr.Errorf(apierr.Invalid, "the change contains no zone")
	}
	return b.Zone.MarshalBinary()
}

// UnmarshalBinary decodes the output of MarshalBinary.
func (b *PutZone) UnmarshalBinary(data []byte) (err error) {
	b.Zone, err = dnszone.Parse(data)
	return err
}

// subject returns the ID of the zone, if there is one.
func (b PutZone) subject() string {
	if b.Zone == nil {
		return ""
	}
	return "zone/" + b.Zone.Name.String()
}

// scopes returns the ID of the zone.
func (b PutZone) scopes(_, _ *policy.State) []string {
	if b.Zone == nil { // rejected anyway
		return nil
	}
	return []string{b.subject()}
}

func (b PutZone) apply(tx *txn) error {
	if b.Zone == nil {
		return apierr.Errorf(apierr.Invalid, "the change contains no zone")
	}

	z := b.Zone.Copy()
	old, existed := tx.Zones.Get(z.Name.Key())
	if err := tx.checkZoneIfMatch(z.Name); err != nil {
		return err
	}

	soa := z.SOA()
	if soa == nil || len(soa.Data) != 1 {
		return apierr.Errorf(apierr.Invalid, "zone %s needs exactly one SOA record at its apex", z.Name)
	}
	if err := tx.adaptReplacement(old, z); err != nil {
		return err
	}
	if sum := z.Owners.Sum(); existed && (old.Owners.Sum() == sum || edition.WithServedSerial(tx.State, old).Owners.Sum() == sum) {
		tx.outcome.Revision = old.Rev // the same content: nothing to do
		return nil
	}
	if _, err := tx.findServiceConflict(z, nil); err != nil {
		return err
	}

	return tx.putZone(z)
}

// putZone stores a zone whose records have been validated, unless that would remove the addresses of a flattened
// endpoint.
func (tx *txn) putZone(z *dnszone.Zone) error {
	if err := tx.checkKeepsFlattened(func(after *policy.State) { after.Zones.Set(z.Name.Key(), z) }); err != nil {
		return err
	}
	z.ID = tx.assignID("zone/" + z.Name.String())
	z.Rev = tx.bumpRevision()
	tx.Zones.Set(z.Name.Key(), z)
	return nil
}

// findServiceConflict returns the first steered name that conflicts with the zone's records, and the conflict. If only
// is not nil, it checks only the names in it.
func (tx *txn) findServiceConflict(z *dnszone.Zone, only map[dnszone.Name]int) (dnszone.Name, error) {
	if tx.sketching {
		return "", nil
	}

	services := tx.Services.Refs
	if only != nil {
		steered := tx.SteeredBy(slices.Collect(maps.Keys(only))...)
		services = func(yield func(string, *policy.Object[policy.Service]) bool) {
			for _, id := range slices.Compact(slices.Sorted(maps.Values(steered))) {
				if !yield(id, tx.Services.Ref(id)) {
					return
				}
			}
		}
	}

	for _, o := range services {
		for _, n := range o.Spec.Owners() {
			if _, ok := only[n]; (only != nil && !ok) || !n.Under(z.Name) || tx.enclosingZone(n, z) != z {
				continue
			}
			if err := tx.checkRecordConflict(&o.Spec, n, z); err != nil {
				return n, err
			}
		}
	}

	return "", nil
}

// enclosingZone returns the zone that a name under z belongs to once z is stored: z, or a deeper zone.
func (tx *txn) enclosingZone(n dnszone.Name, z *dnszone.Zone) *dnszone.Zone {
	if cur := tx.ZoneFor(n); cur != nil && cur.Name.Labels() > z.Name.Labels() {
		return cur
	}
	return z
}

// checkRecordConflict is like checkServiceConflict, but advises someone who is changing the zone.
func (tx *txn) checkRecordConflict(s *policy.Service, n dnszone.Name, z *dnszone.Zone) error {
	err := tx.checkServiceConflict(s, n, z)
	if err == nil || len(tx.replaceableTypes(s, n, z)) == 0 {
		return err
	}
	return apierr.Errorf(apierr.Conflict, "%v; leave the records out of your change, or first replace the service with ordinary DNS records: meridian delete service/%s --keep-records", err, s.ID()).
		WithSentence(message.ServiceInWay, err, s.ID())
}

// checkServiceConflict rejects a steered name that cannot coexist with the zone's records at that name.
func (tx *txn) checkServiceConflict(s *policy.Service, n dnszone.Name, z *dnszone.Zone) error {
	o := z.Owner(n)
	if tx.isSecondary(z.Name) {
		o = new(dnszone.Owner) // conflicting records are hidden
	}
	if o == nil {
		return nil
	}
	if o.Find(dnszone.TypeCNAME) != nil {
		return apierr.Errorf(apierr.Conflict, "%s is a CNAME in zone %s and is also steered by service %s; a CNAME cannot coexist with other records (RFC 2181 section 10.1)", n, z.Name, s.ID())
	}

	for k := range policy.AnswerKinds {
		if o.Find(k.Type()) != nil && tx.Answers(s, k) {
			return apierr.Errorf(apierr.Conflict, "%s has %s records in zone %s and is also steered by service %s, which has %s endpoints; only one of the two can answer for that name and record type", n, k.TypeName(), z.Name, s.ID(), k)
		}
	}

	switch {
	case !tx.AnyEndpoint(s, (*policy.Endpoint).IsCNAME):
	case n == z.Name:
		return apierr.Errorf(apierr.Conflict, "%s is a zone apex and cannot be a CNAME (RFC 1034 section 3.6.2), but service %s has an endpoint with a hostname; give it addresses, or set resolve: flatten%s", n, s.ID(), tx.flattenCaveat())
	case len(o.RRsets) > 0 && o.Find(dnszone.TypeNS) == nil: // a delegation wins anyway
		return apierr.Errorf(apierr.Conflict, "%s has records in zone %s, but service %s has a hostname endpoint that returns a CNAME, which cannot coexist with them (RFC 2181 section 10.1); give the endpoint addresses, or set resolve: flatten%s", n, z.Name, s.ID(), tx.flattenCaveat())
	}
	return nil
}

// DeleteZone deletes a zone. It is rejected if steered names would be left without a zone (I-04).
type DeleteZone struct {
	Name dnszone.Name `json:"name"`
}

func (b DeleteZone) apply(tx *txn) error {
	if !tx.Zones.Has(b.Name.Key()) {
		return apierr.Errorf(apierr.NotFound, "there is no zone %s", b.Name)
	}
	if err := tx.checkZoneIfMatch(b.Name); err != nil {
		return err
	}
	if err := tx.checkKeepsFlattened(func(after *policy.State) { after.Zones.Delete(b.Name.Key()) }); err != nil {
		return err
	}

	tx.Zones.Delete(b.Name.Key())
	orphaned := func(n dnszone.Name) bool { return n.Under(b.Name) && tx.ZoneFor(n) == nil }
	if err := tx.checkUsers("zone "+b.Name.String(), servicesSteering(tx.State, orphaned)); err != nil {
		return err
	}

	for _, o := range tx.Services.All {
		for _, n := range o.Spec.Owners() {
			if !n.Under(b.Name) {
				continue
			}

			parent := tx.ZoneFor(n)
			if parent == nil {
				return apierr.Errorf(apierr.Conflict, "service %s steers %s in zone %s; delete the service first", o.Spec.ID(), n, b.Name).
					WithSentence(message.InUse)
			}
			if err := tx.checkRecordConflict(&o.Spec, n, parent); err != nil {
				return err
			}
		}
	}

	tx.bumpRevision()
	tx.IDs.Delete("zone/" + b.Name.String())
	return nil
}

// checkServices rejects services that are outside every zone, or that conflict with records.
func (tx *txn) checkServices(services []policy.Service) error {
	var p apierr.Problems
	for i := range services {
		s := &services[i]
		for _, n := range s.Owners() {
			z := tx.zoneOrExpected(n)
			if z == nil && policy.ServiceNameMistake(n) != "" {
				p.Add(fmt.Sprintf("/services/%d", i), "%s is not in any hosted zone: %s", n, policy.ServiceNameMistake(n))
			} else if z == nil {
				outside := apierr.Problemf(fmt.Sprintf("/services/%d", i), "%s is not in any hosted zone; import its zone first (meridian zone import FILE), or create a new one (meridian zone create ZONE)", n)
				p.Append(outside.WithSentence(message.OutsideZones, n))
			} else if err := tx.checkServiceConflict(s, n, z); err != nil && len(tx.replaceableTypes(s, n, z)) > 0 {
				p.Append(recordsInWay(fmt.Sprintf("/services/%d", i), err))
			} else if err != nil {
				p.Add(fmt.Sprintf("/services/%d", i), "%v", err)
			}
		}
	}

	return p.Err("the configuration conflicts with the zones")
}
