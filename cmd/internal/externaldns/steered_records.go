package externaldns

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// claimPrefix, followed by a DNS name, is the label key of an endpoint that ExternalDNS added for that name. A pool has
// each address once, so the hosts of one Ingress share their endpoints.
const claimPrefix = "external-dns/"

// claim is the decoded value of a claimPrefix label: the record's set identifier, TTL and priority, and ownership
// flags.
type claim struct {
	set        string
	ttl        uint32
	priority   string // a whole number, or empty if the record has none
	ownService bool   // the provider created the name's service
	guest      bool   // the name does not own the pool
	digest     string // of the service that the provider wrote, if that has reserves; see noteService
	check      string // the URL from which the endpoint's monitor was made
}

func (c claim) String() string {
	v := url.Values{"set": {c.set}, "ttl": {fmt.Sprint(c.ttl)}, "service": {fmt.Sprint(c.ownService)}}
	if c.priority != "" {
		v.Set("priority", c.priority)
	}
	if c.guest {
		v.Set("guest", "true")
	}
	if c.digest != "" {
		v.Set("digest", c.digest)
	}
	if c.check != "" {
		v.Set("check", c.check)
	}
	return v.Encode()
}

// rank returns the priority as a number. The default is 0, which is served first.
func (c claim) rank() int {
	n, _ := strconv.Atoi(c.priority)
	return n
}

// parseClaim reads a label. ExternalDNS sees a damaged value as a difference, and writes it again.
func parseClaim(label string) claim {
	v, _ := url.ParseQuery(label)
	ttl, _ := strconv.ParseUint(v.Get("ttl"), 10, 32)
	return claim{v.Get("set"), uint32(ttl), v.Get("priority"), v.Get("service") == "true", v.Has("guest"), v.Get("digest"), v.Get("check")}
}

// member is an endpoint that a name has claimed.
type member struct {
	claim
	pool     *policy.Pool
	endpoint *policy.Endpoint
}

// membersOf lists the members of each name, in the order of their pools. An endpoint that another owner has taken over
// is no member.
func membersOf(pools map[string]*policy.Pool) map[string][]member {
	all := map[string][]member{}
	for _, key := range slices.Sorted(maps.Keys(pools)) {
		pool := pools[key]
		for i := range pool.Endpoints {
			for label, value := range pool.Endpoints[i].Labels {
				if name, ok := strings.CutPrefix(label, claimPrefix); ok && !isForeign(pool.Endpoints[i].Owner) {
					all[name] = append(all[name], member{parseClaim(value), pool, &pool.Endpoints[i]})
				}
			}
		}
	}

	return all
}

// answerOf returns the record type and target that an endpoint stands for.
func answerOf(e *policy.Endpoint) (typ, target string) {
	switch {
	case e.Hostname != "":
		return "CNAME", e.Hostname.String()
	case e.Address.Is4():
		return "A", e.Address.String()
	}
	return "AAAA", e.Address.String()
}

// steeredRecords returns one record for each type and set identifier among a name's members.
func steeredRecords(name string, members []member) (list []record) {
	for _, m := range members {
		typ, target := answerOf(m.endpoint)
		i := slices.IndexFunc(list, func(r record) bool { return r.Type == typ && r.Set == m.set })
		if i < 0 {
			r := record{Name: name, Type: typ, Set: m.set, TTL: m.ttl}
			r.addProperty(poolProperty, m.pool.Name)
			if m.endpoint.Weight != nil {
				r.addProperty(weightProperty, strconv.Itoa(*m.endpoint.Weight))
			}
			r.addProperty(regionProperty, m.endpoint.Region)
			r.addProperty(monitorOf(m))
			r.addProperty(priorityProperty, m.priority)
			i, list = len(list), append(list, r)
		}
		list[i].Targets = append(list[i].Targets, target)
	}

	return list
}

// editablePool returns the builder's copy of a record's pool, and marks the name as changed.
func (b *batchBuilder) editablePool(r record) *policy.Pool {
	b.steered[r.Name] = true
	return b.copyOfPool(r.property(poolProperty))
}

// copyOfPool returns the builder's copy of a pool, creating it on first use.
func (b *batchBuilder) copyOfPool(name string) *policy.Pool {
	if b.pools[name] == nil {
		pool := policy.Pool{Name: name, Owner: b.mirror.owner}
		if old := b.mirror.pools[name]; old != nil {
			pool = *old
			pool.Endpoints = slices.Clone(old.Endpoints)
			for i := range pool.Endpoints {
				pool.Endpoints[i].Labels = maps.Clone(pool.Endpoints[i].Labels)
			}
		}
		b.pools[name] = &pool
	}

	return b.pools[name]
}

// isClaimed reports whether any name has a claim label on the endpoint.
func isClaimed(e *policy.Endpoint) bool {
	for label := range e.Labels {
		if strings.HasPrefix(label, claimPrefix) {
			return true
		}
	}
	return false
}

// removeSteered removes a record's claims from its pool, and deletes the endpoints that no name claims any more.
func (b *batchBuilder) removeSteered(r record) {
	pool := b.editablePool(r)
	pool.Endpoints = slices.DeleteFunc(pool.Endpoints, func(endpoint policy.Endpoint) bool {
		label, ok := endpoint.Labels[claimPrefix+r.Name]
		if typ, _ := answerOf(&endpoint); !ok || typ != r.Type || parseClaim(label).set != r.Set {
			return false
		}
		if isForeign(endpoint.Owner) {
			b.warnOfForeign("endpoint "+pool.Name+"/"+endpoint.Name, endpoint.Owner)
			return false
		}

		delete(endpoint.Labels, claimPrefix+r.Name)
		return !isClaimed(&endpoint)
	})
}

// addSteered claims an endpoint in the record's pool for each target, creating it if needed.
func (b *batchBuilder) addSteered(r record) error {
	pool := b.editablePool(r)
	if err := checkPriority(r, pool); err != nil {
		return err
	}

	monitor, err := b.monitorFor(r)
	if err != nil {
		return err
	}

	for _, target := range r.Targets {
		want, err := newEndpoint(r, target, monitor)
		if err != nil {
			return err
		}

		guest, err := b.authorizeEndpoint(r, target, want)
		if err != nil {
			return err
		}

		i := slices.IndexFunc(pool.Endpoints, func(old policy.Endpoint) bool { return old.Name == want.Name })
		switch {
		case i < 0:
			i, pool.Endpoints = len(pool.Endpoints), append(pool.Endpoints, want)
		case isForeign(pool.Endpoints[i].Owner):
			return fmt.Errorf("endpoint %s/%s is managed by %s, so it is left alone; use another pool", pool.Name, want.Name, *pool.Endpoints[i].Owner)
		case !canShareEndpoint(pool.Endpoints[i], want, r):
			return fmt.Errorf("pool %s already has %s as an endpoint, with other settings or another owner, so this record cannot share it; put this record in another pool", pool.Name, target)
		}

		if e := &pool.Endpoints[i]; b.mirror.isApexAlias(r) && !e.Flattens() {
			if guest && isClaimed(e) && !slices.Contains(b.mirror.sharedPools, pool.Name) {
				return fmt.Errorf("pool %s serves %s as a CNAME for another name, but an apex needs its addresses; "+
					"give this record a pool of its own, or run the provider with --shared-pool %[1]s", pool.Name, target)
			}
			e.Resolve = "flatten"
		}

		pool.Endpoints[i].Owner = b.mirror.owner
		pool.Endpoints[i].Labels[claimPrefix+r.Name] = claim{
			set: r.Set, ttl: r.TTL, priority: r.property(priorityProperty), check: r.property(checkProperty),
			ownService: b.mirror.ownsService(r.Name), guest: guest,
		}.String()
	}

	return nil
}

// checkPriority returns an error if a record's priority is invalid, or if its name has another one in the same pool. A
// service fails over between whole pools.
func checkPriority(r record, pool *policy.Pool) error {
	text := cmp.Or(r.property(priorityProperty), "0")
	priority, err := strconv.Atoi(text)
	if err != nil || priority < 0 {
		return fmt.Errorf("the webhook-priority annotation %q is not a whole number of 0 or more", text)
	}

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if label, ok := e.Labels[claimPrefix+r.Name]; ok && !isForeign(e.Owner) && parseClaim(label).rank() != priority {
			return fmt.Errorf("pool %s already serves this name with priority %d, so this record cannot have priority %d there; give it a webhook-pool or set-identifier of its own", pool.Name, parseClaim(label).rank(), priority)
		}
	}
	return nil
}

// canShareEndpoint reports whether an existing endpoint can stand for the one that a record wants.
func canShareEndpoint(old, want policy.Endpoint, r record) bool {
	label, taken := old.Labels[claimPrefix+r.Name]
	want.Labels, want.Owner = old.Labels, old.Owner
	want.Resolve = old.Resolve // a name that shares a hostname with an apex gets its addresses too
	return !isForeign(old.Owner) && isClaimed(&old) && reflect.DeepEqual(old, want) && (!taken || parseClaim(label).set == r.Set)
}

// newEndpoint returns the endpoint for one target of a record. It is named after the target, so it keeps its health and
// drains when its annotations change.
func newEndpoint(r record, target, monitor string) (e policy.Endpoint, err error) {
	e = policy.Endpoint{Name: objectName(target), Region: r.property(regionProperty), Monitor: monitor, Labels: map[string]string{}}
	if text := r.property(weightProperty); text != "" {
		weight, err := strconv.Atoi(text)
		if err != nil {
			return e, fmt.Errorf("the webhook-weight annotation %q is not a whole number", text)
		}
		e.Weight = &weight
	}

	if r.Type == "CNAME" {
		e.Hostname, err = dnszone.ParseName(target)
	} else if e.Address, err = netip.ParseAddr(target); err != nil || e.Address.Is4() != (r.Type == "A") {
		err = fmt.Errorf("target %q is not an address for an %s record", target, r.Type)
	}
	return e, err
}
