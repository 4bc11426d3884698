package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// checkUnsteered rejects a change that puts AAAA records and a service with only IPv4 at one name. Unlike a conflict, that
// state is valid, so it blocks no other edit, and a change may go back to it.
func (tx *txn) checkUnsteered(before *policy.State) error {
	goesBack := tx.isRestore || tx.isRollback || tx.change.Undoes != 0
	if tx.Feature < feature.Unsteered || tx.isTransfer || goesBack {
		return nil
	}

	var p apierr.Problems
	kind := apierr.Invalid
	for _, set := range tx.editableIPv6(impact.NewlyUnsteered(before, tx.State)) {
		existed := hasRRset(before, set.Zone, set.Name, dnszone.TypeAAAA)
		if existed && tx.keepsPools(before, set) {
			continue
		}

		err := message.Errorf("service %s has only IPv4 servers, so the clients of the AAAA records of %s in zone %s would never fail over", set.Service, set.Name, set.Zone)
		if existed {
			p.Append(recordsInWay("", message.Errorf("%v; give its servers their IPv6 addresses, or let those clients use IPv4", err)))
		} else {
			kind = apierr.Conflict
			p.Add("", "%v; leave the records out of your change, and give the service's servers their IPv6 addresses instead", err)
		}
	}

	if len(p) == 0 {
		return nil
	}
	if _, ok := (*tx.effectiveBody).(UpdateZone); ok {
		return refused.errorf("%s", p[0].Text())
	}
	return apierr.New(kind, message.Sprintf("the change would leave IPv6 clients unsteered"), p...)
}

// keepsPools reports whether the service of a set had that name and the same pools before. Then servers have arrived in
// empty pools, and refusing them would leave the service without an answer.
func (tx *txn) keepsPools(before *policy.State, set policy.UnsteeredSet) bool {
	was, is := before.Services.Ref(set.Service), tx.Services.Ref(set.Service)
	return was != nil && slices.Contains(was.Spec.Owners(), set.Name) &&
		slices.Equal(slices.Sorted(before.PoolsOf(&was.Spec)), slices.Sorted(tx.PoolsOf(&is.Spec)))
}

// replaceUnsteered deletes the AAAA records beside services with only IPv4, if the change asks for that: those that the
// change leaves unsteered, and those of the services that it gives. Other services keep theirs.
func (tx *txn) replaceUnsteered(before *policy.State, given []policy.Service) error {
	if tx.Feature < feature.Unsteered || !tx.records.ReplaceRecords || tx.sketching {
		return nil
	}

	sets := impact.NewlyUnsteered(before, tx.State)
	for i := range given {
		for _, name := range given[i].Owners() {
			if set, ok := tx.UnsteeredAt(&given[i], name); ok {
				sets = append(sets, set)
			}
		}
	}

	updates, seen := map[dnszone.Name][]Update{}, map[dnszone.Name]bool{}
	for _, set := range tx.editableIPv6(sets) {
		if seen[set.Name] {
			continue
		}
		if !tx.Displaces(&tx.Services.Ref(set.Service).Spec, policy.IPv6) {
			return insideOnlyError(set.Service, dnszone.TypeAAAA, set.Name)
		}

		seen[set.Name] = true
		updates[set.Zone] = append(updates[set.Zone], Update{Op: DeleteRRset, Name: set.Name, Type: dnszone.TypeAAAA})
		tx.warnLimited(fmt.Sprintf("the AAAA records of %s are deleted, and service %s has no IPv6 server, so all clients use IPv4; "+
			"to keep IPv6, give its servers their IPv6 addresses", set.Name, set.Service))
	}

	return tx.updateZones(updates)
}

// editableIPv6 keeps the AAAA records among sets, except those of secondary zones.
func (tx *txn) editableIPv6(sets []policy.UnsteeredSet) []policy.UnsteeredSet {
	return slices.DeleteFunc(sets, func(set policy.UnsteeredSet) bool { return set.Kind != policy.IPv6 || tx.isSecondary(set.Zone) })
}

// hasRRset reports whether a zone, which need not exist, has records of a type at a name.
func hasRRset(s *policy.State, zone, name dnszone.Name, typ uint16) bool {
	z, ok := s.Zones.Get(zone.Key())
	return ok && z.Owner(name) != nil && z.Owner(name).Find(typ) != nil
}
