package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	resourceschema "github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

// objectSourceNames lists the resources that have a data source of the same name.
var objectSourceNames = []string{"zone", "region", "pool", "service"}

// objectSource is a data source that reads one object by its name, with the attributes of the object's resource.
type objectSource struct {
	*tfconfig.Resource
	session *session
}

func (d *objectSource) Metadata(_ context.Context, _ datasource.MetadataRequest, res *datasource.MetadataResponse) {
	res.TypeName = d.Type()
}

func (d *objectSource) Schema(_ context.Context, _ datasource.SchemaRequest, res *datasource.SchemaResponse) {
	all := map[string]schema.Attribute{
		"id": schema.StringAttribute{Computed: true, Description: "The name in canonical form, by which the " + d.Text + " is referred to."},
	}
	for _, f := range d.Shape.Fields {
		all[f.Name] = computedAttributeFor(f)
	}

	all["name"] = schema.StringAttribute{Required: true, Description: "The " + d.Text + "'s name."}
	if d.Name == "service" {
		all["name"] = schema.StringAttribute{Required: true, Description: "Any of the service's DNS names."}
		all["names"] = schema.ListAttribute{Computed: true, ElementType: types.StringType, Description: "All of the service's DNS names."}
	}
	if d.Kind != nil {
		all["owner"] = schema.StringAttribute{Computed: true, Description: "Who manages the " + d.Text + "."}
	}

	res.Schema = schema.Schema{Description: "Reads a " + d.Text + " that is managed elsewhere, such as in another stack.", Attributes: all}
}

// computedAttributeFor is like attributeFor, but for a field that a data source exports.
func computedAttributeFor(f tfconfig.Field) schema.Attribute {
	switch a := attributeFor(f).(type) {
	case resourceschema.StringAttribute:
		return schema.StringAttribute{Computed: true, Description: f.Description}
	case resourceschema.NumberAttribute:
		return schema.NumberAttribute{Computed: true, Description: f.Description}
	case resourceschema.BoolAttribute:
		return schema.BoolAttribute{Computed: true, Description: f.Description}
	case resourceschema.ListAttribute:
		return schema.ListAttribute{Computed: true, ElementType: a.ElementType, Description: f.Description}
	case resourceschema.MapAttribute:
		return schema.MapAttribute{Computed: true, ElementType: a.ElementType, Description: f.Description}
	}

	return schema.DynamicAttribute{Computed: true, Description: f.Description}
}

func (d *objectSource) Configure(_ context.Context, req datasource.ConfigureRequest, _ *datasource.ConfigureResponse) {
	d.session, _ = req.ProviderData.(*session)
}

func (d *objectSource) Read(ctx context.Context, req datasource.ReadRequest, res *datasource.ReadResponse) {
	state := attributesOf(req.Config.Raw)
	found, err := d.find(ctx, state.text("name"))
	if err != nil {
		res.Diagnostics.AddError("Cannot read "+d.Type(), errorText(err))
		return
	}

	t := req.Config.Schema.Type().TerraformType(ctx).(tftypes.Object)
	for _, f := range d.Shape.Fields {
		if f.Name != "name" {
			state[f.Name] = typed(t.AttributeTypes[f.Name], f.Shape.FromAPI(found.Object[f.Key]))
		}
	}

	state.setText("id", d.ID(found.Object))
	if d.Kind != nil {
		state.setText("owner", found.Owner)
	}
	res.State.Raw = tftypes.NewValue(t, map[string]tftypes.Value(state))
}

// find returns the object with the given name, or an error if there is none.
func (d *objectSource) find(ctx context.Context, name string) (found tfconfig.Owned, err error) {
	if d.session == nil || d.session.Client == nil {
		return found, errNotConfigured
	}

	id, err := d.ParseID(name)
	if err != nil {
		return found, err
	}

	switch d.Name {
	case "zone":
		found.Object, err = readZone(ctx, d.session, id)
	case "service":
		found, err = findService(ctx, d.session, id)
	default:
		found, _, err = objectChanges{d.Kind}.fetch(ctx, d.session, id)
	}

	switch {
	case err != nil:
		return found, err
	case found.Object == nil:
		return found, fmt.Errorf("there is no %s %s; check the name, or first apply the stack that creates it", d.Text, id)
	case d.Name == "service":
		found.Object["names"] = allNames(found.Object)
	case d.Name == "pool":
		found.Object["endpoints"] = allEndpoints(found)
	}
	return found, nil
}

// readZone returns all attributes of a zone, including those that have their defaults, or nil if there is no such zone.
func readZone(ctx context.Context, s *session, id string) (tfconfig.Object, error) {
	o, _, _, err := zoneChanges{}.fetch(ctx, s, id)
	if o == nil {
		return nil, err
	}

	zone, err := tfconfig.DecodeZone(o)
	return tfconfig.ObjectOf(zone), err
}

// allNames returns the names of a service, including its first.
func allNames(service tfconfig.Object) (list []any) {
	for _, name := range serviceNames(service) {
		list = append(list, name)
	}
	return list
}

// allEndpoints returns a pool's own endpoints, followed by those of other owners.
func allEndpoints(pool tfconfig.Owned) []any {
	list, _ := pool.Object["endpoints"].([]any)
	list = slices.Clone(list)
	for _, e := range pool.Foreign {
		endpoint := maps.Clone(e.Object)
		delete(endpoint, "pool")
		list = append(list, endpoint)
	}
	return list
}
