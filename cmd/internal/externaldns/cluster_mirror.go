package externaldns

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// mirror is a copy of the cluster's zones, monitors, pools and services.
type mirror struct {
	cluster     Cluster
	zoneFilter  []string      // zones to manage; empty for all
	sharedPools []string      // pools that any name may add to
	scopes      policy.Scopes // scopes of the provider's token
	level       int           // the cluster's feature level, or a lower one; 0 if unknown
	owner       *string       // for what the provider creates; nil until the cluster has feature.Owners

	createsMonitors bool // records may have webhook-check

	revision       uint64
	laterRevisions []uint64                 // revisions at which records were read while their zone was changing
	zones          map[string]*mirroredZone // nil for a zone that is not managed
	configRevision uint64
	pools          map[string]*policy.Pool
	monitors       map[string]*monitor.Monitor
	services       map[string]*policy.Service // by each of their names
	members        map[string][]member
	config         *policy.Config
	poolUsers      map[string][]*policy.Service // by pool; filled by usersOf
}

// mirroredZone holds a zone's RRsets of the managed types, as of a revision.
type mirroredZone struct {
	name     string
	revision uint64
	rrsets   map[rrsetKey]api.RRset
}

// refresh brings the mirror up to date. It takes one request if nothing has changed.
func (m *mirror) refresh(ctx context.Context) error {
	var list api.ZoneList
	revision, err := m.cluster.Get(ctx, "/zones", &list)
	if err != nil || (m.zones != nil && revision == m.revision) {
		return err
	}

	changed, known := m.changedSince(ctx, revision)
	zones := make(map[string]*mirroredZone, len(list.Items))
	for _, item := range list.Items {
		name := normalizeName(item.Name)
		zones[name] = nil
		if item.Secondary || (len(m.zoneFilter) > 0 && !slices.Contains(m.zoneFilter, name)) {
			continue
		}

		z := m.zones[name]
		switch {
		case z != nil && z.revision == item.Revision:
		case z != nil && known:
			err = m.reloadRRsets(ctx, z, changed[name])
		default:
			z = &mirroredZone{name: name, rrsets: map[rrsetKey]api.RRset{}}
			err = m.loadRRsets(ctx, z, url.Values{})
		}

		if err != nil {
			return err
		}
		z.revision, zones[name] = item.Revision, z
	}

	if err := m.refreshConfig(ctx); err != nil {
		return err
	}

	m.zones, m.revision = zones, revision
	m.laterRevisions = slices.DeleteFunc(m.laterRevisions, func(at uint64) bool { return at <= revision })
	return nil
}

// changedSince returns, by zone, the RRsets that changed between the mirror's revision and the given one. known is
// false if the history does not reach back that far or does not list them all.
func (m *mirror) changedSince(ctx context.Context, revision uint64) (changed map[string][]rrsetKey, known bool) {
	if m.zones == nil || revision < m.revision {
		return nil, false
	}

	changed = map[string][]rrsetKey{}
	for _, from := range append([]uint64{m.revision}, m.laterRevisions...) {
		var diff api.RevisionDiff
		if _, err := m.cluster.Get(ctx, fmt.Sprintf("/revisions/%d?from=%d", revision, from), &diff); err != nil || diff.More > 0 {
			return nil, false
		}

		for _, c := range diff.Changes {
			zone, ok := strings.CutPrefix(c.Object, "zone/")
			if name, typ, found := strings.CutLast(c.Field, " "); ok && found && name != "" {
				changed[zone] = append(changed[zone], rrsetKey{name, typ})
			}
		}
	}

	return changed, true
}

// reloadRRsets replaces the given RRsets of z with the cluster's current ones.
func (m *mirror) reloadRRsets(ctx context.Context, z *mirroredZone, keys []rrsetKey) error {
	for _, key := range keys {
		delete(z.rrsets, key)
		if err := m.loadRRsets(ctx, z, url.Values{"name": {key.name + "."}, "type": {key.typ}}); err != nil {
			return err
		}
	}
	return nil
}

// loadRRsets fetches the RRsets that match filter and adds them to z.
func (m *mirror) loadRRsets(ctx context.Context, z *mirroredZone, filter url.Values) error {
	filter.Set("limit", "1000")
	for {
		var page api.RRsetPage
		at, err := m.cluster.Get(ctx, "/zones/"+url.PathEscape(z.name)+"/rrsets?"+filter.Encode(), &page)
		if err != nil {
			return err
		}

		m.laterRevisions = slices.Compact(append(m.laterRevisions, at))
		for _, rrset := range page.Items {
			if slices.Contains(managedTypes, rrset.Type) {
				z.rrsets[rrsetKey{normalizeName(rrset.Name), rrset.Type}] = rrset
			}
		}

		if page.Next == "" {
			return nil
		}
		filter.Set("after", page.Next)
	}
}

// refreshConfig reads the pools and services if the configuration has a new revision.
func (m *mirror) refreshConfig(ctx context.Context) error {
	revision, err := m.cluster.Get(ctx, "/providers", nil) // a short list that carries the revision
	if err != nil || (m.pools != nil && revision == m.configRevision) {
		return err
	}

	var config policy.Config
	if revision, err = m.cluster.Get(ctx, "/config", &config); err != nil {
		return err
	}

	m.configRevision = revision
	m.pools = map[string]*policy.Pool{}
	m.services = map[string]*policy.Service{}

	for i := range config.Pools {
		m.pools[config.Pools[i].Name] = &config.Pools[i]
	}

	m.monitors = map[string]*monitor.Monitor{}
	for i := range config.Monitors {
		m.monitors[config.Monitors[i].Name] = &config.Monitors[i]
	}

	for i := range config.Services {
		for _, name := range config.Services[i].Owners() {
			m.services[name.String()] = &config.Services[i]
		}
	}

	m.members = membersOf(m.pools)
	m.config = &config
	m.poolUsers = nil
	return nil
}

// zoneFor returns the closest zone that encloses name, or nil if there is none or it is not managed.
func (m *mirror) zoneFor(name string) *mirroredZone {
	for more := true; more; _, name, more = strings.Cut(name, ".") {
		if z, ok := m.zones[name]; ok {
			return z
		}
	}
	return nil
}

// rrset returns an RRset of a managed zone, or an empty one if it does not exist.
func (m *mirror) rrset(key rrsetKey) api.RRset { return m.zoneFor(key.name).rrsets[key] }

// recordsAt lists the records of a name in a managed zone.
func (m *mirror) recordsAt(name string) []record {
	list := steeredRecords(name, m.members[name])
	for _, typ := range managedTypes {
		key := rrsetKey{name, typ}
		list = append(list, recordsOf(key, m.rrset(key))...)
	}
	return list
}

// records lists everything in the managed zones that ExternalDNS understands.
func (m *mirror) records() []record {
	list := []record{}
	for _, z := range m.zones {
		if z == nil {
			continue
		}
		for key, rrset := range z.rrsets {
			if m.zoneFor(key.name) == z {
				list = append(list, recordsOf(key, rrset)...)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(m.members)) {
		if m.zoneFor(name) != nil {
			list = append(list, steeredRecords(name, m.members[name])...)
		}
	}
	return list
}
