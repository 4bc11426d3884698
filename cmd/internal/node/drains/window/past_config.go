package window

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	// maxCached is the longest that common resolvers keep a record, whatever its TTL.
	maxCached = 7 * 24 * time.Hour

	// never is the age of something that has not happened.
	never = time.Duration(math.MaxInt64)

	// maxAliases is the longest CNAME chain that flattening follows.
	maxAliases = 16
)

// A pastConfig collects, from the audit log, what may have been served besides what a state has.
type pastConfig struct {
	state   *policy.State
	ttls    map[string]uint32                // by pool: the longest TTL of a service that has used it
	zones   map[string]map[dnszone.Name]bool // by pool: the zones of those services
	longest uint32                           // of all services

	endpoints []pastEndpoint
	records   recordChanges

	// The ages of the latest changes that may have withdrawn any address.
	templateEdited, editsOmitted time.Duration
}

type pastEndpoint struct {
	pool string
	spec *policy.Endpoint
	age  time.Duration
}

// A pastHost is an address or a hostname that an endpoint may have been answered with.
type pastHost struct {
	origin
	zones map[dnszone.Name]bool
	ttl   uint32
}

// readPast returns what the changes after a log index replaced. If onTime is set, each took effect when it was made, so
// those that are older than their TTLs are left out.
func readPast(s *policy.State, after uint64, onTime bool) *pastConfig {
	p := &pastConfig{
		state: s, ttls: map[string]uint32{}, zones: map[string]map[dnszone.Name]bool{}, templateEdited: never, editsOmitted: never,
	}
	for _, o := range s.Services.Refs {
		p.addService(&o.Spec, s.Feature)
	}

	if rise := s.Cluster.Raised; rise.Index > after {
		p.addRise(rise, onTime)
	}

	s.Audit.Descend(auditlog.Key(math.MaxUint64), func(_ string, r auditlog.Record) bool {
		entry, err := r.Decode()
		if err != nil {
			return true
		}

		age := time.Duration(s.Clock - entry.Clock)
		if entry.Index <= after || (after == 0 && age > maxCached) {
			return false
		}

		if !onTime {
			age = 0
		}
		p.addEntry(&entry, age)
		return true
	})
	return p
}

// outlives reports whether an answer that stopped some time ago may still be cached.
func outlives(ttl uint32, age time.Duration) bool { return time.Duration(ttl)*time.Second >= age }

// addService notes the TTL and the zones with which a service serves its pools at a feature level.
func (p *pastConfig) addService(svc *policy.Service, level int) {
	ttl := uint32(svc.TTLRange(level).Max)
	p.longest = max(p.longest, ttl)

	for pool := range p.state.PoolsOf(svc) {
		p.ttls[pool] = max(p.ttls[pool], ttl)
		if p.zones[pool] == nil {
			p.zones[pool] = map[dnszone.Name]bool{}
		}

		for _, name := range svc.Owners() {
			if z := p.state.ZoneFor(name); z != nil {
				p.zones[pool][z.Name] = true
			}
		}
	}
}

// addRise notes the services to which a rise of the feature level gave a lower TTL, as if it had edited them.
func (p *pastConfig) addRise(rise policy.LevelRise, onTime bool) {
	var age time.Duration
	if onTime {
		age = time.Duration(p.state.Clock - rise.Clock)
	}

	for _, o := range p.state.Services.Refs {
		if o.Spec.TTLRange(rise.From).Max > o.Spec.TTLRange(p.state.Feature).Max {
			p.addFormerService(&o.Spec, rise.From, age)
		}
	}
}

// addFormerService notes a version of a service that was served at a feature level until some time ago.
func (p *pastConfig) addFormerService(svc *policy.Service, level int, age time.Duration) {
	if !outlives(uint32(svc.TTLRange(level).Max), age) {
		return
	}

	p.addService(svc, level)
	for name := range p.state.PoolsOf(svc) {
		pool, _ := p.state.Pools.Get(name)
		p.addPool(name, pool.Spec.Endpoints, age)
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
	if entry.Omitted > 0 {
		p.editsOmitted = min(p.editsOmitted, age)
	}

	level := p.state.Feature
	if rise := p.state.Cluster.Raised; entry.Index < rise.Index {
		level = rise.From
	}

	for _, edit := range entry.Edits {
		p.addEdit(edit, level, age)
	}
}

// addEdit notes the earlier value of an object, if it had one. level is the feature level at the edit.
func (p *pastConfig) addEdit(edit auditlog.Edit, level int, age time.Duration) {
	decode := func(v any) bool { return json.Unmarshal(edit.Before, v) == nil }

	switch kind, id, _ := strings.Cut(edit.Object, "/"); kind {
	case "service":
		var svc policy.Service
		if decode(&svc) {
			p.addFormerService(&svc, level, age)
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
		if edit.Before != nil {
			p.templateEdited = min(p.templateEdited, age)
		}
	case "rrset":
		var set dnszone.RRset
		if name, typ, _ := change.ParseRRsetID(edit.Object); decode(&set) && outlives(set.TTL, age) {
			set.Type = typ
			zone, _ := dnszone.ParseName(edit.Zone) // Apply wrote it
			p.records.add(p.state, zone, name, set)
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

// hosts returns the hosts of former endpoints, and the former addresses of hostnames that are flattened from the hosted
// zones.
func (p *pastConfig) hosts() (list []pastHost) {
	add := func(e pastEndpoint, host string, ttl uint32) {
		list = append(list, pastHost{origin{host: host, endpoint: policy.EndpointID(e.pool, e.spec.Name)}, p.zones[e.pool], ttl})
	}

	for _, e := range p.endpoints {
		if ttl := p.ttls[e.pool]; outlives(ttl, e.age) {
			for _, address := range p.state.ResolvedAddrs(e.spec) {
				add(e, address.String(), ttl)
			}
			if e.spec.Hostname != "" {
				add(e, e.spec.Hostname.String(), ttl)
			}
		}
	}

	users := map[dnszone.Name][]pastEndpoint{}
	for _, e := range p.flattened() {
		for _, name := range ownersBehind(p.state, e.spec.Hostname) {
			users[name] = append(users[name], e)
		}
	}

	for _, r := range p.records.gone {
		for _, e := range users[r.name] {
			add(e, r.host, p.ttls[e.pool])
		}
	}
	return list
}

// flattened returns the current and former endpoints whose hostnames are flattened.
func (p *pastConfig) flattened() []pastEndpoint {
	all := slices.Clone(p.endpoints)
	for name, o := range p.state.FlatteningPools {
		for i := range o.Spec.Endpoints {
			all = append(all, pastEndpoint{pool: name, spec: &o.Spec.Endpoints[i]})
		}
	}

	return slices.DeleteFunc(all, func(e pastEndpoint) bool { return !e.spec.Flattens() || !outlives(p.ttls[e.pool], e.age) })
}

// ownersBehind returns the names whose records decide the addresses of a hostname: those of its CNAME chain in the hosted
// zones, and the wildcards that answer for them.
func ownersBehind(s *policy.State, name dnszone.Name) (owners []dnszone.Name) {
	for range maxAliases {
		z := s.ZoneFor(name)
		if z == nil {
			break
		}

		owner, at, _ := dnszone.Lookup(z.Owners, z.Name, name)
		owners = append(owners, name, at)
		if owner == nil || owner.Find(dnszone.TypeCNAME) == nil {
			break
		}

		name = dnszone.NameFromRData(owner.Find(dnszone.TypeCNAME).Data[0])
	}
	return slices.Compact(owners)
}

// boundedRecords returns the former records at the names that services may answer, and at most maxRecords others. A zone
// that has more counts as having lost records at every name.
func (p *pastConfig) boundedRecords() recordChanges {
	if len(p.records.gone) <= maxRecords {
		return p.records
	}

	steered := map[dnszone.Name]bool{}
	for _, o := range p.state.Services.Refs {
		for _, name := range o.Spec.Owners() {
			steered[name] = true
		}
	}

	c, lost := recordChanges{steered: p.records.steered}, map[dnszone.Name]uint32{}
	for i, r := range p.records.gone {
		if i < maxRecords || steered[r.name] || slices.ContainsFunc(wildcardsFor(r.name), func(w dnszone.Name) bool { return steered[w] }) {
			c.gone = append(c.gone, r)
		} else {
			lost[r.zone] = max(lost[r.zone], r.ttl)
		}
	}

	for zone, ttl := range lost {
		c.gone = append(c.gone, lostRecords(zone, ttl))
	}
	return c
}

// unknownTTL returns the longest TTL of the answers that may be cached with addresses that the audit log does not show,
// or 0 if there are none.
func (p *pastConfig) unknownTTL() (longest uint32) {
	include := func(ttl uint32, age time.Duration) {
		if outlives(ttl, age) {
			longest = max(longest, ttl)
		}
	}

	include(p.longest, p.templateEdited)
	if p.editsOmitted != never {
		include(max(p.longest, longestRecord(p.state)), p.editsOmitted)
	}

	for _, e := range p.flattened() {
		if r, ok := p.state.ResolutionOf(e.spec); ok && r.At != 0 {
			include(p.ttls[e.pool], time.Duration(p.state.Clock-r.At))
		}
	}
	return longest
}

// longestRecord returns the longest TTL of the records in s that can lead to a server.
func longestRecord(s *policy.State) (ttl uint32) {
	for _, z := range s.Zones.All {
		for _, set := range z.SetsOf(serverTypes...) {
			ttl = max(ttl, set.TTL)
		}
	}
	return ttl
}
