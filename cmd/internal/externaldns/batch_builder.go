package externaldns

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// batch is the body of POST /changes.
type batch struct {
	Reason  string      `json:"reason"`
	Changes []batchItem `json:"changes"`

	warnings []string // for the log
}

// batchItem is one change in a batch. Exactly one field besides IfMatch is set.
type batchItem struct {
	IfMatch        *uint64          `json:"ifMatch,omitempty"`
	EditZone       *api.ZoneEdit    `json:"editZone,omitempty"`
	Config         *configWrite     `json:"config,omitempty"`
	DeleteObject   *api.ObjectRef   `json:"deleteObject,omitempty"`
	DeleteEndpoint *api.EndpointRef `json:"deleteEndpoint,omitempty"`
}

// configWrite is a batch item's configuration document, which is merged into the cluster's.
type configWrite struct {
	Document policy.Config `json:"document"`
	Merge    bool          `json:"merge"`
}

// batchBuilder accumulates a plan's changes in copies of the mirror's RRsets and pools.
type batchBuilder struct {
	mirror  *mirror
	rrsets  map[rrsetKey]*api.RRset
	pools   map[string]*policy.Pool
	steered map[string]bool // names whose members changed

	monitors map[string]monitor.Monitor // those to create

	intent   planIntent
	warnings []string
}

// batchFor turns the changes of some names into one atomic write.
func (m *mirror) batchFor(changes []*nameChange, in planIntent) (batch, error) {
	b := &batchBuilder{
		mirror: m, intent: in, rrsets: map[rrsetKey]*api.RRset{}, pools: map[string]*policy.Pool{}, steered: map[string]bool{},
		monitors: map[string]monitor.Monitor{},
	}

	for _, c := range changes {
		if c.outdated {
			b.steered[c.name] = true
		}

		for _, r := range c.remove {
			if err := b.remove(r); err != nil {
				return batch{}, fmt.Errorf("%s %s: %w", r.Name, r.Type, err)
			}
		}
	}

	for _, c := range changes {
		for _, r := range c.add {
			if err := b.add(r); err != nil {
				return batch{}, fmt.Errorf("%s %s: %w", r.Name, r.Type, err)
			}
		}
	}

	// A name cannot have a service and records at once, so records leave first and arrive last.
	items := slices.Concat(b.zoneItems(true), b.configItems(), b.zoneItems(false))
	return batch{"ExternalDNS", items, b.warnings}, nil
}

// validateRecord checks that a record has a valid name and a managed type, and is in a managed zone.
func (b *batchBuilder) validateRecord(r record) error {
	if _, err := dnszone.ParseName(r.Name); err != nil {
		return err
	}

	switch {
	case !slices.Contains(managedTypes, r.Type):
		return fmt.Errorf("the record's type is not one of the types that this provider manages: %s", strings.Join(managedTypes, ", "))
	case b.mirror.zoneFor(r.Name) != nil:
		return nil
	case b.mirror.zoneFor(r.subjectName()) != nil:
		return errors.New("ExternalDNS tracks each name that it owns with a TXT record, but for the zone's apex that record's name falls outside the zone; run ExternalDNS with --txt-prefix=_%{record_type}. to keep it inside")
	}
	return errors.New("the record's name is in no zone that this provider manages; create or import the zone in Meridian, and check that the provider's --zone flag does not leave it out")
}

// remove validates r and adds its removal to the batch.
func (b *batchBuilder) remove(r record) error {
	switch err := b.validateRecord(r); {
	case err != nil:
		return err
	case r.steered():
		b.removeSteered(r)
	default:
		b.removePlain(r)
	}
	return nil
}

// add validates r and adds its creation to the batch, as a steered or a plain record.
func (b *batchBuilder) add(r record) error {
	switch err := b.validateRecord(r); {
	case err != nil:
		return err
	case len(r.Targets) == 0:
		return errors.New("the record from ExternalDNS has no targets (addresses or other values to answer with)")
	case r.steered():
		return b.addSteered(r)
	}
	return b.addPlain(r)
}

// zoneItems returns the batch items that delete RRsets if deleted is set, or else those that write them.
func (b *batchBuilder) zoneItems(deleted bool) (items []batchItem) {
	byZone := map[*mirroredZone]*api.ZoneEdit{}
	for _, key := range slices.SortedFunc(maps.Keys(b.rrsets), rrsetKey.compare) {
		if deleted != (len(b.rrsets[key].Records) == 0) {
			continue
		}
		z := b.mirror.zoneFor(key.name)
		if byZone[z] == nil {
			byZone[z] = &api.ZoneEdit{Zone: z.name}
			items = append(items, batchItem{EditZone: byZone[z]})
		}
		addUpdate(byZone[z], key, z.rrsets[key], *b.rrsets[key])
	}

	return items
}

// configItems returns the batch items that write the changed pools and services with their new monitors, and then delete
// what is left empty or unused.
func (b *batchBuilder) configItems() []batchItem {
	if len(b.steered) == 0 {
		return nil
	}

	put := &configWrite{Merge: true}
	items := []batchItem{{IfMatch: new(b.mirror.configRevision), Config: put}}
	drop := func(object string) { items = append(items, batchItem{DeleteObject: &api.ObjectRef{Object: object}}) }

	pools := maps.Clone(b.mirror.pools)
	maps.Copy(pools, b.pools)
	members := membersOf(pools)

	for _, name := range slices.Sorted(maps.Keys(b.steered)) {
		switch {
		case !b.mirror.ownsService(name):
			b.warnOfForeign("service "+name, b.mirror.services[name].Owner)
		case len(members[name]) > 0:
			service := serviceFor(name, members[name])
			service.Owner = b.mirror.owner
			put.Document.Services = append(put.Document.Services, service)

			b.noteService(name, service, members[name])
			if warning := weightWarning(members[name]); warning != "" {
				b.warnings = append(b.warnings, name+": "+warning)
			}
		case b.mirror.services[name] != nil:
			drop("service/" + name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(b.pools)) {
		switch pool, old := b.pools[name], b.mirror.pools[name]; {
		case len(pool.Endpoints) > 0:
			put.Document.Pools = append(put.Document.Pools, *pool)
			if old != nil { // the write of a pool keeps the omitted endpoints whose owner is not the pool's
				items = append(items, deleteEndpoints(old, func(e *policy.Endpoint) bool { return old.IsForeign(e) && pool.EndpointIndex(e.Name) < 0 })...)
			}
		case old == nil:
		case isForeign(old.Owner):
			b.warnOfForeign("pool "+name+", which now has no endpoints,", old.Owner)
			items = append(items, deleteEndpoints(old, func(*policy.Endpoint) bool { return true })...)
		default:
			if old.Owner == nil && b.mirror.owner != nil { // or its endpoints would count as another owner's
				adopted := *old
				adopted.Owner = b.mirror.owner
				put.Document.Pools = append(put.Document.Pools, adopted)
			}
			drop("pool/" + name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(b.monitors)) {
		put.Document.Monitors = append(put.Document.Monitors, b.monitors[name])
	}
	for _, name := range b.abandonedMonitors(pools) {
		drop("monitor/" + name)
	}
	return items
}

// deleteEndpoints returns the batch items that delete the matching endpoints of a pool.
func deleteEndpoints(pool *policy.Pool, match func(*policy.Endpoint) bool) (items []batchItem) {
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; match(e) {
			items = append(items, batchItem{DeleteEndpoint: &api.EndpointRef{Pool: pool.Name, Name: e.Name}})
		}
	}
	return items
}
