package snapshot

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// ClassOf returns a client's class for the service at an index.
func (s *Snapshot) ClassOf(service int, client netip.Addr) uint16 {
	class, _ := s.Services.At(int32(service)).classifier.lookup(client, client.BitLen())
	return class
}

// Reused returns the number of services that s reused unchanged from another snapshot.
func (s *Snapshot) Reused(from *Snapshot) int {
	n := 0
	for _, svc := range s.Services.All() {
		if from.serviceByID(svc.ID) == svc {
			n++
		}
	}
	return n
}

// Updated reports whether s was compiled incrementally and shares its classifiers with its predecessor.
func (s *Snapshot) Updated() bool { return s.sharesClassifiers }

// SameZone reports whether two snapshots share a zone.
func (s *Snapshot) SameZone(other *Snapshot, name dnszone.Name) bool {
	return s.zones[name.Key()] == other.zones[name.Key()]
}
