package main

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/web/api"
)

// zoneChanges is the changeSource for zones.
type zoneChanges struct{}

func (zoneChanges) attributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"force": schema.BoolAttribute{Optional: true, Description: "Allows the zone to be deleted while it has records besides the SOA and NS records at its apex."},
	}
}

func (zoneChanges) revisionKey(id string) objectKey { return objectKey{"zone", id} }

// fetch returns a zone's attributes, serial and revision. If there is no such zone, they are all zero.
func (zoneChanges) fetch(ctx context.Context, s *session, id string) (o tfconfig.Object, serial uint32, revision uint64, err error) {
	var soa, ns api.RRset
	if revision, err = s.get(ctx, &soa, "zones", id, "rrsets", "@", "SOA"); err == nil {
		_, err = s.get(ctx, &ns, "zones", id, "rrsets", "@", "NS")
	}
	if err != nil {
		return nil, 0, 0, absentIfNotFound(err)
	}
	o, serial, err = tfconfig.ZoneOf(soa, ns)
	return o, serial, revision, err
}

func (z zoneChanges) read(ctx context.Context, s *session, id string, _ attributes) (tfconfig.Object, error) {
	o, _, _, err := z.fetch(ctx, s, id)
	return o, err
}

func (z zoneChanges) change(ctx context.Context, s *session, w *write) (tfconfig.Object, error) {
	var current tfconfig.Object
	var serial uint32
	var revision uint64
	var err error
	if !w.creates() {
		if current, serial, revision, err = z.fetch(ctx, s, w.id); err != nil {
			return nil, err
		}
		if err := w.checkDrift(current); err != nil {
			return nil, err
		}
	}

	if w.deletes() {
		if current != nil && !w.prior.flag("force") {
			err = checkZoneEmpty(ctx, s, w.id)
		}
		return tfconfig.Object{"ifMatch": revision, "deleteZone": api.ZoneRef{Zone: w.id}}, err
	}

	zone, err := tfconfig.DecodeZone(w.object)
	if err != nil {
		return nil, err
	}
	if !tfconfig.Find("zone").Same(current, w.object) {
		serial++
	}

	soa, ns := zone.Records(serial)
	if current == nil {
		return tfconfig.Object{"ifMatch": 0, "putZone": api.ZonePut{Zone: w.id, Rrsets: []api.RRset{soa, ns}}}, nil
	}
	return tfconfig.Object{"ifMatch": revision, "editZone": api.ZoneEdit{Zone: w.id, Updates: []api.Update{replaceWith(soa), replaceWith(ns)}}}, nil
}

// checkZoneEmpty returns an error if a zone has records that its resource does not manage.
func checkZoneEmpty(ctx context.Context, s *session, zone string) error {
	var page api.RRsetPage
	res, err := s.ListRRsets(ctx, zone, &api.ListRRsetsParams{Limit: 3})
	if err := decode(res, err, &page); err != nil {
		return err
	}

	for _, set := range page.Items {
		if set.Name != zone+"." || (set.Type != "SOA" && set.Type != "NS") {
			return fmt.Errorf("the zone still has records, such as %s %s. Delete them, or set force = true and apply that before you destroy the zone", set.Name, set.Type)
		}
	}
	return nil
}

func replaceWith(set api.RRset) api.Update {
	return api.Update{Op: "replace", Name: set.Name, Type: set.Type, Ttl: &set.Ttl, Records: set.Records}
}

// recordSetChanges is the changeSource for record sets. It relies on prerequisites instead of the zone's revision, so that
// writes to different record sets never conflict.
type recordSetChanges struct{}

func (recordSetChanges) attributes() map[string]schema.Attribute { return nil }

func (recordSetChanges) revisionKey(id string) objectKey { return objectKey{"record_set", id} }

// fetch returns a record set's attributes, and the prerequisite that its records stay as they are. If there is no such
// record set, the attributes are nil.
func (recordSetChanges) fetch(ctx context.Context, s *session, id string) (tfconfig.Object, api.Prerequisite, error) {
	zone, name, typ, err := tfconfig.SplitRecordSetID(id)
	if err != nil {
		return nil, api.Prerequisite{}, err
	}

	var set api.RRset
	if _, err := s.get(ctx, &set, "zones", zone, "rrsets", name, typ); err != nil {
		return nil, api.Prerequisite{Require: "rrsetAbsent", Name: name, Type: typ}, absentIfNotFound(err)
	}
	return tfconfig.RecordSetOf(zone, set), api.Prerequisite{Require: "rrsetEquals", Name: name, Type: typ, Records: set.Records}, nil
}

func (c recordSetChanges) read(ctx context.Context, s *session, id string, _ attributes) (tfconfig.Object, error) {
	o, _, err := c.fetch(ctx, s, id)
	return o, err
}

func (c recordSetChanges) change(ctx context.Context, s *session, w *write) (tfconfig.Object, error) {
	edit, err := c.edit(w)
	if err == nil && !w.creates() {
		edit.Prerequisites, err = c.check(ctx, s, w)
	}
	return tfconfig.Object{"editZone": edit}, err
}

// check returns an error unless a write may change the existing record set, and the prerequisites under which that holds.
func (c recordSetChanges) check(ctx context.Context, s *session, w *write) ([]api.Prerequisite, error) {
	current, unchanged, err := c.fetch(ctx, s, w.id)
	if err != nil {
		return nil, err
	}
	return []api.Prerequisite{unchanged}, w.checkDrift(current)
}

// edit returns the edit of the zone for a write that keeps the ID.
func (recordSetChanges) edit(w *write) (api.ZoneEdit, error) {
	zone, name, typ, err := tfconfig.SplitRecordSetID(w.id)
	if err != nil {
		return api.ZoneEdit{}, err
	}

	edit := api.ZoneEdit{Zone: zone, Updates: []api.Update{{Op: "deleteRRset", Name: name, Type: typ}}}
	if !w.deletes() {
		var set tfconfig.RecordSet
		err = tfconfig.Decode(w.object, &set)
		edit.Updates[0] = replaceWith(api.RRset{Name: name, Type: typ, Ttl: set.TTL, Records: set.Values()})
	}

	if w.creates() {
		edit.Prerequisites = []api.Prerequisite{{Require: "rrsetAbsent", Name: name, Type: typ}}
	}
	return edit, err
}
