package externaldns

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// batch is the body of POST /changes.
type batch struct {
	Reason  string      `json:"reason"`
	Changes []batchItem `json:"changes"`

	warnings []string // for the log
}

// batchItem is one change in a batch. Exactly one of EditZone, Config and DeleteObject is set.
type batchItem struct {
	IfMatch      *uint64        `json:"ifMatch,omitempty"`
	EditZone     *api.ZoneEdit  `json:"editZone,omitempty"`
	Config       *merge         `json:"config,omitempty"`
	DeleteObject *api.ObjectRef `json:"deleteObject,omitempty"`
}

// configWrite is a batch item's configuration document, which is merged into the cluster's.
type merge struct {
	Document policy.Config `json:"document"`
	Merge    bool          `json:"merge"`
}

// batchBuilder accumulates a plan's changes in copies of the mirror's RRsets and pools.
type edit struct {
	mirror  *mirror
	rrsets  map[rrsetKey]*api.RRset
	pools   map[string]*policy.Pool
	steered map[string]bool // names whose members changed

	intent   intent
	warnings []string
}

// batchFor turns the changes of some names into one atomic write.
func (m *mirror) batchFor(changes []*nameChange, in intent) (batch, error) {
	e := &edit{m, map[rrsetKey]*api.RRset{}, map[string]*policy.Pool{}, map[string]bool{}, in, nil}
	for _, c := range changes {
		for _, r := range c.remove {
			if err := e.remove(r); err != nil {
				return batch{}, fmt.Errorf("%s %s: %w", r.Name, r.Type, err)
			}
		}
	}
	for _, c := range changes {
		for _, r := range c.add {
			if err := e.add(r); err != nil {
				return batch{}, fmt.Errorf("%s %s: %w", r.Name, r.Type, err)
			}
		}
	}
	// A name cannot have a service and records at once, so records leave first and arrive last.
	return batch{"ExternalDNS", slices.Concat(e.zoneItems(true), e.configItems(), e.zoneItems(false)), e.warnings}, nil
}

// validateRecord checks that a record has a valid name and a managed type, and is in a managed zone.
func (e *edit) check(r record) error {
	if _, err := policy.ParseName(r.Name); err != nil {
		return err
	}
	switch {
	case !slices.Contains(managedTypes, r.Type):
		return fmt.Errorf("the type is not one of %s", strings.Join(managedTypes, ", "))
	case e.mirror.zoneFor(r.Name) != nil:
		return nil
	case e.mirror.zoneFor(r.subject()) != nil:
		return errors.New("the ownership record of a zone's apex falls outside the zone; run ExternalDNS with --txt-prefix=_%{record_type}. to keep it inside")
	}
	return errors.New("it is in no zone that this provider manages; import the zone, and check --zone")
}

func (e *edit) remove(r record) error {
	switch err := e.check(r); {
	case err != nil:
		return err
	case r.steered():
		e.removeSteered(r)
	default:
		e.removePlain(r)
	}
	return nil
}

func (e *edit) add(r record) error {
	switch err := e.check(r); {
	case err != nil:
		return err
	case len(r.Targets) == 0:
		return errors.New("it has no targets")
	case r.steered():
		return e.addSteered(r)
	}
	return e.addPlain(r)
}

// zoneItems returns the batch items that delete RRsets if deleted is set, or else those that write them.
func (e *edit) zoneItems(deleted bool) (items []batchItem) {
	byZone := map[*zone]*api.ZoneEdit{}
	for _, key := range slices.SortedFunc(maps.Keys(e.rrsets), rrsetKey.compare) {
		if deleted != (len(e.rrsets[key].Records) == 0) {
			continue
		}
		z := e.mirror.zoneFor(key.name)
		if byZone[z] == nil {
			byZone[z] = &api.ZoneEdit{Zone: z.name}
			items = append(items, batchItem{EditZone: byZone[z]})
		}
		addUpdate(byZone[z], key, z.rrsets[key], *e.rrsets[key])
	}
	return items
}

// configItems returns the batch items that write the changed pools and services, and then delete those left empty.
func (e *edit) configItems() []batchItem {
	if len(e.pools) == 0 {
		return nil
	}
	put := &merge{Merge: true}
	items := []batchItem{{IfMatch: new(e.mirror.configRevision), Config: put}}
	drop := func(object string) { items = append(items, batchItem{DeleteObject: &api.ObjectRef{Object: object}}) }
	pools := maps.Clone(e.mirror.pools)
	maps.Copy(pools, e.pools)
	members := membersOf(pools)
	for _, name := range slices.Sorted(maps.Keys(e.steered)) {
		switch {
		case !e.mirror.ownsService(name):
		case len(members[name]) > 0:
			put.Document.Services = append(put.Document.Services, serviceFor(name, members[name]))
		case e.mirror.services[name] != nil:
			drop("service/" + name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.pools)) {
		if pool := e.pools[name]; len(pool.Endpoints) > 0 {
			put.Document.Pools = append(put.Document.Pools, *pool)
		} else if e.mirror.pools[name] != nil {
			drop("pool/" + name)
		}
	}
	return items
}
