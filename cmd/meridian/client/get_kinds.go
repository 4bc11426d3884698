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

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// getKinds lists the resource kinds that get prints, other than config, records and latency.
var getKinds = func() []kind {
	list := otherKinds
	for _, o := range policy.ObjectKinds {
		if slices.ContainsFunc(otherKinds, func(k kind) bool { return k.name == o.Path }) {
			continue
		}
		k, ok := objectColumns[o.Path]
		if !ok {
			k = kind{heading: []string{"NAME", "CONTENT"}, rows: contents(o)}
		}
		k.name = o.Path
		k.list = func(c *client, ctx context.Context) (*http.Response, error) { return c.get(ctx, o.Path) }
		k.one = func(c *client, ctx context.Context, n string) (*http.Response, error) { return c.get(ctx, o.Path, n) }
		list = append(list, k)
	}
	return list
}()

// objectColumns holds the table layouts of configuration objects, by API path. Other objects use genericRows.
var objectColumns = map[string]kind{
	"regions": {
		heading: []string{"NAME", "PLACE", "PROVIDER", "AZS"},
		rows: each(func(r policy.Region) []string {
			return []string{r.Name, orDash(placeText(r.Place)), orDash(r.Provider), orDash(strings.Join(r.AZs, ","))}
		}),
	},
	"monitors": {
		heading: []string{"NAME", "CHECK", "INTERVAL", "TIMEOUT", "FALL", "RISE"},
		rows: each(func(m policy.Monitor) []string {
			d := m.WithDefaults()
			if m.Signal != nil {
				return []string{m.Name, d.Text(), "-", "-", "-", "-"}
			}
			return []string{m.Name, d.Text(), d.Interval.String(), d.Timeout.String(), strconv.Itoa(d.Fall), strconv.Itoa(d.Rise)}
		}),
	},
	"pools": {
		heading: []string{"NAME", "REGION", "MONITOR", "ENDPOINTS", "NEEDS"},
		rows: each(func(p policy.Pool) []string {
			return []string{p.Name, orDash(p.Region), orDash(p.Monitor), strconv.Itoa(len(p.Endpoints)), needs(&p)}
		}),
		detail: poolDetail,
	},
	"services": {
		heading: []string{"NAME", "TTL", "STEERING"},
		rows: each(func(s policy.Service) []string {
			name := both(s.ID())
			if n := len(s.Owners()) - 1; n > 0 {
				name += fmt.Sprintf(" +%d", n)
			}
			return []string{name, ttlText(s.TTLRange()), steerText(&s.Steer)}
		}),
	},
	"providers": {
		heading: []string{"NAME", "DOWN WHEN"},
		rows: each(func(p policy.Provider) []string {
			when := ""
			if p.DownWhen > 0 {
				when = p.DownWhen.String()
			}
			return []string{p.Name, orDash(when)}
		}),
	},
	"zone-transfers": transferColumns,
	"templates": {
		heading: []string{"NAME", "STEERING"},
		rows:    each(func(v policy.Template) []string { return []string{v.Name, steerText(&v.Steer)} }),
	},
	"safety-rules": {
		heading: []string{"NAME", "SERVICE", "WANTS", "APPLIES TO"},
		rows: each(func(r policy.SafetyRule) []string {
			return []string{r.Name, cmp.Or(r.Service.String(), "every service"), wantsText(&r), cmp.Or(strings.Join(r.AppliesTo, ","), "operator,drill")}
		}),
	},
	"places": {
		heading: []string{"NETWORK", "PLACE", "CITY", "SUBDIVISION", "COUNTRY", "CONTINENT"},
		rows: each(func(o policy.PlaceOverride) []string {
			return []string{o.ID(), orDash(placeText(o.Place)), orDash(o.City), orDash(o.Subdivision), orDash(o.Country), orDash(o.Continent)}
		}),
	},
}

// genericRows returns a resourceKind.rows function that shows each object's name and the start of its other fields as
// JSON.
func contents(o policy.ObjectKind) func([]json.RawMessage) ([][]string, error) {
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
			text, err := json.Marshal(fields)
			if err != nil {
				return nil, err
			}
			const most = 100
			if runes := []rune(string(text)); len(runes) > most {
				text = []byte(string(runes[:most]) + "…")
			}
			rows = append(rows, []string{o.NameOf(v), string(text)})
		}
		return rows, nil
	}
}

// statusKinds lists the resource kinds that are not configuration objects, and notifications, which are shown with
// their delivery status.
var otherKinds = []kind{
	{
		name: "notifications",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListNotifications(ctx) },

		heading: receiverHeading,
		rows:    each(receiverRow),
	},
	{
		name: "revisions",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListRevisions(ctx, nil) },

		heading: revisionHeading,
		rows:    each(revisionRow),
	},
	{
		name: "zones",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListZones(ctx) },
		one:  func(c *client, ctx context.Context, n string) (*http.Response, error) { return c.GetZone(ctx, n) },

		heading: []string{"ZONE", "RECORDS", "REVISION", "DNSSEC"},
		usual:   "unsigned",
		rows: each(func(z api.ZoneSummary) []string {
			return []string{both(z.Name), strconv.Itoa(z.Records), strconv.FormatUint(z.Revision, 10), cmp.Or(z.Dnssec, "unsigned")}
		}),
		detail: zoneDetail,
	},
	{
		name: "controls",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListControls(ctx) },
		one:  func(c *client, ctx context.Context, n string) (*http.Response, error) { return c.GetControl(ctx, n) },

		heading: controlHeading,
		rows:    each(controlRow),
		detail:  controlDetail,
	},
	windowsKind,
	primariesKind,
	{
		name: "health",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListHealth(ctx, nil) },
		one:  func(c *client, ctx context.Context, n string) (*http.Response, error) { return c.GetHealth(ctx, n) },

		heading: []string{"ENDPOINT", "REGION", "MEASURED", "EFFECTIVE", "CIRCUIT", "AGREE", "SINCE", "CONTROLS"},
		rows: each(func(h api.EndpointHealth) []string {
			since := "-"
			if !h.Since.IsZero() {
				since = h.Since.UTC().Format("Jan 2 15:04:05Z")
			}
			return []string{strings.TrimPrefix(h.Endpoint, "endpoint/"), orDash(h.Region), measuredText(h), string(h.Effective), circuits(h), agreeing(h), since, orDash(strings.Join(h.Controls, ","))}
		}),
		detail: healthDetail,
		below:  unresolvedNames,
	},
	{
		name: "loads",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListLoad(ctx) },

		heading: []string{"TARGET", "LOAD", "SINCE", "UNTIL"}, // times are UTC, by the cluster's clock
		rows: each(func(l api.Load) []string {
			return []string{l.Target, decimal(l.Value), second(l.At), second(l.ExpiresAt)}
		}),
	},
	{
		name: "signals",
		list: func(c *client, ctx context.Context) (*http.Response, error) { return c.ListSignals(ctx) },
		one:  func(c *client, ctx context.Context, n string) (*http.Response, error) { return c.GetSignal(ctx, n) },

		heading: []string{"NAME", "STATUS", "BY", "SINCE", "UNTIL", "REASON"}, // times are UTC, by the cluster's clock
		rows: each(func(v api.Signal) []string {
			status := string(v.Status)
			if v.Stale {
				status += " (stale)"
			}
			return []string{v.Name, status, cmp.Or(v.ActorName, v.Actor, "-"), second(v.At), second(v.StaleAt), orDash(v.Reason)}
		}),
	},
	{
		name:    "secrets",
		list:    func(c *client, ctx context.Context) (*http.Response, error) { return c.ListSecrets(ctx) },
		heading: []string{"NAME"},
		rows:    each(func(s api.SecretName) []string { return []string{s.Name} }),
	},
}

var controlHeading = []string{"ID", "ACTION", "TARGET", "STATE", "BY", "SINCE", "UNTIL", "REASON"} // times are UTC, by the cluster's clock

func controlRow(v api.Control) []string {
	until := "lifted"
	if !v.ExpiresAt.IsZero() {
		until = v.ExpiresAt.UTC().Format("Jan 2 15:04Z")
	}
	state := string(v.Window.State)
	if v.Window.State == api.WindowStateDrained && v.Action != "drain" && v.Action != "force-down" {
		state = "published" // this action does not itself remove endpoints from answers
	}
	for _, h := range v.Handovers { // one state for all; meridian get primaries shows each
		state = handoverState(h)
	}
	if v.Phase != "in-force" {
		state = string(v.Phase)
	}
	if v.GaveWay {
		state = "gave way"
	} else if len(v.Outages) > 0 {
		state += ", service down"
	}
	if v.Kept != nil && (v.Ramp != nil || v.Action == "share") {
		state += fmt.Sprintf(", keeps %d %%", *v.Kept)
	}
	return []string{v.Id, v.Action, v.Target, state, cmp.Or(v.ActorName, v.Actor), v.CreatedAt.UTC().Format("Jan 2 15:04Z"), until, v.Reason}
}

// ruleRequirementsText lists what a safety rule requires.
func wantsText(r *policy.SafetyRule) string {
	return strings.Join(r.Wants(), "; ")
}

// placeText formats a place as its IATA code, cloud region or coordinates.
func placeText(p *policy.Place) string {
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

// steeringText formats a steering tree on one line: nearest(web-us-east, failover(web-eu, web-us-east)).
func steerText(s *policy.Steering) string {
	name, children := s.Kind()
	switch name {
	case "pool":
		return s.Pool
	case "template":
		return "template " + s.Template
	}
	var parts []string
	for i := range children {
		b := &children[i]
		child := &b.Steering
		if b.To != nil {
			child = b.To
		}
		text := steerText(child)
		if b.Weight != nil {
			text += fmt.Sprintf(" weight %d", *b.Weight)
		}
		if b.Bias != 0 {
			text += fmt.Sprintf(" bias %+d", b.Bias)
		}
		if name == "geo" {
			text = matchText(b.Match) + ": " + text
		}
		parts = append(parts, text)
	}
	return name + "(" + strings.Join(parts, ", ") + ")"
}

// matchText formats the first three client selectors of a geo branch.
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
	parts = slices.Concat(parts, m.Subdivisions, m.Countries, m.Continents)
	if len(parts) > 3 {
		parts = append(parts[:3], "…")
	}
	return strings.Join(parts, "/")
}

// ttlText formats a TTL in seconds, or its bounds if it varies.
func ttlText(t policy.TTL) string {
	if t.Fixed() {
		return strconv.Itoa(int(t.Max))
	}
	return fmt.Sprintf("%d-%d", t.Min, t.Max)
}

// minAvailableText formats the number of available endpoints that a pool requires.
func needs(p *policy.Pool) string {
	n := strconv.Itoa(p.MinAvailable.Of(len(p.Endpoints)))
	if p.MinAvailable.Share != 0 {
		return fmt.Sprintf("%s (%v)", n, p.MinAvailable)
	}
	return n
}
