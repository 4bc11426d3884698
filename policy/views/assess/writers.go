package assess

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Writers says where the answers send the clients that write to a database pool. That need not be the pool's recorded
// primary: if only the monitor has role: primary, they get every server that passes it, and follow drains and failovers.
type Writers struct {
	// Servers lists those of the pool by name, and those of other pools as POOL/NAME.
	Servers []string

	primary policy.Primary
	used    bool // some service uses the pool for writers
	safe    bool // all of Servers are known and undisputed primaries
}

// Writers returns where the writers of a pool are sent. Other pools count only if the answers have none of its own servers.
func (a *Assessment) Writers(pool string) (w Writers) {
	w.primary = a.snap.Primary(pool)

	var ids []string
	own := policy.EndpointID(pool, "")
	for _, svc := range a.snap.ServicesOf([]string{own}) {
		for _, offer := range svc.Offers() {
			if !a.writesTo(&offer, pool) {
				continue
			}

			w.used = true
			for _, set := range offer.Sets {
				ids = append(ids, svc.Sets[set].Endpoints...)
			}
		}
	}

	slices.Sort(ids)
	ids = slices.Compact(ids)
	if slices.ContainsFunc(ids, func(id string) bool { return strings.HasPrefix(id, own) }) {
		ids = slices.DeleteFunc(ids, func(id string) bool { return !strings.HasPrefix(id, own) })
	}

	for _, id := range ids {
		w.Servers = append(w.Servers, policy.EndpointPath(strings.TrimPrefix(id, own)))
	}
	w.safe = len(ids) > 0 && !slices.ContainsFunc(a.members(ids), a.mayLoseWrites)
	return w
}

// mayLoseWrites reports whether a server is not a primary, or one whose role is assumed or disputed.
func (a *Assessment) mayLoseWrites(m member) bool {
	primary, _ := a.state.Primaries.Get(m.pool.Name)
	return m.Role != monitor.RolePrimary || primary.Assumed || len(primary.Rivals) > 0
}

// writesTo reports whether the clients of an offer use a pool, and only for writing.
func (a *Assessment) writesTo(offer *snapshot.Offer, pool string) bool {
	leaves := append(a.snap.Choices(offer), a.snap.LastResorts(offer)...)
	leaves = slices.DeleteFunc(leaves, func(n *steer.Node) bool { return n.Pool.Name != pool })
	return len(leaves) > 0 && !slices.ContainsFunc(leaves, a.servesReaders)
}

// servesReaders reports whether neither a branch nor its pool's monitor asks for the primary.
func (a *Assessment) servesReaders(n *steer.Node) bool {
	_, onlyPrimary := a.selection(n.Pool)
	return n.Role != monitor.RolePrimary && !onlyPrimary
}

// String says where the writers are sent, as a clause.
func (w Writers) String() string {
	switch {
	case !w.used:
		return "no service asks for its primary"
	case len(w.Servers) == 0:
		return "writers get no address"
	case len(w.Servers) == 1:
		return "writers are sent to " + w.Servers[0]
	}
	return "writers are split between " + strings.Join(w.Servers, " and ")
}

// Left reports whether the pool has writers, and none of them is sent to the named server.
func (w Writers) Left(server string) bool { return w.used && !slices.Contains(w.Servers, server) }

// Moved reports whether a handover has nothing to wait for, because the writers get another primary already.
func (w Writers) Moved(h policy.Handover) bool {
	return h.Phase == policy.HandoverWaiting && h.Problem == "" && w.Left(h.From) && w.safe
}

// Advice is like [policy.Primary.Advice], but also says how to keep the writers from a rival that gets some.
func (w Writers) Advice() string {
	isRival := func(server string) bool { return slices.Contains(w.primary.Rivals, server) }
	if w.primary.Assumed || w.primary.MultiPrimary || len(w.Servers) < 2 || !slices.ContainsFunc(w.Servers, isRival) {
		return w.primary.Advice()
	}

	return fmt.Sprintf("Each may have writes that the others lack. %s. To send all writers to one server, "+
		"set role: observe on the monitor, and role: primary beside the pool in the service", w.primary.Advice())
}

// findAssumedPrimaries returns the pools with a server that passes as a primary only because it is not read-only.
func findAssumedPrimaries(a *Assessment) (list []Finding) {
	for pool, primary := range a.state.Primaries.Refs {
		if primary.Assumed {
			list = append(list, Finding{Target: "pool/" + pool})
		}
	}
	return list
}
