package window

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxRecords limits the former records that are kept in case their names become services. Beyond it, a zone counts as
// having lost records at every name, with every address.
const maxRecords = 2000

// serverTypes are the types of the records that can lead to a server.
var serverTypes = []uint16{dnszone.TypeA, dnszone.TypeAAAA, dnszone.TypeCNAME, dnszone.TypeSVCB, dnszone.TypeHTTPS}

// A formerRecord is an ordinary record that has left the answers for a name, or whose TTL has been lowered.
type formerRecord struct {
	zone, name dnszone.Name
	host       string
	ttl        uint32
}

// lostRecords returns what stands for the former records of a zone that there is no room for.
func lostRecords(zone dnszone.Name, ttl uint32) formerRecord {
	return formerRecord{zone: zone, name: zone.WildcardChild(), host: anyHost, ttl: ttl}
}

// recordChanges holds what a swap does to the ordinary records at the names of services, and at names that may become such.
type recordChanges struct {
	gone    []formerRecord
	steered []dnszone.Name // the names that have become those of services
}

// compareRecords returns the changes from old to next. Of the records at names without a service, it lists at most room.
func compareRecords(old, next *snapshot.Snapshot, room int) (c recordChanges) {
	for _, id := range next.State.Services.Touched(old.State.Services) {
		o, _ := next.State.Services.Get(id)
		for _, name := range o.Spec.Owners() {
			zone, owner := answering(old, name)
			if owner != nil && owner.Service > 0 && slices.Contains(serviceAt(old, name).Spec().Owners(), name) {
				continue
			}

			c.steered = append(c.steered, name)
			_, now := answering(next, name)
			for _, set := range setsGone(owner, now) { // which may be those of a wildcard
				c.add(old.State, zone, name, set)
			}
		}
	}

	if next.SameZones(old) {
		return c
	}

	room += len(c.gone)
	for key, z := range old.Zones() {
		if next.Zones()[key] != z {
			c.compareZone(old, next, z, room)
		}
	}
	return c
}

// compareZone adds the records of z, a zone of old, that next does not have. Once there are room in all, it lists only
// those at the names that lead to services.
func (c *recordChanges) compareZone(old, next *snapshot.Snapshot, z *snapshot.Zone, room int) {
	owners := dnszone.New(z.Name).Owners
	if now := next.Zones()[z.Name.Key()]; now != nil {
		owners = now.Owners
	}

	var lost formerRecord
	for _, key := range owners.Touched(z.Owners) {
		was, _ := z.Owners.Get(key)
		if was == nil {
			continue
		}

		is, _ := owners.Get(key)
		name := dnszone.NameOfKey(key)
		for _, set := range setsGone(was, is) {
			if len(c.gone) < room || serviceBehind(next, name) != nil {
				c.add(old.State, z.Name, name, set)
			} else {
				lost = lostRecords(z.Name, max(lost.ttl, set.TTL))
			}
		}
	}

	if lost.host != "" {
		c.gone = append(c.gone, lost)
	}
}

// add adds the hosts of some records. A CNAME also counts for the addresses that it leads to in s.
func (c *recordChanges) add(s *policy.State, zone, name dnszone.Name, set dnszone.RRset) {
	sets := []dnszone.RRset{set}
	if set.Type == dnszone.TypeCNAME {
		addresses, _ := s.Flatten(dnszone.NameFromRData(set.Data[0])) // empty if they are not known
		sets = append(sets, addresses[:]...)
	}

	for _, records := range sets {
		for host := range records.Hosts {
			c.gone = append(c.gone, formerRecord{zone, name, host, set.TTL})
		}
	}
}

// setsGone returns the records of was that can lead to a server, and that is lacks or has with a lower TTL. Either may be
// nil.
func setsGone(was, is *dnszone.Owner) (sets []dnszone.RRset) {
	if was == nil {
		return nil
	}

	for _, set := range was.RRsets {
		if !slices.Contains(serverTypes, set.Type) {
			continue
		}

		if is != nil {
			set = without(set, is.Find(set.Type))
		}
		if len(set.Data) > 0 {
			sets = append(sets, set)
		}
	}
	return sets
}

// without returns the records of set that kept does not have with at least the same TTL. kept may be nil.
func without(set dnszone.RRset, kept *dnszone.RRset) dnszone.RRset {
	if kept == nil || kept.TTL < set.TTL {
		return set
	}

	gone := dnszone.RRset{Type: set.Type, TTL: set.TTL}
	for _, data := range set.Data {
		if !kept.Has(data) {
			gone.Data = append(gone.Data, data)
		}
	}
	return gone
}

// answering returns the zone of a name, and the owner that answers for it there, or nil.
func answering(snap *snapshot.Snapshot, name dnszone.Name) (zone dnszone.Name, owner *dnszone.Owner) {
	static := snap.State.ZoneFor(name)
	if static == nil {
		return "", nil
	}

	owner, _, hidden := dnszone.Lookup(snap.Zones()[static.Name.Key()].Owners, static.Name, name)
	if hidden {
		return static.Name, nil
	}
	return static.Name, owner
}

// serviceAt returns the service that answers for a name, or nil.
func serviceAt(snap *snapshot.Snapshot, name dnszone.Name) *snapshot.Service {
	if _, owner := answering(snap, name); owner != nil && owner.Service > 0 {
		return snap.Services.At(owner.Service - 1)
	}
	return nil
}

// serviceBehind is like serviceAt, but follows CNAME records within the hosted zones.
func serviceBehind(snap *snapshot.Snapshot, name dnszone.Name) *snapshot.Service {
	for range maxAliases {
		_, owner := answering(snap, name)
		if owner == nil || owner.Service > 0 {
			break
		}

		alias := owner.Find(dnszone.TypeCNAME)
		if alias == nil {
			break
		}
		name = dnszone.NameFromRData(alias.Data[0])
	}
	return serviceAt(snap, name)
}

// roomForRecords returns how many more former records the log can take.
func (l *hostLog) roomForRecords(now time.Time) int {
	room := maxRecords
	for o, e := range l.stopped {
		if o.record != "" && !o.secondary && e.isOpen(now) {
			room--
		}
	}
	return room
}

// noteRecords records the changes that led to next, and took effect at left. The caller must hold t.mu.
func (t *tracker) noteRecords(c recordChanges, next *policy.State, left time.Time) {
	for _, r := range c.gone {
		t.hosts.stop(origin{host: r.host, record: r.name}, expiryFrom(left, r.ttl))
	}
	t.awaitRecords(c, next)

	if len(c.steered) == 0 {
		return
	}

	heirs := c.heirs(next)
	for o, e := range t.hosts.stopped {
		for _, heir := range heirs(o) {
			t.hosts.stop(heir, e)
		}
	}
}

// awaitRecords is like noteRecords for the secondaries alone. A dead secondary confirms nothing, so they have their own
// limit of maxRecords.
func (t *tracker) awaitRecords(c recordChanges, next *policy.State) {
	if t.transferred == nil {
		return
	}

	for _, r := range c.gone {
		if t.hosts.records >= maxRecords && serviceBehind(t.settled, r.name) == nil {
			r = lostRecords(r.zone, r.ttl)
		}
		t.awaitSecondaries(r.zone, origin{host: r.host, record: r.name}, withdrawal{ttl: r.ttl})
	}

	if len(c.steered) == 0 {
		return
	}

	heirs := c.heirs(next)
	for zone, list := range t.hosts.waiting {
		for o, w := range list {
			for _, heir := range heirs(o) {
				t.hosts.await(zone, heir, w)
			}
		}
	}
}

// heirs returns a function that applies heirsOf to the names that have become those of services in next.
func (c *recordChanges) heirs(next *policy.State) func(origin) []origin {
	services := next.SteeredBy(c.steered...)
	hostsAt := func(name dnszone.Name) []string { return hostsOfService(next, services[name]) }

	below := map[dnszone.Name][]dnszone.Name{} // by each wildcard that may have answered for them
	for _, name := range c.steered {
		for _, wildcard := range wildcardsFor(name) {
			below[wildcard] = append(below[wildcard], name)
		}
	}

	return func(o origin) []origin { return heirsOf(o, below[o.record], hostsAt) }
}

// wildcardsFor returns the wildcards above a name. It includes the name's own, which stands for lost records at an apex.
func wildcardsFor(name dnszone.Name) (wildcards []dnszone.Name) {
	for ; name.Labels() > 0; name = name.Parent() {
		wildcards = append(wildcards, name.WildcardChild())
	}
	return wildcards
}

// heirsOf returns the origins of the answers that a former wildcard record may have given for some names of services.
// If its address has been lost, they have those of the services.
func heirsOf(wildcard origin, names []dnszone.Name, hostsAt func(dnszone.Name) []string) (heirs []origin) {
	for _, name := range names {
		hosts := []string{wildcard.host}
		if wildcard.host == anyHost {
			hosts = hostsAt(name)
		}

		for _, host := range hosts {
			if heir := (origin{host: host, record: name, secondary: wildcard.secondary}); heir != wildcard {
				heirs = append(heirs, heir)
			}
		}
	}
	return heirs
}

// hostsOfService returns the addresses and hostnames of a service's endpoints.
func hostsOfService(s *policy.State, id string) []string {
	return flatten(s.HostsOf(s.EndpointsOf(policy.Target{Kind: policy.TargetService, Name: id})))
}
