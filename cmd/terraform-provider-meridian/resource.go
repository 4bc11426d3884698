package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// managedResource implements one type of resource.
type managedResource struct {
	*tfconfig.Resource
	store   store
	session *session
}

// store reads and writes the objects of one type.
type store interface {
	// attributes returns those that the type has besides its shape's fields and id.
	attributes() map[string]schema.Attribute
	// read returns the object with the given ID, or nil if there is none. It updates the computed attributes in state.
	read(ctx context.Context, s *session, id string, state attributes) (tfconfig.Object, error)
	// write creates, updates or deletes an object. It fills in the unknown attributes of w.planned.
	write(ctx context.Context, s *session, w *write) error
}

// write is one creation, update or deletion.
type write struct {
	resource *managedResource

	id     string
	newID  string          // set if an update changes the ID
	object tfconfig.Object // in the user's words and the API's spelling; nil for a deletion
	// prior is nil for a creation, and the others for a deletion. Only config has write-only values.
	prior, planned, config attributes

	lastOwner string // the owner that this resource wrote last
	replaces  bool   // the write is a replacement, or the deletion in one
	warnings  []string

	successor tfconfig.Object // for the deletion of an endpoint: the batch item that will create its replacement, if known
}

func (w *write) creates() bool { return w.prior == nil }
func (w *write) deletes() bool { return w.planned == nil }

// changes reports whether an update changes an attribute.
func (w *write) changes(name string) bool {
	return !reflect.DeepEqual(plain(w.prior[name]), plain(w.planned[name]))
}

// storeOf returns the store for a type of resource.
func storeOf(r *tfconfig.Resource) store {
	switch r.Name {
	case "endpoint":
		return batchStore{endpointChanges{}}
	case "zone":
		return batchStore{zoneChanges{}}
	case "record_set":
		return batchStore{recordSetChanges{}}
	case "secret":
		return secretStore{}
	case "token":
		return tokenStore{}
	case "tsig_key":
		return tsigStore{}
	}

	return batchStore{objectChanges{r.Kind}}
}

func (r *managedResource) Metadata(_ context.Context, _ resource.MetadataRequest, res *resource.MetadataResponse) {
	res.TypeName = r.Type()
}

func (r *managedResource) Schema(_ context.Context, _ resource.SchemaRequest, res *resource.SchemaResponse) {
	all := map[string]schema.Attribute{
		"id": schema.StringAttribute{Computed: true, Description: "The name in canonical form, by which the " + r.Text + " is imported and referred to."},
	}
	for _, f := range r.Shape.Fields {
		all[f.Name] = attributeFor(f)
	}
	maps.Copy(all, r.store.attributes())
	res.Schema = schema.Schema{Description: r.Shape.Description, Attributes: all}
}

func (r *managedResource) Configure(_ context.Context, req resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	r.session, _ = req.ProviderData.(*session)
}

// objectOf returns the object that the attributes describe, in the API's spelling. It is nil if they are.
func (r *managedResource) objectOf(a attributes) (tfconfig.Object, error) {
	if a == nil {
		return nil, nil
	}

	o := tfconfig.Object{}
	for _, f := range r.Shape.Fields {
		o[f.Name] = plain(a[f.Name])
	}

	var p apierr.Problems
	o = r.Shape.ToAPI(o, "", &p).(tfconfig.Object)
	return o, p.Err("the value is not valid")
}

// ValidateConfig finds unknown attributes and values that cannot be decoded. The cluster checks the rest.
func (r *managedResource) ValidateConfig(_ context.Context, req resource.ValidateConfigRequest, res *resource.ValidateConfigResponse) {
	o, err := r.objectOf(attributesOf(req.Config.Raw))
	if err == nil {
		err = r.validate(o)
	}
	r.report(&res.Diagnostics, diag.SeverityError, "Invalid "+r.Text, err)

	if o["followHealth"] == false {
		res.Diagnostics.AddWarning("Transfers always follow failovers and drains", policy.FollowHealthWarning)
	}
}

// validate checks the known values of an object.
func (r *managedResource) validate(o tfconfig.Object) error {
	if err := r.Validate(o); err != nil {
		return err
	}

	unknownID := slices.ContainsFunc(r.Identity, func(key string) bool { return !tfconfig.IsKnown(o[key]) })
	switch {
	case r.ID(o) == "" && !unknownID:
		return fmt.Errorf("the %s has no name; set the attributes that identify it: %q", r.Text, r.Identity)
	case r.Name == "service" && o["steer"] == nil && o["inside"] == nil:
		return errors.New(`the service has no steering rules; set the attribute "steer", the attribute "inside" (answers for your own networks), or both`)
	}
	return nil
}

func (r *managedResource) ImportState(ctx context.Context, req resource.ImportStateRequest, res *resource.ImportStateResponse) {
	id, err := r.ParseID(req.ID)
	r.report(&res.Diagnostics, diag.SeverityError, "Cannot import the "+r.Text, err)
	if err == nil {
		res.Diagnostics.Append(res.State.SetAttribute(ctx, path.Root("id"), id)...)
	}
}

// Read updates the state where the cluster's object has another meaning, and keeps the user's spelling elsewhere.
func (r *managedResource) Read(ctx context.Context, req resource.ReadRequest, res *resource.ReadResponse) {
	state := attributesOf(req.State.Raw)
	id := state.text("id")
	current, err := r.read(ctx, id, state)
	if err != nil {
		r.report(&res.Diagnostics, diag.SeverityError, fmt.Sprintf("Cannot read %s %s", r.Text, id), err)
		return
	} else if current == nil {
		res.State.RemoveResource(ctx)
		return
	}

	r.session.refreshed.Store(objectKey{r.Name, id}, true)
	earlier, _ := r.objectOf(state) // it was validated before it was stored
	current = r.Respell(current, earlier)
	t := req.State.Schema.Type().TerraformType(ctx).(tftypes.Object)
	for _, f := range r.Shape.Fields {
		if !reflect.DeepEqual(current[f.Key], earlier[f.Key]) {
			state[f.Name] = typed(t.AttributeTypes[f.Name], f.Shape.FromAPI(current[f.Key]))
		}
	}
	res.State.Raw = tftypes.NewValue(t, map[string]tftypes.Value(state))
}

// read returns an object in canonical form, or nil if there is none.
func (r *managedResource) read(ctx context.Context, id string, state attributes) (tfconfig.Object, error) {
	if r.session.Client == nil {
		return nil, errNotConfigured
	}

	o, err := r.store.read(ctx, r.session, id, state)
	if err != nil || o == nil {
		return nil, err
	}
	return r.canonical(o)
}

// canonical returns an object that the cluster has sent in canonical form.
func (r *managedResource) canonical(o tfconfig.Object) (tfconfig.Object, error) {
	o, err := r.Canonical(o)
	if err != nil { // a write would drop what this version does not know
		return nil, errors.Join(errors.New("the provider cannot read an object that the cluster returned: the cluster may be newer than the provider; upgrade the provider"), err)
	}
	return o, nil
}

func (r *managedResource) Create(ctx context.Context, req resource.CreateRequest, res *resource.CreateResponse) {
	w := &write{planned: attributesOf(req.Plan.Raw), config: attributesOf(req.Config.Raw)}
	if r.apply(ctx, "create", w, res.Private, &res.Diagnostics) {
		res.State.Raw = tftypes.NewValue(req.Plan.Raw.Type(), map[string]tftypes.Value(w.planned))
	}
}

func (r *managedResource) Update(ctx context.Context, req resource.UpdateRequest, res *resource.UpdateResponse) {
	w := &write{prior: attributesOf(req.State.Raw), planned: attributesOf(req.Plan.Raw), config: attributesOf(req.Config.Raw)}
	if r.apply(ctx, "update", w, res.Private, &res.Diagnostics) {
		res.State.Raw = tftypes.NewValue(req.Plan.Raw.Type(), map[string]tftypes.Value(w.planned))
	}
}

func (r *managedResource) Delete(ctx context.Context, req resource.DeleteRequest, res *resource.DeleteResponse) {
	r.apply(ctx, "delete", &write{prior: attributesOf(req.State.Raw)}, res.Private, &res.Diagnostics)
}

// privateState is the part of a resource's state that only the provider sees.
type privateState interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
	SetKey(ctx context.Context, key string, value []byte) diag.Diagnostics
}

// lastOwner returns the owner that a resource wrote last, or "" if it was imported and has not written since.
func lastOwner(ctx context.Context, private privateState) (owner string) {
	text, _ := private.GetKey(ctx, "owner") // the key is valid
	_ = json.Unmarshal(text, &owner)        // fails if it is absent
	return owner
}

// apply carries out a write, and reports whether it succeeded.
func (r *managedResource) apply(ctx context.Context, verb string, w *write, private privateState, diags *diag.Diagnostics) bool {
	var err error
	w.resource = r
	w.object, err = r.objectOf(w.planned)
	w.id = w.prior.text("id")
	w.lastOwner = lastOwner(ctx, private)
	if w.creates() {
		w.id = r.ID(w.object)
	}

	if err == nil {
		w.newID = r.renamedID(w)
		r.recallReplacement(ctx, w, private)
		r.awaitVerdicts(ctx, w, diags)
		err = r.sendTried(ctx, w, private, diags)
	}

	r.showWarnings(diags, w.id, w.warnings)
	if err != nil {
		r.report(diags, diag.SeverityError, fmt.Sprintf("Cannot %s %s %s", verb, r.Text, w.id), err)
		return false
	}
	if !w.deletes() {
		w.planned.setText("id", cmp.Or(w.newID, w.id))
	}
	if owner := w.planned.text("owner"); owner != "" {
		text, _ := json.Marshal(owner) // cannot fail for a string
		diags.Append(private.SetKey(ctx, "owner", text)...)
	}

	return true
}

// send makes a write, unless it would leave a name without the answer that another resource has yet to create.
func (r *managedResource) send(ctx context.Context, w *write) error {
	changes, _ := r.nameChanges(w)
	if err := r.checkTakeover(ctx, w, changes); err != nil {
		return err
	}
	if err := r.session.names.begin(ctx, r.session, changes); err != nil {
		return err
	}
	if err := r.store.write(ctx, r.session, w); err != nil {
		return r.withImportHint(err, w)
	}

	r.session.names.finish(changes)
	return nil
}
