package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// describableForms lists the object IDs that describe accepts, for help and errors.
const describableForms = "region/NAME, pool/NAME, endpoint/POOL/NAME, service/NAME, zone/NAME or monitor/NAME"

func describeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var w *cmdutil.Watcher
	c := &cobra.Command{
		Use:   "describe OBJECT",
		Short: "Show one object in detail",
		Long: `Show an object's configuration and revision, what uses it, its servers' health with each
node's vote, and its drains, shares and forced states. For services that use it, also show
the current answers for clients in a sample of countries.

A drain is publishing while nodes update their answers, draining until cached answers
expire, and then drained. It is incomplete while a node is unreachable, and "gave way" while
its target is served because nothing else works. For a database's primary, "lowering" waits
for a lower TTL, "switching" has asked for a promotion, and "waiting for a primary" waits
for you or the database to promote another server.

OBJECT is an ID from meridian get drains (also as control/ID), or one of
  ` + describableForms + `,
or a server's address. A name alone, such as us-east, will do if only one object has it.`,
		Example: `  meridian describe us-east
  meridian describe 192.0.2.10
  meridian describe pool/web-us-east
  meridian describe service/www.example.com -o json
  meridian describe control/c17
  meridian describe region/us-east -w`,
		Args: cmdutil.ExactlyOneArg("OBJECT", describableForms), ValidArgsFunction: completeDescribe(g),
		RunE: func(cmd *cobra.Command, args []string) error {
			return w.Run(cmd, g, func() error {
				conn, err := g.Connect()
				if err != nil {
					return err
				}

				object, err := resolveObject(cmd.Context(), g, conn, args[0])
				if err != nil {
					return err
				}
				if id, ok := strings.CutPrefix(object, "control/"); ok {
					return describeControl(cmd, g, conn, id)
				}

				d, err := describeObject(cmd.Context(), conn, object)
				if err != nil {
					return err
				}
				if done, err := g.PrintStructuredValue(cmd.OutOrStdout(), d); done || err != nil {
					return err
				}
				return d.print(cmd)
			})
		},
	}

	w = cmdutil.AddWatchFlag(c)
	return c
}

// describableKinds lists the kinds of object that describe accepts.
var describableKinds = cmdutil.Kinds{policy.TargetRegion, policy.TargetPool, policy.TargetEndpoint, policy.TargetService, "zone", "monitor", "control", policy.TargetAddress}

// resolveObject returns the ID of the object that text names, with or without its kind. A server that is in only one pool
// is given as its endpoint.
func resolveObject(ctx context.Context, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, text string) (string, error) {
	kind, _, hasKind := strings.Cut(text, "/")
	if hasKind && kind != policy.TargetAddress && slices.Contains(describableKinds, kind) {
		return text, nil
	}

	var more []string
	for _, kind := range []string{"zone", "monitor", "control"} {
		more = append(more, listedIDs(ctx, conn, kind)...)
	}

	object, err := g.ResolveTarget(ctx, text, describableKinds, more...)
	if err != nil && hasKind && !errors.Is(err, cmdutil.ErrAmbiguous) {
		return text, nil // describeObject lists the forms
	}
	if err != nil || policy.TargetKind(object) != policy.TargetAddress {
		return object, err
	}

	endpoints, err := conn.EndpointsAt(ctx, object)
	if len(endpoints) == 1 {
		return endpoints[0], nil
	}
	return object, err
}

// listedIDs returns KIND/NAME for each object of a kind that get lists.
func listedIDs(ctx context.Context, conn *cmdutil.Connection, kind string) (ids []string) {
	for _, entry := range kindNames(kind)(ctx, conn) {
		name, _, _ := strings.Cut(entry, "\t")
		ids = append(ids, kind+"/"+name)
	}
	return ids
}

// objectDescription is the output of describe for one object.
type objectDescription struct {
	Object    string               `json:"object"`
	Revision  uint64               `json:"revision"` // the configuration or zone revision that last changed it
	Spec      json.RawMessage      `json:"spec"`
	Uses      []string             `json:"uses"`
	UsedBy    []string             `json:"usedBy"`
	Health    []api.EndpointHealth `json:"health"`
	Controls  []api.Control        `json:"controls"`
	Answers   []countryAnswer      `json:"answers"`
	Detection *detectionTime       `json:"detection,omitempty"`

	singleEndpoint bool // the object is one endpoint, so its health is shown in full
}

// countryAnswer is one answer that clients in a sample country currently get, with its probability.
type countryAnswer struct {
	Service   string   `json:"service"`
	Type      string   `json:"type"`
	Clients   string   `json:"clients"`
	Share     float64  `json:"share"`
	Answers   []string `json:"answers"`
	Endpoints []string `json:"endpoints"`
}

// describeObject collects the spec, references, health, controls and current answers of an object given as KIND/NAME.
func describeObject(ctx context.Context, conn *cmdutil.Connection, object string) (*objectDescription, error) {
	kind, name, _ := strings.Cut(object, "/")
	if name == "" {
		return nil, fmt.Errorf("%q is not a valid object; give both its kind and its name, in one of these forms: %s", object, describableForms)
	}

	cfg, err := conn.Config(ctx)
	if err != nil {
		return nil, err
	}

	d := &objectDescription{Object: object, Uses: []string{}, UsedBy: []string{}, Health: []api.EndpointHealth{}, Controls: []api.Control{}, Answers: []countryAnswer{}}
	var covered cmdutil.Coverage
	switch kind {
	case policy.TargetRegion:
		err = d.loadSpec(conn.GetRegion(ctx, name))
		covered, _ = cmdutil.CoverageOf(&cfg, object)
	case policy.TargetPool:
		err = d.loadSpec(conn.GetPool(ctx, name))
		covered, _ = cmdutil.CoverageOf(&cfg, object)
	case policy.TargetEndpoint:
		d.singleEndpoint = true
		err = d.loadEndpoint(ctx, conn, name)
		covered, _ = cmdutil.CoverageOf(&cfg, object)
	case policy.TargetAddress:
		d.Spec, err = json.Marshal(map[string]string{"address": name})
		covered, _ = cmdutil.CoverageOf(&cfg, object)
	case policy.TargetService:
		err = d.loadSpec(conn.GetService(ctx, name))
		covered = d.serviceCoverage(&cfg)
	case "monitor":
		err = d.loadSpec(conn.GetMonitor(ctx, name))
		covered = cmdutil.CoverageWhere(&cfg, object, func(_ *policy.Region, p *policy.Pool, e *policy.Endpoint) bool { return cmdutil.CheckedBy(p, e, name) })
	case "zone":
		covered, err = d.loadZone(ctx, conn, &cfg, name)
	default:
		return nil, fmt.Errorf("cannot describe %q; use %s", object, describableForms)
	}

	if k, ok := findKind(kind); ok && cmdutil.IsErrorKind(err, "not-found") {
		return nil, k.withAvailableNames(ctx, conn, err)
	}
	if err != nil {
		return nil, err
	}

	d.setReferences(&cfg, kind, covered)
	if err := d.loadHealth(ctx, conn, kind, name, covered); err != nil {
		return nil, err
	}

	if kind == "monitor" {
		d.Detection = detectionTimeOf(&cfg, cmdutil.FetchLevel(ctx, conn), name, d.Health)
	}
	if err := d.loadControls(ctx, conn, &cfg, covered); err != nil {
		return nil, err
	}
	return d, d.loadAnswers(ctx, conn, covered.Services)
}

// loadSpec sets the object's spec and revision from an API response.
func (d *objectDescription) loadSpec(res *http.Response, err error) error {
	r, err := cmdutil.ReadResponse(res, err)
	if err != nil {
		return err
	}
	d.Spec = r.Body
	d.Revision, _ = strconv.ParseUint(cmdutil.UnquoteETag(r.Revision()), 10, 64)
	return nil
}

// loadEndpoint fetches the pool of POOL/NAME and sets the spec to that endpoint's.
func (d *objectDescription) loadEndpoint(ctx context.Context, c *cmdutil.Connection, name string) error {
	pool, endpoint, _ := strings.Cut(name, "/")
	if err := d.loadSpec(c.GetPool(ctx, pool)); err != nil {
		return err
	}

	var p struct {
		Endpoints []json.RawMessage `json:"endpoints"`
	}
	if err := json.Unmarshal(d.Spec, &p); err != nil {
		return err
	}

	var names []string
	for _, raw := range p.Endpoints {
		var e struct{ Name string }
		if err := json.Unmarshal(raw, &e); err != nil {
			return err
		}
		if e.Name == endpoint {
			d.Spec = raw
			return nil
		}
		names = append(names, policy.EndpointID(pool, e.Name))
	}

	return fmt.Errorf("there is no endpoint %q in pool %s; available: %s", endpoint, pool, cmdutil.ShortList(names))
}

// serviceCoverage returns the pools and endpoints that the described service uses.
func (d *objectDescription) serviceCoverage(cfg *policy.Config) cmdutil.Coverage {
	var s policy.Service
	if json.Unmarshal(d.Spec, &s) != nil {
		return cmdutil.Coverage{}
	}
	pools := slices.Collect(cfg.PoolsOf(&s))
	r := cmdutil.CoverageWhere(cfg, d.Object, func(_ *policy.Region, p *policy.Pool, _ *policy.Endpoint) bool { return slices.Contains(pools, p.Name) })
	r.Services = []string{s.ID()}
	return r
}

// loadZone sets the spec to the zone's apex records, and returns the services that have a name in the zone.
func (d *objectDescription) loadZone(ctx context.Context, c *cmdutil.Connection, cfg *policy.Config, name string) (r cmdutil.Coverage, err error) {
	list, _, err := cmdutil.Decode[api.ZoneList](cmdutil.ReadResponse(c.ListZones(ctx)))
	if err != nil {
		return r, err
	}

	apex, err := dnszone.ParseName(name)
	if err != nil {
		return r, err
	}

	i := slices.IndexFunc(list.Items, func(z api.ZoneSummary) bool { return z.Name == apex.String() })
	if i < 0 {
		var names []string
		for _, z := range list.Items {
			names = append(names, "zone/"+z.Name)
		}
		return r, fmt.Errorf("there is no zone %q; available: %s", name, cmp.Or(cmdutil.ShortList(names), "none"))
	}

	top, _, err := cmdutil.Decode[api.RRsetPage](cmdutil.ReadResponse(c.ListRRsets(ctx, name, &api.ListRRsetsParams{Name: name, Limit: 1000})))
	if err != nil {
		return r, err
	}

	d.Revision = list.Items[i].Revision
	d.Spec, err = json.Marshal(struct {
		Name    string      `json:"name"`
		Records int         `json:"records"`
		Apex    []api.RRset `json:"apex"`
	}{apex.String(), list.Items[i].Records, top.Items})

	for j := range cfg.Services {
		s := &cfg.Services[j]
		if slices.ContainsFunc(s.Owners(), func(n dnszone.Name) bool { return n.Under(apex) }) {
			r.Services = append(r.Services, s.ID())
		}
	}
	return r, err
}

// setReferences fills in Uses and UsedBy.
func (d *objectDescription) setReferences(cfg *policy.Config, kind string, covered cmdutil.Coverage) {
	var pools []string
	for _, p := range covered.Pools {
		pools = append(pools, "pool/"+p)
	}

	switch kind {
	case policy.TargetService:
		d.Uses = append(d.Uses, pools...)
		return
	case policy.TargetRegion, "monitor", policy.TargetEndpoint, policy.TargetAddress:
		d.UsedBy = append(d.UsedBy, pools...)
	case policy.TargetPool:
		d.Uses = append(d.Uses, poolDependencies(cfg, d.Object)...)
	}

	for _, s := range covered.Services {
		d.UsedBy = append(d.UsedBy, "service/"+s)
	}
}

// poolDependencies returns the IDs of the regions and monitors that a pool's endpoints use.
func poolDependencies(cfg *policy.Config, object string) (list []string) {
	for i := range cfg.Pools {
		p := &cfg.Pools[i]
		if "pool/"+p.Name != object {
			continue
		}

		for _, r := range cfg.Regions {
			if slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.RegionOr(p) == r.Name }) {
				list = append(list, "region/"+r.Name)
			}
		}

		for _, m := range cfg.Monitors {
			if slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return cmdutil.CheckedBy(p, &e, m.Name) }) {
				list = append(list, "monitor/"+m.Name)
			}
		}
	}

	return list
}

// loadHealth fetches the health of the endpoints that the object covers. For a monitor, it keeps only that monitor's
// checks.
func (d *objectDescription) loadHealth(
	ctx context.Context, c *cmdutil.Connection, kind, name string, covered cmdutil.Coverage,
) error {
	if d.singleEndpoint {
		h, _, err := cmdutil.Decode[api.EndpointHealth](cmdutil.ReadResponse(c.GetHealth(ctx, name)))
		d.Health = append(d.Health, h)
		return err
	}

	if len(covered.Endpoints) == 0 {
		return nil
	}

	list, _, err := cmdutil.Decode[api.HealthList](cmdutil.ReadResponse(c.ListHealth(ctx, nil)))
	for _, h := range list.Items {
		if !covered.Covers(h.Endpoint) {
			continue
		}
		if kind == "monitor" {
			h.Checks = slices.DeleteFunc(h.Checks, func(c api.CheckHealth) bool { return c.Monitor != name })
		}
		d.Health = append(d.Health, h)
	}

	return err
}

// loadControls fetches the controls that target the object or any endpoint that it covers.
func (d *objectDescription) loadControls(ctx context.Context, c *cmdutil.Connection, cfg *policy.Config, covered cmdutil.Coverage) error {
	list, _, err := cmdutil.Decode[api.ControlList](cmdutil.ReadResponse(c.ListControls(ctx)))
	for _, v := range list.Items {
		on, e := cmdutil.CoverageOfControl(cfg, v)
		if v.Target == d.Object || (e == nil && slices.ContainsFunc(on.Endpoints, covered.Covers)) {
			d.Controls = append(d.Controls, v)
		}
	}
	return err
}

// sampleCountries are the countries for which describe shows answers, one per continent.
var sampleCountries = []string{"US", "BR", "DE", "ZA", "SG", "AU"}

// maxDescribedServices limits the number of services for which describe shows answers.
const maxDescribedServices = 4

// loadAnswers fetches each service's current answers for the sample countries. It tries AAAA only if there is no A
// answer.
func (d *objectDescription) loadAnswers(ctx context.Context, c *cmdutil.Connection, services []string) error {
	for _, s := range services[:min(len(services), maxDescribedServices)] {
		for _, typ := range []string{"A", "AAAA"} {
			found := false
			for _, country := range sampleCountries {
				clients := "country/" + country
				e, _, err := cmdutil.Decode[api.Explanation](cmdutil.ReadResponse(c.Explain(ctx, &api.ExplainParams{Name: s, Type: typ, Client: clients}, cmdutil.WithHeader("Accept", "application/json"))))
				if err != nil {
					return err
				}
				for _, part := range e.Distribution {
					found = found || len(part.Answers) > 0
					d.Answers = append(d.Answers, countryAnswer{s, typ, clients, part.Probability, part.Answers, part.Endpoints})
				}
			}

			if found {
				break
			}
		}
	}

	return nil
}

// completeDescribe completes the one argument of meridian describe.
func completeDescribe(g *cmdutil.GlobalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return completeObject(g)(cmd, nil, prefix)
	}
}

// completeObject completes KIND/NAME.
func completeObject(g *cmdutil.GlobalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		kind, _, ok := strings.Cut(prefix, "/")
		if !ok {
			return cmdutil.FilterByPrefix([]string{"region/", "pool/", "endpoint/", "service/", "zone/", "monitor/"}, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}

		from := kindNames(kind)
		if kind == policy.TargetEndpoint {
			from = endpointNames
		}

		names := g.Completions(cmd.Context(), from)
		for i := range names {
			names[i] = kind + "/" + names[i]
		}
		return cmdutil.FilterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
