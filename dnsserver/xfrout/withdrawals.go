package xfrout

import (
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/edition"
)

// withdrawalRetention is how long a withdrawal is remembered after its window closes.
const withdrawalRetention = 24 * time.Hour

// steeredRecord identifies a record of a steered name. The zero value stands for whatever secondaries served before
// this process watched them.
type steeredRecord struct {
	owner dnszone.Name
	data  string
}

// withdrawal is the removal of a record from a transferred zone, or a cut in its TTL.
type withdrawal struct {
	serial    uint32
	ttl       uint32
	confirmed time.Time // when all secondaries had the serial; zero until then
}

// closesAt returns when resolvers' cached copies of the withdrawn record have expired. The withdrawal must be
// confirmed.
func (w withdrawal) closesAt() time.Time {
	return w.confirmed.Add(time.Duration(w.ttl)*time.Second + time.Duration(policy.WindowSlack))
}

// closedBy reports whether the withdrawal is confirmed and its window closes before t.
func (w withdrawal) closedBy(t time.Time) bool {
	return !w.confirmed.IsZero() && w.closesAt().Before(t)
}

// recordsOf maps the records of a name to their TTLs.
func recordsOf(owner dnszone.Name, sets []dnszone.RRset) map[steeredRecord]uint32 {
	records := map[steeredRecord]uint32{}
	for _, set := range sets {
		for _, data := range set.Data {
			records[steeredRecord{owner, string(data)}] = set.TTL
		}
	}
	return records
}

// transferredRecords returns the records of a steered name that secondaries get, with their TTLs.
func transferredRecords(s *policy.State, owner dnszone.Name) map[steeredRecord]uint32 {
	flat, _ := s.Flats.Get(owner.Key())
	return recordsOf(owner, flat.Sets)
}

// endpointRecords returns the records with which an endpoint answers for a name.
func endpointRecords(s *policy.State, owner dnszone.Name, e *policy.Endpoint) map[steeredRecord]uint32 {
	if e.IsCNAME() {
		return map[steeredRecord]uint32{{owner, string(e.Hostname)}: 0}
	}
	return recordsOf(owner, edition.Answers(s, e).Sets)
}

// recordWithdrawals records the steered records that the change from prev to next removes from secondaries, or whose
// TTL it lowers.
func (s *Server) recordWithdrawals(prev, next *policy.State) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.syncedState = next
	for _, key := range next.Flats.Touched(prev.Flats) {
		flat, _ := prev.Flats.Get(key)
		withdrawn, owner := s.withdrawn[flat.Zone], dnszone.NameOfKey(key)
		if withdrawn == nil {
			continue
		}

		e, _ := next.Editions.Get(flat.Zone.Key())
		kept := transferredRecords(next, owner)
		for r, ttl := range recordsOf(owner, flat.Sets) {
			if now, ok := kept[r]; ok && now >= ttl {
				continue
			}
			if earlier := withdrawn[r]; !earlier.closedBy(time.Now()) {
				ttl = max(ttl, earlier.ttl)
			}
			withdrawn[r] = withdrawal{serial: e.Serial, ttl: ttl}
		}
	}
}

// confirmWithdrawals starts the TTL of the withdrawals that all of a zone's secondaries now have, and forgets old ones.
// The caller must hold s.mu.
func (s *Server) confirmWithdrawals(zone dnszone.Name) {
	watches, now := s.watches[zone], time.Now()
	if len(watches) == 0 {
		delete(s.withdrawn, zone)
	} else if s.withdrawn[zone] == nil {
		s.withdrawn[zone] = map[steeredRecord]withdrawal{{}: {serial: watches[0].wantSerial}}
	}

	for r, w := range s.withdrawn[zone] {
		if w.confirmed.IsZero() && !slices.ContainsFunc(watches, w.missingAt) {
			w.confirmed = now
			s.withdrawn[zone][r] = w
		} else if r != (steeredRecord{}) && w.closedBy(now.Add(-withdrawalRetention)) {
			delete(s.withdrawn[zone], r)
		}
	}
}

// missingAt reports whether a secondary may still serve the withdrawn record. That includes a secondary whose serial is
// ahead, because its copy is not Meridian's.
func (w withdrawal) missingAt(secondary *zoneWatch) bool {
	has := secondary.status.Serial
	return has == nil || dnszone.SerialAfter(w.serial, *has) || dnszone.SerialAfter(*has, secondary.wantSerial)
}

// ExtendWindow returns the nodes' TTL window, extended until the listed secondaries have dropped its endpoints too and their
// answers have expired.
func (s *Server) ExtendWindow(state *policy.State, q policy.WindowQuery, window policy.Window) policy.Window {
	if window.ClosesAt.IsZero() {
		return window
	}

	served := map[string]bool{}
	for c := range edition.TransferredNames(state, q) {
		if len(state.Secondaries(c.Edition.Zone)) == 0 {
			continue
		}

		for id, e := range c.Leaving {
			for _, w := range s.withdrawalsFor(state, c, e) {
				if w.confirmed.IsZero() {
					served[id] = true
				} else if w.closesAt().After(window.ClosesAt) {
					window.ClosesAt, window.MaxTTL = w.closesAt(), max(window.MaxTTL, w.ttl)
				}
			}
		}
	}

	if len(served) > 0 {
		window.StillServed, window.ClosesAt = slices.Sorted(maps.Keys(served)), time.Time{}
	}
	if len(served) > 0 || time.Now().Before(window.ClosesAt) {
		window.State = policy.WindowDraining
	}
	return window
}

// withdrawalsFor returns the withdrawals that must close before an endpoint has left one name. A record that is still
// transferred counts as unconfirmed, unless another endpoint has it too: nodes keep serving such an address as well.
func (s *Server) withdrawalsFor(state *policy.State, c edition.TransferredName, e *policy.Endpoint) []withdrawal {
	s.mu.Lock()
	defer s.mu.Unlock()

	withdrawn, transferred := s.withdrawn[c.Edition.Zone], transferredRecords(state, c.Name)
	maps.Copy(transferred, transferredRecords(s.syncedState, c.Name))
	list := []withdrawal{{ttl: uint32(c.Service.TTLRange().Max), confirmed: withdrawn[steeredRecord{}].confirmed}}
	for r := range endpointRecords(state, c.Name, e) {
		shares := func(other *policy.Endpoint) bool {
			_, ok := endpointRecords(state, c.Name, other)[r]
			return ok
		}
		if _, ok := transferred[r]; ok && (!c.Edition.Follows || !slices.ContainsFunc(c.Others, shares)) {
			list = append(list, withdrawal{})
		} else if w, ok := withdrawn[r]; ok {
			list = append(list, w)
		}
	}

	return list
}
