package snapshot

import (
	"fmt"
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxUnsteered limits the warnings about unsteered address records.
const maxUnsteered = 10

// UnsteeredWarnings returns, for each secondary zone, warnings of the A or AAAA records that stay beside its services.
func (s *Snapshot) UnsteeredWarnings() map[dnszone.Name][]string {
	byZone := map[dnszone.Name][]policy.UnsteeredSet{}
	for _, set := range s.State.UnsteeredRRsets() {
		if set.Secondary {
			byZone[set.Zone] = append(byZone[set.Zone], set)
		}
	}

	warnings := map[dnszone.Name][]string{}
	for zone, sets := range byZone {
		warnings[zone] = unsteeredWarnings(sets)
	}
	return warnings
}

// NewUnsteeredWarnings is like UnsteeredWarnings for the names of ordinary zones that have got a service since before.
func (s *Snapshot) NewUnsteeredWarnings(before *Snapshot) []string {
	var sets []policy.UnsteeredSet
	for _, id := range s.State.Services.Touched(before.State.Services) {
		o, _ := s.State.Services.Get(id)
		for _, name := range o.Spec.Owners() {
			if set, ok := s.State.UnsteeredAt(&o.Spec, name); ok && !set.Secondary && !before.Steers(name, dnszone.TypeCNAME) {
				sets = append(sets, set)
			}
		}
	}
	return unsteeredWarnings(sets)
}

// secondaryWarnings warns of the primaries' records that some services hide, and of the addresses that they do not.
func (s *Snapshot) secondaryWarnings(services iter.Seq[*policy.Service]) []string {
	if s.State.Fetched.Len() == 0 {
		return nil
	}

	var hidden []policy.HiddenSet
	var unsteered []policy.UnsteeredSet
	for spec := range services {
		hidden = append(hidden, s.State.HiddenBy(spec)...)
		for _, name := range spec.Owners() {
			if set, ok := s.State.UnsteeredAt(spec, name); ok && set.Secondary {
				unsteered = append(unsteered, set)
			}
		}
	}
	return append(unsteeredWarnings(unsteered), HiddenWarnings(hidden)...)
}

// unsteeredWarnings describes the first few unsteered record sets.
func unsteeredWarnings(sets []policy.UnsteeredSet) (list []string) {
	for _, set := range sets[:min(len(sets), maxUnsteered)] {
		where := ""
		if set.Secondary {
			where = " at the primary"
		}

		list = append(list, fmt.Sprintf("service %s has no %s server, so the %s records of %s stay, and their clients never fail over; "+
			"give its servers %[2]s addresses, or delete the records%[5]s", set.Service, set.Kind, set.Kind.TypeName(), set.Name, where))
	}

	if more := len(sets) - maxUnsteered; more > 0 {
		list = append(list, fmt.Sprintf("%d more names have address records that never fail over", more))
	}
	return list
}
