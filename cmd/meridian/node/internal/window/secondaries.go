package window

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/edition"
)

// NoteSerial records that all listed secondaries of a zone have at least a serial.
func (t *tracker) NoteSerial(zone dnszone.Name, serial uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.serials[zone] = serial
	before := t.hosts.changes
	t.confirmSecondaries(zone)

	if t.hosts.changes != before {
		t.onChange()
	}
}

// confirmSecondaries starts the TTLs of the withdrawals that a zone's secondaries have followed. One that is no longer
// listed counts as having stopped now. The caller must hold t.mu, as for the other unexported methods in this file.
func (t *tracker) confirmSecondaries(zone dnszone.Name) {
	if len(t.hosts.waiting[zone]) == 0 {
		return
	}

	serial, known := t.serials[zone]
	unlisted := t.transferred != nil && len(t.transferred.Secondaries(zone)) == 0
	t.hosts.confirm(zone, func(w withdrawal) bool { return unlisted || (known && !dnszone.SerialAfter(w.serial, serial)) }, t.now())
}

// awaitSecondaries records that some answers are not in the current version of a zone, if that has listed secondaries.
func (t *tracker) awaitSecondaries(zone dnszone.Name, o origin, ttl uint32) {
	if s := t.transferred; s != nil && len(s.Secondaries(zone)) > 0 {
		t.hosts.await(zone, o, withdrawal{s.Editions.Ref(zone.Key()).Serial, ttl})
	}
}

// noteTransfers records what next changes for the listed secondaries.
func (t *tracker) noteTransfers(next *policy.State) {
	prev := t.transferred
	if prev == nil {
		prev = policy.NewState()
	}
	t.transferred = next

	zones := next.Editions.Touched(prev.Editions)
	if prev.ZoneTransfers.Sum() != next.ZoneTransfers.Sum() {
		for key := range next.Editions.Refs {
			zones = append(zones, key)
		}
	}

	for _, key := range zones {
		switch zone := dnszone.NameOfKey(key); {
		case len(next.Secondaries(zone)) == 0:
			delete(t.serials, zone)
		case len(prev.Secondaries(zone)) == 0:
			t.awaitSecondaries(zone, origin{host: anyHost, zone: zone}, 0)
		}
	}

	var owners []dnszone.Name
	for _, key := range next.Flats.Touched(prev.Flats) {
		if flat := prev.Flats.Ref(key); flat != nil && len(next.Secondaries(flat.Zone)) > 0 {
			owners = append(owners, dnszone.NameOfKey(key))
		}
	}
	if len(owners) == 0 {
		return
	}

	services, sources := prev.SteeredBy(owners...), recordSources{}
	for _, name := range owners {
		t.noteFlat(prev, name, prev.Services.Ref(services[name]), sources)
	}
}

// noteFlat records the records that secondaries got for a name of svc in prev, and now do not get, or only with a lower
// TTL. svc is nil for a copy of a wildcard.
func (t *tracker) noteFlat(prev *policy.State, name dnszone.Name, svc *policy.Object[policy.Service], sources recordSources) {
	if svc == nil {
		return // the wildcard itself has the same records
	}

	was, _ := prev.Flats.Get(name.Key())
	is, _ := t.transferred.Flats.Get(name.Key())
	kept := dnszone.Owner{RRsets: is.Sets}
	for _, set := range was.Sets {
		for _, data := range without(set, kept.Find(set.Type)).Data {
			record := dnszone.RRset{Type: set.Type, Data: [][]byte{data}}
			hosts := orBlank(slices.Collect(record.Hosts))

			for _, endpoint := range orBlank(sources.of(prev, &svc.Spec, data)) {
				for _, host := range hosts {
					t.awaitSecondaries(was.Zone, origin{host: host, endpoint: endpoint}, set.TTL)
				}
			}
		}
	}
}

// orBlank returns list, or one empty string in place of none.
func orBlank(list []string) []string {
	if len(list) == 0 {
		return []string{""}
	}
	return list
}

// recordSources caches, by pool and then by RDATA, the IDs of the endpoints that have a record.
type recordSources map[string]map[string][]string

// of returns the endpoints of a service that have a record.
func (cache recordSources) of(s *policy.State, svc *policy.Service, data []byte) (endpoints []string) {
	for name := range s.PoolsOf(svc.OutsideService()) {
		if cache[name] == nil {
			cache[name] = endpointsByRecord(s, name)
		}
		endpoints = append(endpoints, cache[name][string(data)]...)
	}
	return endpoints
}

// endpointsByRecord returns the IDs of a pool's endpoints by the RDATA of their records.
func endpointsByRecord(s *policy.State, name string) map[string][]string {
	ids := map[string][]string{}
	for pool, e := range s.CoveredEndpoints(policy.Target{Kind: "pool", Name: name}) {
		id, answers := policy.EndpointID(pool.Name, e.Name), edition.Answers(s, e)
		if answers.CNAME != "" {
			ids[string(answers.CNAME)] = append(ids[string(answers.CNAME)], id)
		}

		for _, set := range answers.Sets {
			for _, data := range set.Data {
				ids[string(data)] = append(ids[string(data)], id)
			}
		}
	}
	return ids
}

// A transferWindow is the secondaries' part of the window of one endpoint.
type transferWindow struct {
	hostWindow
	static []dnszone.Name // the zones whose secondaries keep it, because they do not follow health
}

// transferWindows returns, by endpoint, what the current versions of zones add to the windows in q: the secondaries that
// are still given an endpoint that the nodes have left, and what they may have served before this node watched them.
func (t *tracker) transferWindows(q policy.WindowQuery) map[string]transferWindow {
	found, s := map[string]transferWindow{}, t.transferred
	if s == nil {
		return found
	}

	for c := range edition.TransferredNames(s, q) {
		zone, ttl := c.Edition.Zone, uint32(c.Service.TTLRange().Max)
		if len(s.Secondaries(zone)) == 0 {
			continue
		}

		past := origin{host: anyHost, zone: zone, secondary: true}
		_, unseen := t.hosts.waiting[zone][past]
		given := serviceAt(t.settled, c.Name).OutsideRecords()
		withdrawn := func(data []byte) bool { return !given[string(data)] }

		for id, e := range c.Leaving {
			w := found[id]
			if seen, ok := t.hosts.stopped[past]; ok {
				w.secondaries.include(expiryFrom(seen.until, ttl))
			}

			switch kept := slices.ContainsFunc(c.RecordsOf(s, e), withdrawn); {
			case kept && !c.Edition.Follows:
				w.static = append(w.static, zone)
			case kept || unseen:
				w.include(hostWindow{behind: []dnszone.Name{zone}, awaitedTTL: ttl})
			}
			found[id] = w
		}
	}
	return found
}

// follows reports whether the secondaries of a zone get its failovers and drains.
func (t *tracker) follows(zone dnszone.Name) bool {
	if t.transferred == nil {
		return false
	}

	version, _ := t.transferred.Editions.Get(zone.Key())
	return version.Follows
}

// part converts w to its exported form.
func (w transferWindow) part() policy.SecondaryWindow {
	return policy.SecondaryWindow{
		Behind: zoneNames(w.behind), Static: zoneNames(w.static), ClosesAt: w.secondaries.closesAt(), MaxTTL: w.secondaries.ttl,
	}
}

// withSecondaries returns the nodes' window w of a query, with the part of the listed secondaries.
func (t *tracker) withSecondaries(q policy.WindowQuery, w policy.Window) policy.Window {
	q.Endpoints = slices.Concat(q.Endpoints, t.removedBy(q.By))

	t.mu.Lock()
	defer t.mu.Unlock()

	if t.settled == nil || t.transferred == nil || t.transferred.Editions.Len() == 0 {
		return w
	}

	now := t.now()
	names := t.settled.State.HostsOf(q.Endpoints)
	for _, name := range slices.Concat(q.Endpoints, q.Hosts) {
		names[name] = append(names[name], name)
	}

	var total transferWindow
	serving := map[string]bool{}
	logged, current := t.hosts.windows(t.settled, anyOf(names), now), t.transferWindows(q)
	for name, list := range names {
		one := current[name]
		one.include(logged.of(list...))
		if len(one.behind)+len(one.static) > 0 {
			serving[name] = true
		}

		total.include(one.hostWindow)
		total.static = append(total.static, one.static...)
	}

	part := total.part()
	if !total.secondaries.isOpen(now) && part.ClosesAt.Before(w.PublishedAt) { // they belong to an earlier change
		part.MaxTTL = 0
	}
	return w.WithSecondaries(part, preferEndpoints(slices.Sorted(maps.Keys(serving))), now)
}

// preferEndpoints returns the IDs of endpoints among some names, or else the names, which are hosts.
func preferEndpoints(names []string) []string {
	if slices.ContainsFunc(names, isEndpoint) {
		return slices.DeleteFunc(names, func(name string) bool { return !isEndpoint(name) })
	}
	return names
}

// addSecondaries adds the part of the listed secondaries to the latest departure of each endpoint from each service.
// list is newest first.
func (t *tracker) addSecondaries(list []policy.Departure) {
	var endpoints []string
	for i := range list {
		endpoints = append(endpoints, list[i].Endpoint)
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	if t.settled == nil || t.transferred == nil || t.transferred.Editions.Len() == 0 {
		return
	}

	hosts := t.settled.State.HostsOf(endpoints)
	logged := t.hosts.windows(t.settled, func(string) bool { return true }, t.now())
	current := t.transferWindows(policy.WindowQuery{Endpoints: endpoints})

	seen := map[[2]string]bool{}
	for i := range list {
		d := &list[i]
		if key := [2]string{d.Service, d.Endpoint}; !seen[key] {
			seen[key] = true
			d.Secondaries = t.secondariesOf(d, current[d.Endpoint], logged, hosts[d.Endpoint])
		}

		if d.Secondaries.ClosesAt.After(d.ClosesAt) {
			d.ClosesAt, d.MaxTTL = d.Secondaries.ClosesAt, max(d.MaxTTL, d.Secondaries.MaxTTL)
		}
	}
}

// secondariesOf returns the secondaries' part of a departure. Once the nodes' part has closed, only the endpoint's own
// answers count, because those of other endpoints with its hosts may have stopped much later.
func (t *tracker) secondariesOf(d *policy.Departure, w transferWindow, logged hostWindows, hosts []string) policy.SecondaryWindow {
	if d.ClosesAt.After(t.now()) {
		w.include(logged.of(hosts...))
	} else {
		w.secondaries = expiry{}
	}
	w.include(logged[d.Endpoint])

	static := func(zone dnszone.Name) bool { return !t.follows(zone) }
	w.static = slices.Concat(w.static, slices.DeleteFunc(slices.Clone(w.behind), t.follows))
	w.behind = slices.DeleteFunc(slices.Clone(w.behind), static)
	return w.part()
}

// anyOf returns a function that reports whether a name is among the values of names.
func anyOf(names map[string][]string) func(string) bool {
	set := map[string]bool{}
	for _, list := range names {
		for _, name := range list {
			set[name] = true
		}
	}
	return func(name string) bool { return set[name] }
}
