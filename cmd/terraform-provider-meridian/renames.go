package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

// A replacement deletes an object and creates another in two writes. A DNS name that both have would be without answers
// in between, and resolvers would cache that. So a change of ID that may keep a name is an update, made in one batch.

// renames reports whether an update can change the resource's ID.
func (r *managedResource) renames() bool {
	return r.Name == "service" || r.Name == "record_set" || r.Name == "endpoint"
}

// renamedID returns the ID that an update gives an object, or "" if that is the same or not known yet.
func (r *managedResource) renamedID(w *write) string {
	if id := r.ID(w.object); id != w.id && r.renames() {
		return id
	}
	return ""
}

// needsReplacement reports whether a change to an existing object is a replacement because of its name. A name that is
// not known yet is expected to stay.
func (r *managedResource) needsReplacement(w *write) bool {
	id := r.ID(w.object)
	switch {
	case id == w.id:
		return false
	case !r.renames():
		return id != ""
	case !r.wasRead(w): // an apply cannot turn an update into a replacement
		return false
	case r.Name == "endpoint":
		return id != ""
	}

	changes, complete := r.nameChanges(w)
	return complete && !slices.ContainsFunc(changes, func(c nameChange) bool { return c.action == keepName || c.action == retypeName })
}

// warnOfLateRename explains what Terraform is about to report if an apply finds that an update is a replacement. The
// provider cannot fail instead, because an apply looks to it like a plan with -refresh=false.
func (r *managedResource) warnOfLateRename(w *write, diags *diag.Diagnostics) {
	if id := r.ID(w.object); id != w.id && id != "" && !r.wasRead(w) {
		diags.AddWarning(fmt.Sprintf("Renaming %s %s to %s replaces it", r.Text, w.id, id),
			"If the new name was not known during the plan, the apply now stops with \"inconsistent final plan\", and leaves the "+r.Text+" unchanged. "+
				"Apply again, and the new plan will show the replacement.")
	}
}

// rename returns the batch items that move a record set to w.newID.
func (c recordSetChanges) rename(ctx context.Context, s *session, w *write) ([]any, error) {
	deletion, err := c.edit(&write{id: w.id, prior: w.prior})
	if err != nil {
		return nil, err
	}
	if deletion.Prerequisites, err = c.check(ctx, s, w); err != nil {
		return nil, err
	}

	creation, err := c.edit(&write{id: w.newID, object: w.object, planned: w.planned})
	if err != nil {
		return nil, err
	}

	if creation.Zone != deletion.Zone {
		return []any{tfconfig.Object{"editZone": creation}, tfconfig.Object{"editZone": deletion}}, nil
	}

	creation.Prerequisites = append(creation.Prerequisites, deletion.Prerequisites...)
	creation.Updates = append(deletion.Updates, creation.Updates...) // one edit, so that only the result must be valid
	return []any{tfconfig.Object{"editZone": creation}}, nil
}

// rename returns the batch items that move an endpoint to w.newID.
func (c endpointChanges) rename(ctx context.Context, s *session, w *write) ([]any, error) {
	if other, _, err := c.fetch(ctx, s, w.newID); err != nil {
		return nil, err
	} else if other.Object != nil {
		return nil, errExists
	}

	revision, err := c.check(ctx, s, w)
	deletion := endpointDeletion(w.id, revision)
	creation := endpointPut(s, w, w.newID, 0)
	if w.changes("pool") || w.changes("address") || w.changes("hostname") {
		return []any{creation, deletion}, err // the old one may be a service's last
	}
	return []any{deletion, creation}, err // a pool has each address once
}

// serviceNames returns the names of a service, in canonical spelling.
func serviceNames(service tfconfig.Object) (names []string) {
	list, _ := service["names"].([]any)
	for _, v := range append([]any{service["name"]}, list...) {
		if name, ok := v.(string); ok {
			names = append(names, tfconfig.Find("service").Kind.Plain(name))
		}
	}
	return names
}

// rename returns the batch items that move a service to w.newID.
func (o objectChanges) rename(ctx context.Context, s *session, w *write) ([]any, error) {
	put, err := o.change(ctx, s, w)
	if err != nil {
		return nil, err
	}

	if other, _, err := o.fetch(ctx, s, w.newID); err != nil {
		return nil, err
	} else if tfconfig.Find("service").ID(other.Object) == w.newID {
		return nil, errExists
	}

	items := []any{tfconfig.Object{"ifMatch": put["ifMatch"], "deleteObject": tfconfig.Object{"object": "service/" + w.id}}}
	if w.planned.flag("keep_records") {
		current, _, err := o.fetch(ctx, s, w.id)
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
