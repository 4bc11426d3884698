package window

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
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
// It sets w.serial.
func (t *tracker) awaitSecondaries(zone dnszone.Name, o origin, w withdrawal) {
	if s := t.transferred; s != nil && len(s.Secondaries(zone)) > 0 {
		w.serial = s.Editions.Ref(zone.Key()).Serial
		t.hosts.await(zone, o, w)
	}
}

// noteTransfers records what next changes for the listed secondaries.
func (t *tracker) noteTransfers(next *policy.State) {
	prev := t.transferred
	if prev == nil {
		prev = policy.NewState()
	}
	t.transferred = next

	for _, zone := range changedZones(prev, next) {
		if len(next.Secondaries(zone)) == 0 {
			delete(t.serials, zone)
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

// changedZones returns the zones whose versions or secondaries may differ between two states, some perhaps twice.
func changedZones(prev, next *policy.State) (zones []dnszone.Name) {
	for _, key := range next.Editions.Touched(prev.Editions) {
		zones = append(zones, dnszone.NameOfKey(key))
	}

	if prev.ZoneTransfers.Sum() != next.ZoneTransfers.Sum() {
		for key := range next.Editions.Refs {
			zones = append(zones, dnszone.NameOfKey(key))
		}
	}
	return zones
}

// noteFlat records the records that secondaries got for a name of svc in prev, and now do not get, or only with a lower
// TTL. svc is nil for a copy of a wildcard.
func (t *tracker) noteFlat(prev *policy.State, name dnszone.Name, svc *policy.Object[policy.Service], sources recordSources) {
	if svc == nil {
		return // the wildcard itself has the same records
	}

	served := map[string]bool{}
	if now := serviceAt(t.settled, name); now != nil {
		now.EachServedEndpoint(func(endpoint string, _ uint32) { served[endpoint] = true })
	}

	was, _ := prev.Flats.Get(name.Key())
	is, _ := t.transferred.Flats.Get(name.Key())
	kept := dnszone.Owner{RRsets: is.Sets}
	for _, set := range was.Sets {
		for _, data := range without(set, kept.Find(set.Type)).Data {
			record := dnszone.RRset{Type: set.Type, Data: [][]byte{data}}
			hosts := orBlank(slices.Collect(record.Hosts))

			for _, endpoint := range orBlank(sources.of(prev, &svc.Spec, data)) {
				w := withdrawal{ttl: set.TTL}
				if endpoint != "" && !served[endpoint] {
					w.index = t.at.Index
				}

				for _, host := range hosts {
					t.awaitSecondaries(was.Zone, origin{host: host, endpoint: endpoint}, w)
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
	for pool, e := range s.CoveredEndpoints(policy.Target{Kind: policy.TargetPool, Name: name}) {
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
