package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
)

var ownerAttribute = schema.StringAttribute{Computed: true, Description: "Who manages the object. The provider block sets the owner that this stack writes."}

var replaceRecordsAttribute = schema.BoolAttribute{Optional: true, Description: "Deletes the records that the change would put in a service's way, in the same step."}

// objectChanges is the changeSource for one kind of the configuration document.
type objectChanges struct{ kind *policy.ObjectKind }

func (o objectChanges) attributes() map[string]schema.Attribute {
	all := map[string]schema.Attribute{"owner": ownerAttribute}
	switch o.kind.Name {
	case "template":
		all["replace_records"] = replaceRecordsAttribute
	case "pool":
		all["replace_records"] = replaceRecordsAttribute
		all["force"] = schema.BoolAttribute{Optional: true, Description: "Allows a change that deletes many endpoints at once, or a service's last one."}
	case "service":
		all["replace_records"] = replaceRecordsAttribute
		all["keep_records"] = schema.BoolAttribute{Optional: true, Description: "Leaves static records with the current answers behind when a name stops being steered."}
	}

	return all
}

func (o objectChanges) revisionKey(id string) objectKey { return objectKey{o.kind.Name, id} }

// fetch returns an object and its revision. If there is none, the revision is 0 and the result is empty.
func (o objectChanges) fetch(ctx context.Context, s *session, id string) (tfconfig.Owned, uint64, error) {
	var stored tfconfig.Object
	revision, err := s.get(ctx, &stored, o.kind.Path, id)
	return tfconfig.SplitOwner(stored), revision, absentIfNotFound(err)
}

func (o objectChanges) read(ctx context.Context, s *session, id string, state attributes) (tfconfig.Object, error) {
	current, _, err := o.fetch(ctx, s, id)
	state.setText("owner", current.Owner)
	return current.Object, err
}

func (o objectChanges) change(ctx context.Context, s *session, w *write) (tfconfig.Object, error) {
	var current tfconfig.Owned
	var revision uint64
	if !w.creates() {
		var err error
		if current, revision, err = o.fetch(ctx, s, w.id); err != nil {
			return nil, err
		}
		if err := checkOwner(current.Owner, s.owner, w); err != nil {
			return nil, err
		}
	}

	for _, e := range current.Foreign {
		if w.deletes() || findEndpoint(w.object, e.Object["name"]) != nil {
			return nil, foreignEndpointError(e)
		}
	}
	if err := w.checkDrift(current.Object); err != nil {
		return nil, err
	}

	if w.deletes() {
		return tfconfig.Object{"ifMatch": revision, "deleteObject": tfconfig.Object{
			"object": o.kind.Name + "/" + w.id, "force": w.prior.flag("force"), "keepRecords": w.prior.flag("keep_records"),
		}}, nil
	}

	object := maps.Clone(w.object)
	object["owner"] = s.owner
	if o.kind.Name == "pool" {
		object["endpoints"] = endpointsToWrite(w, current.Object)
	}

	return tfconfig.Object{"ifMatch": revision, "putObject": tfconfig.Object{
		o.kind.Name: object, "force": w.planned.flag("force"), "replaceRecords": w.planned.flag("replace_records"), "keepRecords": w.planned.flag("keep_records"),
	}}, nil
}

// endpointsToWrite returns the planned endpoints of a pool, and the servers that have registered since the plan.
func endpointsToWrite(w *write, current tfconfig.Object) []tfconfig.Object {
	prior, _ := w.resource.objectOf(w.prior) // it was validated before it was stored
	list := endpointsIn(w.object)
	for _, e := range endpointsIn(current) {
		if isRegistered(e) && findEndpoint(prior, e["name"]) == nil && findEndpoint(w.object, e["name"]) == nil {
			list = append(list, e)
		}
	}
	return list
}

// findService returns the service that has a DNS name, which need not be its first. The result is empty if none has.
func findService(ctx context.Context, s *session, name string) (tfconfig.Owned, error) {
	found, _, err := objectChanges{tfconfig.Find("service").Kind}.fetch(ctx, s, name)
	if err != nil || found.Object != nil {
		return found, err
	}

	var config struct{ Services []tfconfig.Object }
	_, err = s.get(ctx, &config, "config")
	for _, service := range config.Services {
		if slices.Contains(serviceNames(service), name) {
			return tfconfig.SplitOwner(service), nil
		}
	}
	return tfconfig.Owned{}, err
}

// foreignEndpointError returns the error for a write of a pool that would change or delete another owner's endpoint.
func foreignEndpointError(e tfconfig.Owned) error {
	return fmt.Errorf("its endpoint %q is managed by %q: %w. Have that owner remove the endpoint first", e.Object["name"], e.Owner, errForeign)
}

// endpointsIn returns the endpoints that a pool lists.
func endpointsIn(pool tfconfig.Object) []tfconfig.Object {
	items, _ := pool["endpoints"].([]any)
	list := make([]tfconfig.Object, len(items))
	for i, item := range items {
		list[i], _ = item.(tfconfig.Object)
	}
	return list
}

// findEndpoint returns the endpoint with the given name that a pool lists, or nil.
func findEndpoint(pool tfconfig.Object, name any) tfconfig.Object {
	list, _ := pool["endpoints"].([]any)
	for _, item := range list {
		if e, _ := item.(tfconfig.Object); e["name"] == name {
			return e
		}
	}
	return nil
}

// endpointChanges is the changeSource for single endpoints.
type endpointChanges struct{}

func (endpointChanges) attributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{"owner": ownerAttribute, "replace_records": replaceRecordsAttribute}
}

func (endpointChanges) revisionKey(id string) objectKey {
	pool, _, _ := strings.Cut(id, "/")
	return objectKey{"pool", pool}
}

// fetch returns an endpoint and its pool's revision. An endpoint without an owner of its own has the pool's.
func (endpointChanges) fetch(ctx context.Context, s *session, id string) (tfconfig.Owned, uint64, error) {
	poolName, name, _ := strings.Cut(id, "/")
	pool, revision, err := objectChanges{tfconfig.Find("pool").Kind}.fetch(ctx, s, poolName)
	if i := slices.IndexFunc(pool.Foreign, func(e tfconfig.Owned) bool { return e.Object["name"] == name }); i >= 0 {
		return pool.Foreign[i], revision, err
	}
	if e := findEndpoint(pool.Object, name); e != nil {
		e["pool"] = poolName
		return tfconfig.Owned{Object: e, Owner: pool.Owner}, revision, err
	}
	return tfconfig.Owned{}, 0, err
}

func (e endpointChanges) read(ctx context.Context, s *session, id string, state attributes) (tfconfig.Object, error) {
	current, _, err := e.fetch(ctx, s, id)
	state.setText("owner", current.Owner)
	return current.Object, err
}

func (e endpointChanges) change(ctx context.Context, s *session, w *write) (tfconfig.Object, error) {
	revision, err := e.check(ctx, s, w)
	if w.deletes() {
		return endpointDeletion(w.id, revision), err
	}
	return endpointPut(s, w, w.id, revision), err
}

// check returns an error unless a write may change the existing endpoint, and the revision for which that holds.
func (e endpointChanges) check(ctx context.Context, s *session, w *write) (revision uint64, err error) {
	if w.creates() {
		return 0, nil
	}

	current, revision, err := e.fetch(ctx, s, w.id)
	if err != nil {
		return 0, err
	}
	if err := checkOwner(current.Owner, s.owner+tfconfig.EndpointOwnerSuffix, w); err != nil {
		return 0, err
	}
	return revision, w.checkDrift(current.Object)
}

// endpointDeletion returns the batch item that deletes an endpoint.
func endpointDeletion(id string, revision uint64) tfconfig.Object {
	pool, name, _ := strings.Cut(id, "/")
	return tfconfig.Object{"ifMatch": revision, "deleteEndpoint": tfconfig.Object{"pool": pool, "name": name}}
}

// endpointPut returns the batch item that stores the endpoint of a write under an ID.
func endpointPut(s *session, w *write, id string, revision uint64) tfconfig.Object {
	pool, _, _ := strings.Cut(id, "/")
	endpoint := maps.Clone(w.object)
	delete(endpoint, "pool")
	endpoint["owner"] = s.owner + tfconfig.EndpointOwnerSuffix
	return tfconfig.Object{"ifMatch": revision, "putEndpoint": tfconfig.Object{"pool": pool, "endpoint": endpoint, "replaceRecords": w.planned.flag("replace_records")}}
}
