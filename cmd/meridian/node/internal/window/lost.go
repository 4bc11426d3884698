package window

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// maxCached is the longest that common resolvers keep a record, whatever its TTL.
const maxCached = 7 * 24 * time.Hour

// assumeAllServed assumes that the previous process served every endpoint of every service in s until now, with the
// service's largest TTL. It skips the endpoints that the snapshot now, which may be nil, still serves.
func (t *tracker) assumeAllServed(s *policy.State, now *snapshot.Snapshot) {
	at := t.now()
	served := map[[2]string]bool{}
	if now != nil {
		for _, svc := range now.Services.All() {
			svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[[2]string{svc.ID, endpoint}] = true })
		}
	}

	for id, o := range s.Services.All {
		cached := expiryFrom(at, uint32(o.Spec.TTLRange().Max))
		for _, e := range s.EndpointsOf(policy.Target{Kind: "service", Name: id}) {
			if !served[[2]string{id, e}] {
				t.list = append(t.list, Departure{
					service: id, endpoint: e, cause: policy.DepartureRestart, index: s.Index, leftAt: at, expiry: cached, window: cached,
				})
			}
		}
	}

	t.changes++
	t.assumeHosts(s)
	t.prune(at)
}

// assumeHosts assumes that the endpoints in the list of departures left with the addresses that they have in s.
func (t *tracker) assumeHosts(s *policy.State) {
	var endpoints []string
	for i := range t.list {
		endpoints = append(endpoints, t.list[i].endpoint)
	}

	hosts := s.HostsOf(endpoints)
	for i := range t.list {
		e := &t.list[i]
		for _, host := range hosts[e.endpoint] {
			t.hosts.stop(origin{host: host, endpoint: e.endpoint}, e.expiry)
		}
	}
}

// A pastConfig collects, from the audit log, what the previous process may have served besides what a state has.
type pastConfig struct {
	state   *policy.State
	ttls    map[string]uint32 // by pool: the longest TTL of a service that has used it
	longest uint32            // of all services

	endpoints []pastEndpoint
	records   recordChanges
	unknown   bool // a change may have withdrawn any address
}

type pastEndpoint struct {
	pool string
	spec *policy.Endpoint
	age  time.Duration
}

// assumeEditedServed assumes that the previous process served until now whatever the changes after a log index replaced.
// With the index 0, it leaves out the changes that are older than their TTLs.
func (t *tracker) assumeEditedServed(s *policy.State, after uint64) {
	past := pastConfig{state: s, ttls: map[string]uint32{}}
	for _, o := range s.Services.Refs {
		past.addService(&o.Spec)
	}

	s.Audit.Descend(auditlog.Key(math.MaxUint64), func(_ string, r auditlog.Record) bool {
		entry, err := r.Decode()
		if err != nil {
			return true
		}

		var age time.Duration
		if after == 0 {
			age = time.Duration(s.Clock - entry.Clock)
		}
		if entry.Index <= after || age > maxCached {
			return false
		}

		past.addEntry(&entry, age)
		return true
	})

	now := t.now()
	for _, e := range past.endpoints {
		if ttl := past.ttls[e.pool]; outlives(ttl, e.age) {
			for _, host := range snapshot.EndpointAddresses(e.spec) {
				t.hosts.stop(origin{host: host, endpoint: policy.EndpointID(e.pool, e.spec.Name)}, expiryFrom(now, ttl))
			}
		}
	}

	t.noteRecords(past.boundedRecords(), s, now)

	if past.unknown {
		t.hosts.lose(expiryFrom(now, past.longest))
	}
}

// outlives reports whether an answer that stopped some time ago may still be cached.
func outlives(ttl uint32, age time.Duration) bool { return time.Duration(ttl)*time.Second >= age }

// addService notes the TTL with which a service serves its pools.
func (p *pastConfig) addService(svc *policy.Service) {
	ttl := uint32(svc.TTLRange().Max)
	p.longest = max(p.longest, ttl)
	for pool := range p.state.PoolsOf(svc) {
		p.ttls[pool] = max(p.ttls[pool], ttl)
	}
}

// addPool notes the endpoints that a pool had.
func (p *pastConfig) addPool(name string, endpoints []policy.Endpoint, age time.Duration) {
	for i := range endpoints {
		p.endpoints = append(p.endpoints, pastEndpoint{name, &endpoints[i], age})
	}
}

// addEntry notes what an entry of the audit log replaced.
func (p *pastConfig) addEntry(entry *auditlog.Entry, age time.Duration) {
	p.unknown = p.unknown || (entry.Omitted > 0 && outlives(p.longest, age))

	for _, edit := range entry.Edits {
		p.addEdit(edit, age)
	}
}

// addEdit notes the earlier value of an object, if it had one.
func (p *pastConfig) addEdit(edit auditlog.Edit, age time.Duration) {
	decode := func(v any) bool { return json.Unmarshal(edit.Before, v) == nil }

	switch kind, id, _ := strings.Cut(edit.Object, "/"); kind {
	case "service":
		var svc policy.Service
		if decode(&svc) && outlives(uint32(svc.TTLRange().Max), age) {
			p.addService(&svc)
			for name := range p.state.PoolsOf(&svc) {
				pool, _ := p.state.Pools.Get(name)
				p.addPool(name, pool.Spec.Endpoints, age)
			}
		}
		p.addNames(id, &svc, age)
	case "pool":
		var pool policy.Pool
		if decode(&pool) {
			p.addPool(pool.Name, pool.Endpoints, age)
		}
	case "endpoint":
		var e policy.Endpoint
		if pool, _, _ := edit.Endpoint(); decode(&e) {
			p.addPool(pool, []policy.Endpoint{e}, age)
		}
	case "template":
		p.unknown = p.unknown || (edit.Before != nil && outlives(p.longest, age))
	case "rrset":
		var set dnszone.RRset
		if name, typ, _ := change.ParseRRsetID(edit.Object); decode(&set) && outlives(set.TTL, age) {
			set.Type = typ
			p.records.add(p.state, "", name, set) // secondaries are accounted for as a whole
		}
	}
}

// addNames notes the names that an edit gave to a service, and the records that its zone still has for them: those of a
// wildcard, or of a secondary zone. was is the earlier version of the service, or the zero value.
func (p *pastConfig) addNames(id string, was *policy.Service, age time.Duration) {
	o, _ := p.state.Services.Get(id)
	for _, name := range o.Spec.Owners() {
		z := p.state.ZoneFor(name)
		if z == nil || slices.Contains(was.Owners(), name) {
			continue
		}

		p.records.steered = append(p.records.steered, name)
		owner, _, _ := dnszone.Lookup(z.Owners, z.Name, name)
		for _, set := range setsGone(owner, nil) {
			if outlives(set.TTL, age) {
				p.records.add(p.state, z.Name, name, set)
			}
		}
	}
}

// boundedRecords returns the former records at the names of services, and at most maxRecords others.
func (p *pastConfig) boundedRecords() recordChanges {
	var names []dnszone.Name
	for _, r := range p.records.gone {
		names = append(names, r.name)
	}

	c, steered := recordChanges{steered: p.records.steered}, p.state.SteeredBy(names...)
	for i, r := range p.records.gone {
		if i < maxRecords || steered[r.name] != "" {
			c.gone = append(c.gone, r)
		}
	}
	return c
}
