package answer

import (
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// PreparedView holds a snapshot's name index and NSEC3 chains, built in advance. They are the slow parts of a view with a
// new, large zone.
type PreparedView struct {
	Snapshot *snapshot.Snapshot
	names    *nameIndex
	signed   map[dnszone.Name]*zoneSecurity
}

// Prepare builds the name index and NSEC3 chains of s, and waits until they are complete. It may run while other views
// are built and served.
func Prepare(prev *View, s *snapshot.Snapshot) *PreparedView {
	p := &PreparedView{s, newNameIndex(s), buildSecurity(s, prev.signed)}
	for _, zone := range p.signed {
		if zone.nsec3 != nil {
			<-zone.nsec3.done
		}
	}
	return p
}

// View is like NewView, but reuses the prepared parts. s must have been compiled from p.Snapshot. Call it only once.
func (p *PreparedView) View(_ *View, s *snapshot.Snapshot) *View {
	v := &View{snapshot: s, services: packedServices{&s.Services}, signed: buildSecurity(s, p.signed), names: p.names.update(s)}
	v.attachSecurity()
	return v
}
