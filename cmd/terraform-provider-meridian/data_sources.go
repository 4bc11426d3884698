package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/meridian-gtm/meridian/web/api"
)

// dataSource implements one type of data source.
type dataSource struct {
	name, description string
	attributes        map[string]schema.Attribute
	// read returns the computed attributes, given the configured ones.
	read func(ctx context.Context, s *session, in attributes) (map[string]any, error)

	session *session
}

var zoneArgument = schema.StringAttribute{Required: true, Description: "The zone's name."}

var dataSources = []dataSource{
	{name: "ds_records", description: "The DS records that a signed zone's parent should have.", read: readDSRecords, attributes: map[string]schema.Attribute{
		"zone":  zoneArgument,
		"state": schema.StringAttribute{Computed: true, Description: "The zone's DNSSEC state, such as signing, waiting-for-ds or secure."},
		"records": schema.ListAttribute{Computed: true, Description: "The records. The list is empty while publishing one would be unsafe.", ElementType: types.ObjectType{AttrTypes: map[string]attr.Type{
			"key_tag": types.Int64Type, "algorithm": types.Int64Type, "digest_type": types.Int64Type, "digest": types.StringType, "value": types.StringType,
		}}},
	}},
	{name: "nameservers", description: "The name servers to enter at a zone's registrar.", read: readNameservers, attributes: map[string]schema.Attribute{
		"zone":  zoneArgument,
		"names": schema.ListAttribute{Computed: true, ElementType: types.StringType, Description: "The names in the zone's NS records, without the final dot."},
		"glue":  schema.MapAttribute{Computed: true, ElementType: types.ListType{ElemType: types.StringType}, Description: "The addresses of those name servers that are inside the zone."},
	}},
	{name: "health", description: "The current health of endpoints.", read: readHealth, attributes: map[string]schema.Attribute{
		"pool":   schema.StringAttribute{Optional: true, Description: "Only the endpoints of this pool."},
		"region": schema.StringAttribute{Optional: true, Description: "Only the endpoints in this region."},
		"all_up": schema.BoolAttribute{Computed: true, Description: "Whether there are endpoints and the state of each is up."},
		"endpoints": schema.ListAttribute{Computed: true, Description: "The endpoints. measured is the verdict of the health checks, and state also reflects drains.", ElementType: types.ObjectType{AttrTypes: map[string]attr.Type{
			"pool": types.StringType, "name": types.StringType, "region": types.StringType, "measured": types.StringType, "state": types.StringType,
		}}},
	}},
}

func (d *dataSource) Metadata(_ context.Context, _ datasource.MetadataRequest, res *datasource.MetadataResponse) {
	res.TypeName = "meridian_" + d.name
}

func (d *dataSource) Schema(_ context.Context, _ datasource.SchemaRequest, res *datasource.SchemaResponse) {
	res.Schema = schema.Schema{Description: d.description, Attributes: d.attributes}
}

func (d *dataSource) Configure(_ context.Context, req datasource.ConfigureRequest, _ *datasource.ConfigureResponse) {
	d.session, _ = req.ProviderData.(*session)
}

func (d *dataSource) Read(ctx context.Context, req datasource.ReadRequest, res *datasource.ReadResponse) {
	var computed map[string]any
	err := errNotConfigured
	if d.session != nil && d.session.Client != nil {
		computed, err = d.read(ctx, d.session, attributesOf(req.Config.Raw))
	}
	if err != nil {
		res.Diagnostics.AddError("Cannot read meridian_"+d.name, errorText(err))
	}

	for name, v := range computed {
		res.Diagnostics.Append(res.State.SetAttribute(ctx, path.Root(name), v)...)
	}
}

func readDSRecords(ctx context.Context, s *session, in attributes) (map[string]any, error) {
	type record struct {
		KeyTag     int64  `tfsdk:"key_tag"`
		Algorithm  int64  `tfsdk:"algorithm"`
		DigestType int64  `tfsdk:"digest_type"`
		Digest     string `tfsdk:"digest"`
		Value      string `tfsdk:"value"`
	}

	var status struct {
		State string
		DS    []string
	}
	if _, err := s.get(ctx, &status, "zones", in.text("zone"), "dnssec"); err != nil {
		return nil, err
	}

	records := []record{}
	for _, line := range status.DS {
		fields := strings.Fields(line)
		r := record{Value: strings.Join(fields[max(0, len(fields)-4):], " ")}
		if _, err := fmt.Sscan(r.Value, &r.KeyTag, &r.Algorithm, &r.DigestType, &r.Digest); err != nil {
			return nil, fmt.Errorf("cannot read the DS record %q: %w", line, err)
		}
		records = append(records, r)
	}
	return map[string]any{"state": status.State, "records": records}, nil
}

func readNameservers(ctx context.Context, s *session, in attributes) (map[string]any, error) {
	var ns api.RRset
	if _, err := s.get(ctx, &ns, "zones", in.text("zone"), "rrsets", "@", "NS"); err != nil {
		return nil, err
	}

	names, glue := []string{}, map[string][]string{}
	for _, server := range ns.Records {
		server = strings.ToLower(server)
		name := strings.TrimSuffix(server, ".")
		names = append(names, name)
		if !strings.HasSuffix("."+server, "."+ns.Name) {
			continue
		}

		for _, typ := range []string{"A", "AAAA"} {
			var set api.RRset
			if _, err := s.get(ctx, &set, "zones", ns.Name, "rrsets", server, typ); err == nil {
				glue[name] = append(glue[name], set.Records...)
			} else if !refusedAs(err, "not-found") {
				return nil, err
			}
		}
	}

	return map[string]any{"names": names, "glue": glue}, nil
}

func readHealth(ctx context.Context, s *session, in attributes) (map[string]any, error) {
	type endpoint struct {
		Pool     string `tfsdk:"pool"`
		Name     string `tfsdk:"name" json:"endpoint"`
		Region   string `tfsdk:"region"`
		Measured string `tfsdk:"measured"`
		State    string `tfsdk:"state"`
	}

	list := struct{ Items []endpoint }{[]endpoint{}}
	res, err := s.ListHealth(ctx, &api.ListHealthParams{Pool: in.text("pool"), Region: in.text("region")})
	if err := decode(res, err, &list); err != nil {
		return nil, err
	}

	allUp := len(list.Items) > 0
	for i, e := range list.Items {
		list.Items[i].Name = e.Name[strings.LastIndex(e.Name, "/")+1:]
		allUp = allUp && e.State == "up"
	}
	return map[string]any{"endpoints": list.Items, "all_up": allUp}, nil
}
