package policy

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Autoscalers reuse addresses, and default names come from addresses, so neither identifies the machine behind a
// registered endpoint. Everything here needs feature.Machines.

// revivalGrace is how long a gone server stays gone after its address answers again, unless it registers. A new machine
// may pass the old one's probes well before its sidecar starts.
const revivalGrace = time.Hour

// A Machine is what is known about the machine behind a registered endpoint.
type Machine struct {
	Name string `json:"name"`         // of its endpoints
	ID   string `json:"id,omitempty"` // the identity that it gave when it registered, if any
}

// A GoneServer is what a drain remembers of a registered server that is gone.
type GoneServer struct {
	Machine Machine `json:"machine"`
	Owner   string  `json:"owner,omitempty"` // of its endpoint
}

// MayBe reports whether an endpoint of s that has a deleted server's address may be that server. Default names come from
// addresses, so the same name says nothing in another fleet. g is nil if the server is not gone.
func (g *GoneServer) MayBe(s *State, pool *Pool, e *Endpoint) bool {
	if g == nil {
		return true
	}

	same, byIdentity := s.CompareMachines(g.Machine, s.MachineOf(pool, e), e.Addrs())
	return same && (byIdentity || OwnerName(e.Owner) == g.Owner)
}

// A Registration holds what the configuration does not say about a registered endpoint.
type Registration struct {
	Machine string `json:"machine,omitempty"` // as in Machine.ID
	// After it was gone, RevivedAt is the state clock at which it stopped being down, and ReturnedAt the one at which its
	// machine registered again.
	RevivedAt  int64 `json:"revivedAt,omitempty"`
	ReturnedAt int64 `json:"returnedAt,omitempty"`
}

// A MachineBinding ties an operator's control on a single registered server to that server's machine.
type MachineBinding struct {
	// Machines holds that machine, and then those that displaced it before it was gone.
	Machines []Machine `json:"machines"`
	Pools    []string  `json:"pools"` // in which the control has covered them
	// Linger is how long the control is listed after the server is gone. It then ends, and returns if the machine does.
	// It is 0 if the control's author has deleted the server, which ends it for good.
	Linger units.Duration `json:"linger"`
	// GoneAt is the state clock from which the server counts as gone. It is 0 while the control covers an endpoint.
	GoneAt int64 `json:"goneAt,omitempty"`
	// Assumed is true if the machine that the control covers now may be another than the operator meant.
	Assumed bool `json:"assumed,omitempty"`
}

// IsGone reports whether the server has left its pools, and counts as gone at a state clock. b may be nil.
func (b *MachineBinding) IsGone(now int64) bool { return b != nil && b.GoneAt != 0 && b.GoneAt <= now }

// IsRegistered reports whether a program added the endpoint for a machine that may go away by itself.
func (e *Endpoint) IsRegistered() bool {
	return e.RemoveAfter != 0 || strings.HasPrefix(OwnerName(e.Owner), FleetOwner(""))
}

// MachineOf returns the machine behind an endpoint.
func (s *State) MachineOf(pool *Pool, e *Endpoint) Machine {
	r, _ := s.Registrations.Get(EndpointID(pool.Name, e.Name))
	return Machine{Name: e.Name, ID: r.Machine}
}

// CompareMachines reports whether a machine with some addresses is taken for an earlier one, and whether their identities
// decided that. Otherwise their names did.
func (s *State) CompareMachines(earlier, m Machine, addresses []netip.Addr) (same, byIdentity bool) {
	switch {
	case earlier.ID == "" || m.ID == "":
	case earlier.ID != m.ID:
		return false, true
	case !s.sharesIdentity(m.ID, addresses):
		return true, true
	}
	return earlier.Name == m.Name, false
}

// sharesIdentity reports whether a running server at other addresses has an identity too. Such an identity, as that of a
// badly made image or of the host of several containers, tells nothing.
func (s *State) sharesIdentity(identity string, addresses []netip.Addr) bool {
	isOwn := func(a netip.Addr) bool { return slices.Contains(addresses, a) }
	for id, r := range s.Registrations.Refs {
		if r.Machine != identity {
			continue
		}

		for pool, e := range s.EndpointsNamed(id) {
			if !slices.ContainsFunc(e.Addrs(), isOwn) && s.HealthOfChecks(pool, e, nil).Status != Down {
				return true
			}
		}
	}
	return false
}

// ServerIsGone reports whether an endpoint's server has been down for its removeAfter at a state clock. Such a server can
// stay in its pool, as when an operator has drained it.
func (s *State) ServerIsGone(pool *Pool, e *Endpoint, now int64) bool {
	if e.RemoveAfter == 0 {
		return false
	}

	r, _ := s.Registrations.Get(EndpointID(pool.Name, e.Name))
	if r.RevivedAt != 0 && now-r.RevivedAt < int64(revivalGrace) {
		return true
	}
	return s.HasBeenDown(pool, e, e.RemoveAfter, now)
}

// HasBeenDown reports whether an endpoint has been down for at least d at a state clock, and its machine has not
// returned meanwhile.
func (s *State) HasBeenDown(pool *Pool, e *Endpoint, d units.Duration, now int64) bool {
	h := s.HealthOfChecks(pool, e, nil)
	if h.Status != Down {
		return false
	}

	r, _ := s.Registrations.Get(EndpointID(pool.Name, e.Name))
	return now-max(h.Since, r.ReturnedAt) >= int64(d)
}

// MachineIsLongGone reports whether a control is bound to a machine that has been gone for the binding's Linger at a
// state clock.
func (s *State) MachineIsLongGone(c *Control, now int64) bool {
	b := c.Binding
	if b == nil {
		return false
	}
	if b.GoneAt != 0 {
		return b.IsGone(now - int64(b.Linger))
	}

	gone := false
	for pool, e := range s.CoveredEndpoints(c.Selection()) {
		gone = e.RemoveAfter != 0 && s.HasBeenDown(pool, e, e.RemoveAfter+b.Linger, now)
		if !gone {
			break
		}
	}
	return gone
}
