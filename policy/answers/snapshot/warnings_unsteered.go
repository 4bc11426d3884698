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
	names := map[dnszone.Name][]dnszone.Name{}
	for spec := range s.allServices {
		for _, name := range spec.Owners() {
			if s.inSecondaryZone(name) {
				zone := s.State.ZoneFor(name).Name
				names[zone] = append(names[zone], name)
			}
		}
	}

	warnings := map[dnszone.Name][]string{}
	for zone, list := range names {
		warnings[zone] = s.unsteeredWarnings(list)
	}
	return warnings
}

// NewUnsteeredWarnings is like UnsteeredWarnings for the names of ordinary zones that have got a service since before.
// Their records are edited here, so one warning is enough.
func (s *Snapshot) NewUnsteeredWarnings(before *Snapshot) []string {
	var names []dnszone.Name
	for _, name := range changedNames(before.State, s.State) {
		if !s.inSecondaryZone(name) && !before.Steers(name, dnszone.TypeCNAME) {
			names = append(names, name)
		}
	}
	return s.unsteeredWarnings(names)
}

// secondaryWarnings warns of the primaries' records that some services hide, and of the addresses that they do not.
func (s *Snapshot) secondaryWarnings(services iter.Seq[*policy.Service]) []string {
	if s.State.Fetched.Len() == 0 {
		return nil
	}

	var hidden []policy.HiddenSet
	var names []dnszone.Name
	for spec := range services {
		hidden = append(hidden, s.State.HiddenBy(spec)...)
		for _, name := range spec.Owners() {
			if s.inSecondaryZone(name) {
				names = append(names, name)
			}
		}
	}
	return append(s.unsteeredWarnings(names), HiddenWarnings(hidden)...)
}

func (s *Snapshot) inSecondaryZone(name dnszone.Name) bool {
	z := s.State.ZoneFor(name)
	return z != nil && s.State.Fetched.Has(z.Name.Key())
}

// unsteeredWarnings warns of the names at which a service answers one address family, and ordinary records the other.
func (s *Snapshot) unsteeredWarnings(names []dnszone.Name) (list []string) {
	more := 0
	for _, name := range names {
		if z := s.State.ZoneFor(name); z == nil || z.Owner(name) == nil {
			continue
		}

		r := s.responderOf(name, nil)
		if r.svc == nil {
			continue
		}

		for _, kinds := range [][2]policy.AnswerKind{{policy.IPv4, policy.IPv6}, {policy.IPv6, policy.IPv4}} {
			steered, k := kinds[0], kinds[1]
			if _, answers := r.svc.EitherKind(k.Type()); answers || r.records(k) == nil || !(r.serves(steered) || r.inside().serves(steered)) {
				continue
			}

			where := ""
			if s.inSecondaryZone(name) {
				where = " at the primary"
			}

			if len(list) == maxUnsteered {
				more++
				continue
			}
			list = append(list, fmt.Sprintf("service %s has no %s server, so the %s records of %s stay, and their clients never fail over; "+
				"give its servers %[2]s addresses, or delete the records%[5]s", r.svc.ID, k, k.TypeName(), name, where))
		}
	}

	if more > 0 {
		list = append(list, fmt.Sprintf("%d more names have address records that never fail over", more))
	}
	return list
}
