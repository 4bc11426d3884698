package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/accesscmd"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// getKinds lists the resource kinds that get prints, other than config, records and latency.
var getKinds = func() []resourceKind {
	list := statusKinds
	for _, o := range policy.ObjectKinds {
		if slices.ContainsFunc(statusKinds, func(k resourceKind) bool { return k.name == o.Path }) {
			continue
		}

		k, ok := objectColumns[o.Path]
		if !ok {
			k = resourceKind{heading: []string{"NAME", "CONTENT"}, rows: genericRows(o)}
		}

		k.name = o.Path
		k.list = func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.Get(ctx, o.Path) }
		k.get = func(c *cmdutil.Connection, ctx context.Context, n string) (*http.Response, error) {
			return c.Get(ctx, o.Path, n)
		}
		list = append(list, k)
	}

	return list
}()

// objectColumns holds the table layouts of configuration objects, by API path. Other objects use genericRows.
var objectColumns = map[string]resourceKind{
	"regions": {
		heading: []string{"NAME", "PLACE", "PROVIDER", "AZS"},
		rows: rowPerItem(func(r policy.Region) []string {
			return []string{
				r.Name, cmdutil.OrDash(placeText(r.Place)), cmdutil.OrDash(r.Provider), cmdutil.OrDash(strings.Join(r.AZs, ",")),
			}
		}),
		health: endpointCounts(func(h api.PoolHealth) (string, api.EndpointState, *api.StateLabel) {
			return h.Region, h.RegionState, h.RegionLabel
		}),
	},
	"monitors": {
		heading: []string{"NAME", "CHECK", "INTERVAL", "TIMEOUT", "FALL", "RISE"},
		rows: rowPerItem(func(m monitor.Monitor) []string {
			d := m.WithDefaults()
			if m.Signal != nil {
				return []string{m.Name, d.Text(), "-", "-", "-", "-"}
			}
			return []string{m.Name, d.Text(), d.Interval.String(), d.Timeout.String(), strconv.Itoa(d.Fall), strconv.Itoa(d.Rise)}
		}),
	},
	"pools": {
		heading: []string{"NAME", "REGION", "MONITOR", "ENDPOINTS", "NEEDS"},
		rows: rowPerItem(func(p policy.Pool) []string {
			return []string{p.Name, cmdutil.OrDash(p.Region), cmdutil.OrDash(p.Monitor), strconv.Itoa(len(p.Endpoints)), minAvailableText(&p)}
		}),
		detail: printPoolEndpoints,
		health: endpointCounts(func(h api.PoolHealth) (string, api.EndpointState, *api.StateLabel) {
			return h.Pool, h.PoolState, h.PoolLabel
		}),
	},
	"services": {
		heading: []string{"NAME", "TTL", "STEERING"},
		rowsAt: func(level int) rowsFunc {
			return rowPerItem(func(s policy.Service) []string {
				name := cmdutil.WithUnicodeName(s.ID())
				if n := len(s.Owners()) - 1; n > 0 {
					name += fmt.Sprintf(" +%d", n)
				}
				return []string{name, ttlText(s.TTLRange(level)), serviceSteeringText(&s)}
			})
		},
		health: serviceHealth,
	},
	"providers": {
		heading: []string{"NAME", "DOWN WHEN"},
		rows: rowPerItem(func(p policy.Provider) []string {
			when := ""
			if p.DownWhen > 0 {
				when = p.DownWhen.String()
			}
			return []string{p.Name, cmdutil.OrDash(when)}
		}),
	},
	"zone-transfers": transferColumns,
	"templates": {
		heading: []string{"NAME", "STEERING"},
		rows:    rowPerItem(func(v policy.Template) []string { return []string{v.Name, steeringText(&v.Steer)} }),
	},
	"safety-rules": {
		heading: []string{"NAME", "SERVICE", "WANTS", "APPLIES TO"},
		rows: rowPerItem(func(r policy.SafetyRule) []string {
			return []string{r.Name, cmp.Or(r.Service.String(), "every service"), ruleRequirementsText(&r), cmp.Or(strings.Join(r.AppliesTo, ","), "operator,drill")}
		}),
	},
	"places": {
		heading: []string{"NETWORK", "PLACE", "CITY", "SUBDIVISION", "COUNTRY", "CONTINENT"},
		rows: rowPerItem(func(o location.Override) []string {
			return []string{o.ID(), cmdutil.OrDash(placeText(o.Place)), cmdutil.OrDash(o.City), cmdutil.OrDash(o.Subdivision), cmdutil.OrDash(o.Country), cmdutil.OrDash(o.Continent)}
		}),
	},
}

// genericRows returns a resourceKind.rows function that shows each object's name and its other fields as JSON.
func genericRows(o policy.ObjectKind) func([]json.RawMessage) ([][]string, error) {
	return func(items []json.RawMessage) ([][]string, error) {
		var rows [][]string
		for _, item := range items {
			v := o.New()
			if err := json.Unmarshal(item, v); err != nil {
				return nil, err
			}

			var fields map[string]any
			if err := json.Unmarshal(item, &fields); err != nil {
				return nil, err
			}

			delete(fields, "name")
			delete(fields, "owner") // has its own column
			text, err := json.Marshal(fields)
			if err != nil {
				return nil, err
			}
			rows = append(rows, []string{o.NameOf(v), string(text)})
		}

		return rows, nil
	}
}

// statusKinds lists the resource kinds that are not configuration objects, and notifications, which are shown with
// their delivery status.
var statusKinds = []resourceKind{
	{
		name: "notifications",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) {
			return c.ListNotifications(ctx)
		},

		heading: accesscmd.ReceiverHeading,
		rows:    rowPerItem(accesscmd.ReceiverRow),
	},
	{
		name: "revisions",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) {
			return c.ListRevisions(ctx, nil)
		},

		heading: revisionHeading,
		rows:    rowPerItem(revisionRow),
	},
	{
		name: "zones",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListZones(ctx) },
		get: func(c *cmdutil.Connection, ctx context.Context, n string) (*http.Response, error) {
			return c.GetZone(ctx, n)
		},

		heading:         []string{"ZONE", "RECORDS", "REVISION", "DNSSEC"},
		defaultLastCell: "unsigned",
		rows: rowPerItem(func(z api.ZoneSummary) []string {
			return []string{cmdutil.WithUnicodeName(z.Name), strconv.Itoa(z.Records), strconv.FormatUint(z.Revision, 10), cmp.Or(z.Dnssec, "unsigned")}
		}),
		detail: printZoneRecords,
	},
	{
		name: "controls",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListControls(ctx) },
		get: func(c *cmdutil.Connection, ctx context.Context, n string) (*http.Response, error) {
			return c.GetControl(ctx, n)
		},

		heading: controlHeading,
		rows:    rowPerItem(controlRow),
		detail:  printControlAndWindow,
	},
	windowsKind,
	primariesKind,
	{
		name: "health", items: "servers",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) {
			return c.ListHealth(ctx, nil)
		},
		get: func(c *cmdutil.Connection, ctx context.Context, n string) (*http.Response, error) {
			return c.GetHealth(ctx, n)
		},

		heading:         []string{"SERVER", "REGION", "HEALTH", "STATE", "SEEN BY", "SINCE", "ADDRESS", "NOTE"},
		defaultLastCell: "-",
		minWidth:        130, // a cut name or address is useless in an incident
		rows: rowPerItem(func(h api.EndpointHealth) []string {
			since := sinceText(stateSince(h))
			return []string{policy.EndpointPath(h.Endpoint), cmdutil.OrDash(h.Region), measuredStatusText(h), string(h.Effective), agreementText(h), since, cmdutil.OrDash(strings.Join(h.Addresses, ",")), healthNote(h)}
		}),
		detail: printEndpointHealth,
		footer: printHealthWarnings,
	},
	{
		name: "loads",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListLoad(ctx) },

		heading: []string{"TARGET", "LOAD", "SINCE", "UNTIL"}, // times are UTC, by the cluster's clock
		rows: rowPerItem(func(l api.Load) []string {
			return []string{l.Target, cmdutil.FormatFloat(l.Value), cmdutil.FormatTime(l.At), cmdutil.FormatTime(l.ExpiresAt)}
		}),
	},
	sourcesKind,
	{
		name: "signals",
		list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListSignals(ctx) },
		get: func(c *cmdutil.Connection, ctx context.Context, n string) (*http.Response, error) {
			return c.GetSignal(ctx, n)
		},

		heading: []string{"NAME", "STATUS", "BY", "SINCE", "UNTIL", "REASON"}, // times are UTC, by the cluster's clock
		rows: rowPerItem(func(v api.Signal) []string {
			status := string(v.Status)
			if v.Stale {
				status += " (stale)"
			}
			return []string{v.Name, status, cmp.Or(v.ActorName, v.Actor, "-"), cmdutil.FormatTime(v.At), cmdutil.FormatTime(v.StaleAt), cmdutil.OrDash(v.Reason)}
		}),
	},
	{
		name:    "secrets",
		list:    func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListSecrets(ctx) },
		heading: []string{"NAME"},
		rows:    rowPerItem(func(s api.SecretName) []string { return []string{s.Name} }),
	},
}

var controlHeading = []string{"ID", "ACTION", "TARGET", "STATE", "BY", "SINCE", "UNTIL", "REASON"} // times are UTC, by the cluster's clock

// controlRow returns a control's table row, with its phase, TTL window and handovers condensed into one state.
func controlRow(v api.Control) []string {
	until := "no end"
	if !v.ExpiresAt.IsZero() {
		until = cmdutil.FormatDay(v.ExpiresAt, "15:04Z")
	}

	state := string(v.Window.State)
	if v.Window.State == api.WindowStateDrained && v.Action != "drain" && v.Action != "force-down" {
		state = "published" // this action does not itself remove endpoints from answers
	}

	for _, h := range v.Handovers { // one state for all; meridian get primaries shows each
		state = handoverStateText(h)
	}

	if v.Phase != "in-force" {
		state = string(v.Phase)
	}

	action := v.Action
	simulated := v.Action == "force-down" && v.Drill != ""
	if simulated {
		action = "simulated outage"
	}

	switch label := v.Label; {
	case label == nil, label.Tone == "drained" && v.Failover == "":
	case simulated, state == "drained", state == "published":
		state = label.Text
	default:
		state += "; " + label.Text
	}

	if v.GaveWay {
		state = "gave way"
	} else if len(v.Outages) > 0 {
		state += ", service down"
	}

	if v.Kept != nil && (v.Ramp != nil || v.Action == "share") {
		state += fmt.Sprintf(", keeps %d %%", *v.Kept)
	}

	switch {
	case v.PartlyEffective:
		state += ", partly without effect"
	case v.Ineffective != "":
		state += ", without effect"
	case len(v.Escaped) > 0:
		state += ", " + cmdutil.CountText(len(v.Escaped), "server") + " escaped"
	}

	target := v.Target
	if len(v.Also) > 0 {
		target += fmt.Sprintf(" (+%d)", len(v.Also))
	}
	return []string{v.Id, action, target, state, cmp.Or(v.ActorName, v.Actor), cmdutil.FormatDay(v.CreatedAt, "15:04Z"), until, v.Reason}
}

// ruleRequirementsText lists what a safety rule requires.
func ruleRequirementsText(r *policy.SafetyRule) string {
	return strings.Join(r.Requirements(), "; ")
}

// placeText formats a place as its IATA code, cloud region or coordinates.
func placeText(p *location.Place) string {
	switch {
	case p == nil:
		return ""
	case p.IATA != "":
		return p.IATA
	case p.Cloud != "":
		return p.Cloud
	case p.Lat != nil && p.Lon != nil:
		return fmt.Sprintf("%g,%g", *p.Lat, *p.Lon)
	}

	return ""
}

// serviceSteeringText formats the trees of both sides of a service on one line.
func serviceSteeringText(s *policy.Service) string {
	var parts []string
	for side, inside := range s.Sides {
		text := steeringText(&side.Steer)
		if inside {
			text = "inside: " + text
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// steeringText formats a steering tree on one line: nearest(web-us-east, failover(web-eu, web-us-east)).
func steeringText(s *policy.Steering) string {
	name, children := s.Kind()
	switch name {
	case policy.BranchPool:
		return s.Pool
	case policy.BranchTemplate:
		return "template " + s.Template
	}

	var parts []string
	for i := range children {
		b := &children[i]
		child := &b.Steering
		if b.To != nil {
			child = b.To
		}

		text := steeringText(child)
		if b.Weight != nil {
			text += fmt.Sprintf(" weight %d", *b.Weight)
		}
		if b.Bias != 0 {
			text += fmt.Sprintf(" bias %+d", b.Bias)
		}
		if name == policy.BranchGeo {
			text = matchText(b.Match) + ": " + text
		}
		parts = append(parts, text)
	}

	return name + "(" + strings.Join(parts, ", ") + ")"
}

// matchText formats the client selectors of a geo branch.
func matchText(m *policy.Match) string {
	if m == nil {
		return "default"
	}

	var parts []string
	for _, c := range m.CIDRs {
		parts = append(parts, c.String())
	}
	for _, n := range m.ASNs {
		parts = append(parts, fmt.Sprintf("AS%d", n))
	}

	return strings.Join(slices.Concat(parts, m.Subdivisions, m.Countries, m.Continents), "/")
}

// ttlText formats a TTL in seconds, or its bounds if it varies.
func ttlText(t policy.TTL) string {
	if t.Fixed() {
		return strconv.Itoa(int(t.Max))
	}
	return fmt.Sprintf("%d-%d", t.Min, t.Max)
}

// minAvailableText formats the number of available endpoints that a pool requires.
func minAvailableText(p *policy.Pool) string {
	n := strconv.Itoa(p.MinAvailable.Of(len(p.Endpoints)))
	if p.MinAvailable.Share != 0 {
		return fmt.Sprintf("%s (%v)", n, p.MinAvailable)
	}
	return n
}
