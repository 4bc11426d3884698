package answer

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// Prepared holds a snapshot's name index and NSEC3 chains, built in advance. They are the slow parts of a view with a
// new, large zone.
type Prepared struct {
	Snapshot *snapshot.Snapshot
	names    *names
	signed   map[policy.Name]*security
}

// Prepare builds the name index and NSEC3 chains of s, and waits until they are complete. It may run while other views
// are built and served.
func Prepare(prev *View, s *snapshot.Snapshot) *Prepared {
	p := &Prepared{s, newNames(s), secure(s, prev.signed)}
	for _, zone := range p.signed {
		if zone.hashes != nil {
			<-zone.hashes.done
		}
	}
	return p
}

// View is like NewView, but reuses the prepared parts. s must have been compiled from p.Snapshot. Call it only once.
func (p *Prepared) View(_ *View, s *snapshot.Snapshot) *View {
	v := &View{snapshot: s, services: packings{&s.Services}, signed: secure(s, p.signed), names: p.names.update(s)}
	v.attach()
	return v
}
