package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// describableForms lists the object IDs that describe accepts, for help and errors.
const describableForms = "region/NAME, pool/NAME, endpoint/POOL/NAME, service/NAME, zone/NAME or monitor/NAME"

func describeCommand(g *globalFlags) *cobra.Command {
	var w *watcher
	c := &cobra.Command{
		Use:   "describe OBJECT",
		Short: "Show one object in detail",
		Long: `Show an object's configuration and revision, what uses it, its endpoints' health with each
vantage's vote, and its controls. For services that use it, also show the current answers
for clients in a sample of countries.

A drain is publishing while nodes update their answers, draining until its TTL window
closes, and then drained. It is incomplete while a node is unreachable, and "gave way" while
its target is served because nothing else works. For a database's primary, "lowering" waits
for a lower TTL, "switching" has asked for a promotion, and "waiting for a primary" waits
for you or the database to promote another server.

OBJECT is control/ID or one of
  ` + describableForms + `.`,
		Example: `  meridian describe pool/web-us-east
  meridian describe endpoint/web-us-east/a
  meridian describe service/www.example.com -o json
  meridian describe control/c17
  meridian describe region/us-east -w`,
		Args: exactlyOneArg("OBJECT", describableForms), ValidArgsFunction: completeDescribe(g),
		RunE: func(cmd *cobra.Command, args []string) error {
			return w.run(cmd, g, func() error {
				conn, err := g.connect()
				if err != nil {
					return err
				}
				if id, ok := strings.CutPrefix(args[0], "control/"); ok {
					return describeControl(cmd, g, conn, id)
				}

				d, err := describeObject(cmd.Context(), conn, args[0])
				if err != nil {
					return err
				}
				if done, err := g.printStructuredValue(cmd.OutOrStdout(), d); done || err != nil {
					return err
				}
				return d.print(cmd)
			})
		},
	}

	w = addWatchFlag(c)
	return c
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
func describeObject(ctx context.Context, conn *apiClient, object string) (*objectDescription, error) {
	kind, name, _ := strings.Cut(object, "/")
	if name == "" {
		return nil, fmt.Errorf("%q is not a valid object; give both its kind and its name, in one of these forms: %s", object, describableForms)
	}

	cfg, err := conn.config(ctx)
	if err != nil {
		return nil, err
	}

	d := &objectDescription{Object: object, Uses: []string{}, UsedBy: []string{}, Health: []api.EndpointHealth{}, Controls: []api.Control{}, Answers: []countryAnswer{}}
	var covered coverage
	switch kind {
	case "region":
		err = d.loadSpec(conn.GetRegion(ctx, name))
		covered, _ = coverageOf(&cfg, object)
	case "pool":
		err = d.loadSpec(conn.GetPool(ctx, name))
		covered, _ = coverageOf(&cfg, object)
	case "endpoint":
		d.singleEndpoint = true
		err = d.loadEndpoint(ctx, conn, name)
		covered, _ = coverageOf(&cfg, object)
	case "service":
		err = d.loadSpec(conn.GetService(ctx, name))
		covered = d.serviceCoverage(&cfg)
	case "monitor":
		err = d.loadSpec(conn.GetMonitor(ctx, name))
		covered = coverageWhere(&cfg, object, func(_ *policy.Region, p *policy.Pool, e *policy.Endpoint) bool { return checkedBy(p, e, name) })
	case "zone":
		covered, err = d.loadZone(ctx, conn, &cfg, name)
	default:
		return nil, fmt.Errorf("cannot describe %q; use %s", object, describableForms)
	}

	if k, ok := findKind(kind); ok && isErrorKind(err, "not-found") {
		return nil, k.withAvailableNames(ctx, conn, err)
	}
	if err != nil {
		return nil, err
	}

	d.setReferences(&cfg, kind, covered)
	if err := d.loadHealth(ctx, conn, kind, name, covered); err != nil {
		return nil, err
	}

	d.Detection = detectionTimeOf(&cfg, object, d.Health)
	if err := d.loadControls(ctx, conn, &cfg, covered); err != nil {
		return nil, err
	}
	return d, d.loadAnswers(ctx, conn, covered.services)
}

// loadSpec sets the object's spec and revision from an API response.
func (d *objectDescription) loadSpec(res *http.Response, err error) error {
	r, err := readResponse(res, err)
	if err != nil {
		return err
	}
	d.Spec = r.body
	d.Revision, _ = strconv.ParseUint(unquoteETag(r.revision()), 10, 64)
	return nil
}

// loadEndpoint fetches the pool of POOL/NAME and sets the spec to that endpoint's.
func (d *objectDescription) loadEndpoint(ctx context.Context, c *apiClient, name string) error {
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
		names = append(names, "endpoint/"+pool+"/"+e.Name)
	}

	return fmt.Errorf("there is no endpoint %q in pool %s; available: %s", endpoint, pool, shortList(names))
}

// serviceCoverage returns the pools and endpoints that the described service uses.
func (d *objectDescription) serviceCoverage(cfg *policy.Config) coverage {
	var s policy.Service
	if json.Unmarshal(d.Spec, &s) != nil {
		return coverage{}
	}
	pools := slices.Collect(cfg.PoolsOf(&s))
	r := coverageWhere(cfg, d.Object, func(_ *policy.Region, p *policy.Pool, _ *policy.Endpoint) bool { return slices.Contains(pools, p.Name) })
	r.services = []string{s.ID()}
	return r
}

// loadZone sets the spec to the zone's apex records, and returns the services that have a name in the zone.
func (d *objectDescription) loadZone(ctx context.Context, c *apiClient, cfg *policy.Config, name string) (r coverage, err error) {
	list, _, err := decode[api.ZoneList](readResponse(c.ListZones(ctx)))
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
		return r, fmt.Errorf("there is no zone %q; available: %s", name, cmp.Or(shortList(names), "none"))
	}

	top, _, err := decode[api.RRsetPage](readResponse(c.ListRRsets(ctx, name, &api.ListRRsetsParams{Name: name, Limit: 1000})))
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
			r.services = append(r.services, s.ID())
		}
	}
	return r, err
}

// setReferences fills in Uses and UsedBy.
func (d *objectDescription) setReferences(cfg *policy.Config, kind string, covered coverage) {
	var pools []string
	for _, p := range covered.pools {
		pools = append(pools, "pool/"+p)
	}

	switch kind {
	case "service":
		d.Uses = append(d.Uses, pools...)
		return
	case "region", "monitor", "endpoint":
		d.UsedBy = append(d.UsedBy, pools...)
	case "pool":
		d.Uses = append(d.Uses, poolDependencies(cfg, d.Object)...)
	}

	for _, s := range covered.services {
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
			if slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return checkedBy(p, &e, m.Name) }) {
				list = append(list, "monitor/"+m.Name)
			}
		}
	}

	return list
}

// loadHealth fetches the health of the endpoints that the object covers. For a monitor, it keeps only that monitor's
// checks.
func (d *objectDescription) loadHealth(ctx context.Context, c *apiClient, kind, name string, covered coverage) error {
	if d.singleEndpoint {
		h, _, err := decode[api.EndpointHealth](readResponse(c.GetHealth(ctx, name)))
		d.Health = append(d.Health, h)
		return err
	}

	if len(covered.endpoints) == 0 {
		return nil
	}

	list, _, err := decode[api.HealthList](readResponse(c.ListHealth(ctx, nil)))
	for _, h := range list.Items {
		if !covered.covers(h.Endpoint) {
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
func (d *objectDescription) loadControls(ctx context.Context, c *apiClient, cfg *policy.Config, covered coverage) error {
	list, _, err := decode[api.ControlList](readResponse(c.ListControls(ctx)))
	for _, v := range list.Items {
		on, e := coverageOf(cfg, v.Target)
		if v.Target == d.Object || (e == nil && slices.ContainsFunc(on.endpoints, covered.covers)) {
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
func (d *objectDescription) loadAnswers(ctx context.Context, c *apiClient, services []string) error {
	for _, s := range services[:min(len(services), maxDescribedServices)] {
		for _, typ := range []string{"A", "AAAA"} {
			found := false
			for _, country := range sampleCountries {
				clients := "country/" + country
				e, _, err := decode[api.Explanation](readResponse(c.Explain(ctx, &api.ExplainParams{Name: s, Type: typ, Client: clients}, withHeader("Accept", "application/json"))))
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
func completeDescribe(g *globalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return completeObject(g)(cmd, nil, prefix)
	}
}

// completeObject completes KIND/NAME.
func completeObject(g *globalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		kind, _, ok := strings.Cut(prefix, "/")
		if !ok {
			return filterByPrefix([]string{"region/", "pool/", "endpoint/", "service/", "zone/", "monitor/"}, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}

		from := kindNames(kind)
		if kind == "endpoint" {
			from = endpointNames
		}

		names := g.completions(cmd.Context(), from)
		for i := range names {
			names[i] = kind + "/" + names[i]
		}
		return filterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
