package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/meridian/tfconfig"
)

// A service's ID is its first name. If that changes while another name stays, a replacement would leave the other name
// without answers for a moment, and resolvers would cache that. So such a change is an update, made in one batch.

// serviceNames returns the known names of a service, in canonical spelling.
func serviceNames(service tfconfig.Object) (names []string) {
	list, _ := service["names"].([]any)
	for _, v := range append([]any{service["name"]}, list...) {
		if name, ok := v.(string); ok {
			names = append(names, tfconfig.Find("service").Kind.Plain(name))
		}
	}
	return names
}

// keepsName reports whether a write updates a service, and keeps at least one of its names.
func (r *managedResource) keepsName(w *write) bool {
	if r.Name != "service" {
		return false
	}
	prior, _ := r.objectOf(w.prior) // it was validated before it was stored
	before := serviceNames(prior)
	return slices.ContainsFunc(serviceNames(w.object), func(name string) bool { return slices.Contains(before, name) })
}

// renamedID returns the ID that an update gives a service, or "" if that is the same or not known yet.
func (r *managedResource) renamedID(w *write) string {
	if id := r.ID(w.object); id != w.id && r.keepsName(w) {
		return id
	}
	return ""
}

// renameItems returns the batch items that move a service to w.newID. put is the item for an ordinary update.
func renameItems(ctx context.Context, s *session, w *write, put tfconfig.Object) ([]any, error) {
	service := tfconfig.Find("service")
	source := objectChanges{service.Kind}
	if other, _, err := source.fetch(ctx, s, w.newID); err != nil {
		return nil, err
	} else if service.ID(other.Object) == w.newID {
		return nil, fmt.Errorf("the service cannot be renamed, because another service already has the new first name: %w", errExists)
	}

	items := []any{tfconfig.Object{"ifMatch": put["ifMatch"], "deleteObject": tfconfig.Object{"object": "service/" + w.id}}}
	if w.planned.flag("keep_records") {
		current, _, err := source.fetch(ctx, s, w.id)
		if err != nil {
			return nil, err
		}

		staying := serviceNames(w.object)
		leaving := slices.DeleteFunc(serviceNames(current.Object), func(name string) bool { return slices.Contains(staying, name) })
		if len(leaving) > 0 { // a deletion keeps records for every name, so these get a service of their own to delete
			rest := maps.Clone(current.Object)
			delete(rest, "name")
			rest["names"] = leaving
			items = append(items,
				tfconfig.Object{"putObject": tfconfig.Object{"service": rest}},
				tfconfig.Object{"deleteObject": tfconfig.Object{"object": "service/" + leaving[0], "keepRecords": true}})
		}
	}

	return append(items, tfconfig.Object{"ifMatch": 0, "putObject": put["putObject"]}), nil
}
