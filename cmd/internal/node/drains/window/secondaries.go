package window

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A transferWindow is the secondaries' part of the window of one endpoint.
type transferWindow struct {
	hostWindow
	static []dnszone.Name // the zones whose secondaries keep it, because they do not follow health; see legacy_secondaries.go
}

// part converts w to its exported form.
func (w transferWindow) part() policy.SecondaryWindow {
	return policy.SecondaryWindow{
		Behind: zoneNames(w.behind), Static: zoneNames(w.static), ClosesAt: w.secondaries.closesAt(), MaxTTL: w.secondaries.ttl,
	}
}

// transferWindows returns, by endpoint, what the versions of zones in s add to the windows in q: the secondaries that
// are still given an endpoint that snap has left, and what they may have served while this node did not watch them.
func (t *tracker) transferWindows(snap *snapshot.Snapshot, s *policy.State, q policy.WindowQuery) map[string]transferWindow {
	found := map[string]transferWindow{}
	for c := range edition.TransferredNames(s, q) {
		zone, ttl := c.Edition.Zone, uint32(c.Service.TTLRange(s.Feature).Max)
		if len(s.Secondaries(zone)) == 0 {
			continue
		}

		unseen := t.unseenWindow(zone, ttl)
		given := serviceAt(snap, c.Name).OutsideRecords()
		withdrawn := func(data []byte) bool { return !given[string(data)] }

		for id, e := range c.Leaving {
			w := found[id]
			w.secondaries.include(unseen.secondaries)

			switch kept := slices.ContainsFunc(c.RecordsOf(s, e), withdrawn); {
			case kept && !c.Edition.Follows:
				w.static = union(w.static, []dnszone.Name{zone})
			case kept || len(unseen.behind) > 0:
				w.behind = union(w.behind, []dnszone.Name{zone})
			}
			found[id] = w
		}
	}
	return found
}

// unseenWindow returns the window of what a zone's secondaries may have answered for a service while this node did not
// watch them. ttl is the service's.
func (t *tracker) unseenWindow(zone dnszone.Name, ttl uint32) (w hostWindow) {
	t.mu.Lock()
	defer t.mu.Unlock()

	unseen := origin{host: anyHost, zone: zone, secondary: true}
	if _, ok := t.hosts.waiting[zone][unseen]; ok {
		w.behind = []dnszone.Name{zone}
	}
	if e, ok := t.hosts.stopped[unseen]; ok {
		w.secondaries = expiryFrom(e.until, ttl)
		w.secondaries.include(e)
	}
	return w
}

// withSecondaries returns the nodes' window w of a query, with the part of the listed secondaries.
func (t *tracker) withSecondaries(q policy.WindowQuery, w policy.Window) policy.Window {
	snap, s := t.current()
	if snap == nil || s == nil || s.Editions.Len() == 0 {
		return w
	}

	q = t.withRemoved(q)
	hosts, now := snap.State.HostsOf(q.Endpoints), t.now()
	published := cmp.Or(w.PublishedAt, now)
	current := t.transferWindows(snap, s, q)

	// Answers that had expired before the change would only raise the window's TTL.
	expired := func(e expiry) bool { return !e.isOpen(now) && !e.isOpen(published) }

	entries := t.entriesWith(slices.Concat(flatten(hosts), q.Hosts), q.Endpoints)
	entries = slices.DeleteFunc(entries, func(e logEntry) bool { return len(e.behind) == 0 && expired(e.secondaries) })
	byHost, byEndpoint := windowsByHost(snap, entries), windowsByEndpoint(entries)

	var total transferWindow
	serving := map[string]bool{}
	add := func(name string, one transferWindow) {
		total.include(one.hostWindow)
		total.static = union(total.static, one.static)
		if len(one.behind)+len(one.static) > 0 {
			serving[name] = true
		}
	}

	for id := range setOf(q.Endpoints) {
		one := current[id]
		if expired(one.secondaries) {
			one.secondaries = expiry{}
		}

		one.include(byHost.of(hosts[id]...))
		one.include(byEndpoint[id])
		add(id, one)
	}

	named := slices.Sorted(maps.Keys(serving))
	for _, host := range q.Hosts {
		add(host, transferWindow{hostWindow: byHost.of(host)})
	}
	if len(named) == 0 { // hosts are named only in place of endpoints
		named = slices.Sorted(maps.Keys(serving))
	}
	return w.WithSecondaries(total.part(), named, now)
}

// zoneNames returns some zones as sorted text, each once.
func zoneNames(zones []dnszone.Name) (names []string) {
	for _, zone := range slices.Compact(slices.Sorted(slices.Values(zones))) {
		names = append(names, zone.String())
	}

	slices.Sort(names)
	return names
}
