package suggest

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// A move is an endpoint before and after an edit. One of the two may be nil.
type move struct {
	pool    *policy.Pool
	was, is *policy.Endpoint
}

// moves returns the endpoints that the edit adds, changes or removes.
func (ed *editor) moves() (list []move) {
	for _, name := range ed.next.Pools.Touched(ed.State.Pools) {
		was, _ := ed.State.Pools.Get(name)
		is, kept := ed.next.Pools.Get(name)
		pool := &was.Spec
		if kept {
			pool = &is.Spec
		}

		for old, e := range changedEndpoints(&was.Spec, &is.Spec) {
			list = append(list, move{pool, old, e})
		}
	}
	return list
}

// affectedServices returns the IDs of the services that have changed so far, or whose pools or monitors have.
func (ed *editor) affectedServices() []string {
	ids := changedNames(ed.State, ed.next, "service")
	for _, pool := range changedPools(ed.State, ed.next) {
		ids = append(ids, ed.users[pool]...)
	}
	return distinct(ids)
}

// warnOfSharing names the affected services that the outline does not.
func (ed *editor) warnOfSharing(affected []string) {
	switch others := slices.DeleteFunc(slices.Clone(affected), ed.isNamed); {
	case len(others) == 0:
	case len(ed.services) == 0:
		ed.note("This affects %s.", brief(others))
	default:
		ed.warn("this also changes %s, through a shared pool", brief(others))
	}
}

// warnOfControls warns of the drains and other controls that a server escapes, comes under or leaves behind.
func (ed *editor) warnOfControls() {
	var list []string
	for _, e := range impact.EscapesOf(ed.State, ed.next) {
		list = append(list, e.String())
	}

	moves := ed.moves()
	for _, c := range ed.State.Controls.Refs {
		if c.Phase != policy.Refused {
			list = append(list, ed.controlWarnings(c, moves)...)
		}
	}
	ed.out.Warnings = append(ed.out.Warnings, limitAdvice(list, "%d more drains are affected; see meridian get drains")...)
}

// controlWarnings warns of the servers that come under a control, and if it is left without any.
func (ed *editor) controlWarnings(c *policy.Control, moves []move) (list []string) {
	t := c.Selection()
	covers := func(pool *policy.Pool, e *policy.Endpoint) bool {
		if e != nil && t.Kind == policy.TargetService {
			return slices.Contains(ed.users[pool.Name], t.Name)
		}
		return e != nil && t.Covers(ed.next.Region(e.RegionOr(pool)), pool, e)
	}

	control := fmt.Sprintf("%s %s of %s", c.Action, c.ID, c.Target)
	if !c.Active() {
		control = "scheduled " + control
	}

	applyWarns := c.TargetsServer() && ed.State.Feature >= feature.Endpoints // when it gains an endpoint, or loses its last
	shrinks := t.Kind == policy.TargetService && ed.isNamed(t.Name)
	for _, m := range moves {
		was, is := covers(m.pool, m.was), covers(m.pool, m.is)
		shrinks = shrinks || was

		switch {
		case !is || (m.was != nil && addressOf(m.was) == addressOf(m.is)):
		case !was && applyWarns && c.Active() && c.Removes():
		default:
			list = append(list, fmt.Sprintf("the %s covers %s too, until you run %s", control, addressOf(m.is), wording.EndCommand(c)))
		}
	}

	list = distinct(list)
	if shrinks && !applyWarns && len(ed.next.EndpointsOf(t)) == 0 {
		list = append(list, fmt.Sprintf("the %s then covers no server; to end it, run %s", control, wording.EndCommand(c)))
	}
	return list
}

// describeDeparture says how long the addresses that leave the affected services must keep working, and what still uses
// them. It returns the services that do, and that time in seconds.
func (ed *editor) describeDeparture(affected []string) (others []string, keepFor int) {
	gone := map[string]bool{}
	for _, m := range ed.moves() {
		kept := snapshot.EndpointAddresses(cmp.Or(m.is, &policy.Endpoint{}))
		for _, host := range snapshot.EndpointAddresses(cmp.Or(m.was, &policy.Endpoint{})) {
			if !slices.Contains(kept, host) {
				gone[host] = true
			}
		}
	}
	if len(gone) == 0 || ed.outline.Address == "" {
		return []string{}, 0
	}

	hosts := strings.Join(sortedKeys(gone), " and ")
	others, rest := ed.remainingUses(gone)
	if uses := slices.Concat(others, rest); len(uses) > 0 {
		ed.warn("the server %s is still used by %s, so do not switch it off yet", hosts, brief(uses))
	}

	window := ed.departureWindow(sortedKeys(gone))
	ttl := ed.cacheTime(affected, window)
	if len(affected) == 0 && ttl == 0 {
		ed.note("No service uses %s.", hosts)
		return others, 0
	}

	switch expired := window.State == policy.WindowDrained && !slices.ContainsFunc(affected, ed.isTransferred); {
	case expired && !slices.ContainsFunc(ed.moves(), ed.mayGetClients) && slices.ContainsFunc(ed.moves(), ed.mayWork):
		ed.note("The server %s is drained, and the cached answers with it have expired. Open connections may last longer.", hosts)
		return others, 0
	case slices.ContainsFunc(ed.moves(), ed.mayWork), len(window.StillServed) > 0: // a last resort may work despite its probes
		ed.note("Keep %s working for at least %d s after the change, until cached answers expire. Open connections may last longer.",
			hosts, ttl/time.Second)
	case expired:
		ed.note("The server %s is down, and the cached answers with it have expired.", hosts)
		return others, 0
	default:
		ed.note("The server %s is down, but cached answers may have it for up to %d s after the change.", hosts, ttl/time.Second)
	}

	if slices.ContainsFunc(affected, ed.isTransferred) {
		ed.warn("secondaries serve %s until their next transfer, and then for their own TTL; see meridian zone transfer status", hosts)
	}
	return others, int(ttl / time.Second)
}

// mayWork reports whether a move is of an existing endpoint that is not known to be down.
func (ed *editor) mayWork(m move) bool {
	if m.was == nil {
		return false
	}

	verdict, _ := ed.State.DecisiveVerdict(m.pool, m.was, nil)
	return verdict.Status != policy.Down
}

// mayGetClients reports whether a move is of an existing endpoint that no drain keeps out for certain.
func (ed *editor) mayGetClients(m move) bool {
	if m.was == nil {
		return false
	}

	effect := ed.State.ActiveControls("").EffectOn(m.pool, m.was)
	return effect.Drained == "" || effect.GivesWay
}

// isTransferred reports whether secondaries have a copy of a service's answers.
func (ed *editor) isTransferred(id string) bool {
	return slices.ContainsFunc(ed.service(id).Owners(), func(name dnszone.Name) bool {
		z := ed.State.ZoneFor(name)
		return z != nil && len(ed.State.TransfersOf(z.Name)) > 0
	})
}

// remainingUses returns the services that have one of the hosts after the edit, and the probes and records that do.
func (ed *editor) remainingUses(hosts map[string]bool) (services, rest []string) {
	for name, o := range ed.next.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if slices.ContainsFunc(snapshot.EndpointAddresses(e), func(host string) bool { return hosts[host] }) {
				services = append(services, ed.users[name]...)
			} else if e.Probe != nil && hosts[e.Probe.Address.String()] {
				rest = append(rest, "the probes of "+name+"/"+e.Name)
			}
		}
	}

	for name, o := range ed.next.Monitors.Refs {
		if t := o.Spec.Target; t != nil && hosts[t.Address.String()] {
			rest = append(rest, "the target of monitor "+name)
		}
	}

	for _, z := range ed.State.Zones.All {
		for name, set := range z.SetsOf(dnszone.TypeA, dnszone.TypeAAAA) {
			for _, data := range set.Data {
				if a, _ := netip.AddrFromSlice(data); hosts[a.String()] && !ed.State.Hides(z, name, set.Type) {
					rest = append(rest, "the record "+name.String())
				}
			}
		}
	}
	return distinct(services), distinct(rest)
}

// departureWindow returns the TTL window of the endpoints that the edit changes or removes, and of some hosts.
func (ed *editor) departureWindow(hosts []string) policy.Window {
	if ed.Window == nil {
		return policy.Window{}
	}

	q := policy.WindowQuery{Index: ed.State.Index, Hosts: hosts}
	for _, m := range ed.moves() {
		if m.was != nil {
			q.Endpoints = append(q.Endpoints, policy.EndpointID(m.pool.Name, m.was.Name))
		}
	}
	return ed.Window(q)
}

// cacheTime returns how long resolvers may keep the answers that some services have given, and any others in a window.
// People lower a TTL just before they move a server, so an earlier TTL counts in full until it has run out.
func (ed *editor) cacheTime(services []string, window policy.Window) time.Duration {
	longest := window.MaxTTL
	for _, id := range services {
		longest = max(longest, uint32(ed.service(id).TTLRange(ed.State.Feature).Max))
	}
	return time.Duration(longest) * time.Second
}
