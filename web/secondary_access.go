package web

import (
	"net/netip"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// source is a primary and the TSIG key that signs requests to it, if any.
type source struct {
	primary netip.AddrPort
	key     policy.Name
}

// mayFetch keeps editors from reaching into private networks, and from getting requests signed with a key that is
// meant for other servers. What some secondary zone uses already stays allowed.
func (s *server) mayFetch(c *gin.Context, b change.Body) error {
	if policy.Permits(callerOf(c).role, policy.RoleAdmin) {
		return nil
	}
	zones := change.SecondariesIn(b)
	if len(zones) == 0 {
		return nil
	}
	state := s.cfg.Node.State()
	known, users := sourcesOf(state), change.TSIGUsers(state)
	for _, z := range zones {
		key := state.TSIGKeys.Ref(z.Key.Key())
		taken := key != nil && len(key.Grants)+len(users[z.Key]) > 0
		for _, primary := range z.Addresses() {
			switch {
			case !primary.IsValid(), known[source{primary, z.Key}]: // validation reports the former
			case taken:
				return policy.Errorf(forbidden, "TSIG key %s is in use with other servers, so only an admin can use it with primary %s of zone %s", z.Key, primary, z.Name)
			case !known[source{primary: primary}] && s.cfg.CheckAddress != nil && s.cfg.CheckAddress(primary) != nil:
				return policy.Errorf(forbidden, "primary %s of zone %s is neither public nor in probing.allow, so only an admin can add it", primary, z.Name)
			}
		}
	}
	return nil
}

// sourcesOf has each primary in use, with and without its key.
func sourcesOf(state *policy.State) map[source]bool {
	known := map[source]bool{}
	for _, o := range state.SecondaryZones.Refs {
		for _, primary := range o.Spec.Addresses() {
			known[source{primary: primary}], known[source{primary, o.Spec.Key}] = true, true
		}
	}
	return known
}
