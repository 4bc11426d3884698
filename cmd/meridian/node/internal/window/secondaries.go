package window

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/edition"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// A transferWindow is the secondaries' part of the window of one endpoint.
type transferWindow struct {
	hostWindow
	static []dnszone.Name // the zones whose secondaries keep it, because they do not follow health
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
		zone, ttl := c.Edition.Zone, uint32(c.Service.TTLRange().Max)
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
				w.static = append(w.static, zone)
			case kept || len(unseen.behind) > 0:
				w.behind = append(w.behind, zone)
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
	}
	return w
}

// follows reports whether the secondaries of a zone get its failovers and drains. s may be nil.
func follows(s *policy.State, zone dnszone.Name) bool {
	if s == nil {
		return false
	}

	version, _ := s.Editions.Get(zone.Key())
	return version.Follows
}

// withSecondaries returns the nodes' window w of a query, with the part of the listed secondaries.
func (t *tracker) withSecondaries(q policy.WindowQuery, w policy.Window) policy.Window {
	snap, s := t.current()
	if snap == nil || s == nil || s.Editions.Len() == 0 {
		return w
	}

	q.Endpoints = slices.Concat(q.Endpoints, t.removedBy(q.By))
	hosts, now := snap.State.HostsOf(q.Endpoints), t.now()
	current := t.transferWindows(snap, s, q)
	entries := t.entriesWith(slices.Concat(flatten(hosts), q.Hosts), q.Endpoints)
	byHost, byEndpoint := windowsByHost(snap, entries), windowsByEndpoint(entries)

	var total transferWindow
	serving := map[string]bool{}
	add := func(name string, one transferWindow) {
		total.include(one.hostWindow)
		total.static = append(total.static, one.static...)
		if len(one.behind)+len(one.static) > 0 {
			serving[name] = true
		}
	}

	for id := range setOf(q.Endpoints) {
		one := current[id]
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

	part := total.part()
	if !total.secondaries.isOpen(now) && part.ClosesAt.Before(w.PublishedAt) { // they belong to an earlier change
		part.MaxTTL = 0
	}
	return w.WithSecondaries(part, named, now)
}

// addSecondaries adds the part of the listed secondaries to the latest departure of each endpoint from each service.
// list is newest first.
func (t *tracker) addSecondaries(list []policy.Departure) {
	snap, s := t.current()
	if snap == nil || s == nil || s.Editions.Len() == 0 {
		return
	}

	seen := map[[2]string]bool{}
	var endpoints []string
	for i := range list {
		endpoints = append(endpoints, list[i].Endpoint)
	}

	hosts, now := snap.State.HostsOf(endpoints), t.now()
	current := t.transferWindows(snap, s, policy.WindowQuery{Endpoints: endpoints})
	entries := t.entriesWith(flatten(hosts), endpoints)
	byHost, byEndpoint := windowsByHost(snap, entries), windowsByEndpoint(entries)

	for i := range list {
		d := &list[i]
		if key := [2]string{d.Service, d.Endpoint}; !seen[key] {
			seen[key] = true
			w := current[d.Endpoint]
			if d.ClosesAt.After(now) {
				w.include(byHost.of(hosts[d.Endpoint]...))
			} else { // the answers of other endpoints with its hosts may have stopped much later
				w.secondaries = expiry{}
			}

			w.include(byEndpoint[d.Endpoint])
			d.Secondaries = w.separateStatic(s).part()
		}

		if d.Secondaries.ClosesAt.After(d.ClosesAt) {
			d.ClosesAt, d.MaxTTL = d.Secondaries.ClosesAt, max(d.MaxTTL, d.Secondaries.MaxTTL)
		}
	}
}

// separateStatic returns w with the zones that do not follow health in s as static, and not as behind.
func (w transferWindow) separateStatic(s *policy.State) transferWindow {
	behind := w.behind
	w.behind, w.static = nil, slices.Clip(w.static)
	for _, zone := range behind {
		if follows(s, zone) {
			w.behind = append(w.behind, zone)
		} else {
			w.static = append(w.static, zone)
		}
	}
	return w
}

// zoneNames returns some zones as sorted text, each once.
func zoneNames(zones []dnszone.Name) (names []string) {
	for _, zone := range slices.Compact(slices.Sorted(slices.Values(zones))) {
		names = append(names, zone.String())
	}

	slices.Sort(names)
	return names
}
