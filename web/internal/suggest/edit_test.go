package suggest_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// fleet has two services that share their monitor and a server.
const fleet = `
regions: [{name: us, place: {iata: IAD}}, {name: eu, place: {iata: FRA}}]
monitors: [{name: web, https: {host: example.com, path: /up, body: {contains: ok}}, interval: 7s}]
pools:
  - {name: www-us, region: us, monitor: web, endpoints: [{name: a, address: 192.0.2.1, weight: 5}, {name: b, address: 192.0.2.2, weight: 5}]}
  - {name: www-eu, region: eu, monitor: web, endpoints: [{name: a, address: 192.0.2.3}]}
  - {name: api-us, region: us, monitor: web, endpoints: [{name: a, address: 192.0.2.1}]}
services:
  - {name: www.example.com, ttl: {max: 60, min: 10}, steer: {nearest: [{pool: www-us}, {pool: www-eu}]}}
  - {name: api.example.com, ttl: 90, steer: {pool: api-us}}
`

type rig struct {
	t       *testing.T
	handler http.Handler
	cluster func() suggest.Cluster
}

// formerTTL is the window of a node that has given out 192.0.2.2 with a TTL of 60.
func formerTTL(q policy.WindowQuery) policy.Window {
	if slices.Contains(q.Hosts, "192.0.2.2") {
		return policy.Window{MaxTTL: 60}
	}
	return policy.Window{}
}

// newRig returns an API with the fleet, into which it merges a document.
func newRig(t *testing.T, document string) *rig {
	node := webtest.New()
	r := &rig{t: t, handler: web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})}
	r.cluster = func() suggest.Cluster {
		snap, _ := node.Snapshot()
		return suggest.Cluster{State: node.State(), Snapshot: snap, MaxChanges: 100, Window: formerTTL}
	}

	r.must("PUT /zones/example.com", "text/dns", webtest.Zone)
	r.merge(fleet)
	if document != "" {
		r.merge(document)
	}
	return r
}

func (r *rig) call(route, mediaType, body string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(route, " ")
	req := httptest.NewRequest(method, "http://127.0.0.1/api/v1"+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+webtest.Token)
	req.Header.Set("Content-Type", mediaType)

	res := httptest.NewRecorder()
	r.handler.ServeHTTP(res, req)
	return res
}

func (r *rig) must(route, mediaType, body string) string {
	r.t.Helper()
	res := r.call(route, mediaType, body)
	if res.Code >= 300 {
		r.t.Fatalf("%s: status %d, want success: %s", route, res.Code, res.Body)
	}
	return res.Body.String()
}

func (r *rig) merge(document string) string {
	return r.must("PUT /config?merge=true", "application/yaml", document)
}

func (r *rig) config() string { return encode(r.cluster().State.Config()) }

// want checks that a text, without its quotes, has each of the parts, except those that begin with "!".
func (r *rig) want(text string, parts ...string) {
	r.t.Helper()
	if json.Valid([]byte(text)) {
		text = encode(json.RawMessage(text)) // without indentation
	}

	text = strings.ReplaceAll(text, `"`, "")
	for _, part := range parts {
		if rest, absent := strings.CutPrefix(part, "!"); strings.Contains(text, rest) == absent {
			r.t.Errorf("want %q in %s", part, text)
		}
	}
}

func encode(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

// outline parses an action, followed by the labels of services and KEY=VALUE. Other keys than fields name regions.
func outline(line string) api.EditOutline {
	words := strings.Fields(line)
	in := api.EditOutline{Action: words[0]}
	fields := map[string]*string{"old": &in.Address, "new": &in.NewAddress, "check": &in.Check, "status": &in.Status, "pool": &in.Pool}
	flags := map[string]*bool{"force": &in.Force, "failover": &in.Failover, "keep": &in.KeepRecords}
	for _, word := range words[1:] {
		switch key, value, ok := strings.Cut(word, "="); {
		case fields[key] != nil:
			*fields[key] = value
		case flags[key] != nil:
			*flags[key] = true
		case key == "ttl":
			_ = json.Unmarshal([]byte(value), &in.Ttl)
		case ok:
			in.Servers = append(in.Servers, api.ServerOutline{Region: key, Address: value})
		default:
			in.Services = append(in.Services, word+".example.com")
		}
	}
	return in
}

func www(settings string) string { return "services: [{name: www.example.com, " + settings + "}]\n" }

func europe(endpoints string) string {
	return "pools: [{name: www-eu, region: eu, monitor: web, endpoints: [" + endpoints + "]}]\n"
}

func webOn81(host string) string {
	return "monitors: [{name: web, http: {port: 81, path: /up, host: '" + host + "'}}]"
}

// spelledOut has a monitor as "service create" wrote it below level 21.
const spelledOut = `monitors: [{name: web, https: {port: 443, path: /, host: example.com},
  interval: 5s, timeout: 2500ms, fall: 3, rise: 2, confirm: 1s, maxFailureRate: 20%}]`

var (
	dualStack = europe("{name: a, addresses: [192.0.2.3, '2001:db8::3']}")
	owned     = europe("{name: a, address: 192.0.2.3}, {name: b, address: 192.0.2.4, owner: asg}")
	templated = "templates: [{name: t, steer: {failover: [{pool: www-us}, {pool: www-eu}]}}]\n" + www("steer: {template: t}")
	twoSided  = www("steer: {pool: www-us}, inside: {sources: [10.0.0.0/8], steer: {pool: www-eu}}")
	geo       = www("steer: {geo: [{pool: www-eu, match: {continents: [EU]}}], default: {pool: www-us}}")
	sharing   = "services: [{name: shop.example.com, steer: {pool: www-us}}]"
)

// TestEdit makes each edit and undoes it, both with a change for each object and condensed as for a large cluster.
func TestEdit(t *testing.T) {
	for _, c := range []struct{ line, document, drain, want string }{
		{line: "addServer www us=192.0.2.9", want: "{name:server-1,address:192.0.2.9,weight:5}"},
		{line: "addServer www US=192.0.2.1", want: "already|changes:0"},
		{line: "addServer www syd=192.0.2.9", want: "{name:www-syd,region:syd,monitor:web|{pool:www-eu},{pool:www-syd}|iata:SYD"},
		{line: "addServer api eu=192.0.2.3", drain: "pool/www-eu", want: "nearest:[{pool:api-us},{pool:api-eu}]|escapes"},
		{line: "addServer api spare=192.0.2.9 failover", want: "failover:[{pool:api-us},{pool:api-spare}]"},
		{line: "addServer www eu=2001:db8::3+192.0.2.3", want: "addresses:[192.0.2.3,2001:db8::3]|!families|!only one region"},
		{line: "addServer www eu=2001:db8::3 us=2001:db8::1", want: "!families|!only one region"},
		{line: "addServer www us=192.0.2.9", document: sharing, want: "also changes shop.example.com"},
		{line: "addServer www eu=10.0.0.1 pool=www-eu", document: twoSided, want: "to pool www-eu"},
		{line: "replaceServer old=192.0.2.1 new=192.0.2.9", want: "!address:192.0.2.1|192.0.2.9,weight:5|keepFor:90"},
		{line: "replaceServer www old=192.0.2.1 new=192.0.2.9", want: "otherServices:[api.example.com]|keepFor:60"},
		{line: "replaceServer old=192.0.2.1 new=192.0.2.9", drain: "address/192.0.2.2", want: "!drain"},
		{line: "replaceServer old=192.0.2.2 new=192.0.2.9", drain: "address/192.0.2.2", want: "192.0.2.9 escapes the drain"},
		{line: "replaceServer old=192.0.2.2 new=192.0.2.9", drain: "endpoint/www-us/b", want: "covers 192.0.2.9 too"},
		{line: "replaceServer old=2001:DB8:0::3 new=2001:db8::9", document: dualStack, want: "addresses:[192.0.2.3,2001:db8::9]"},
		{line: "replaceServer old=192.0.2.3 new=LB.example.net.", want: "{name:a,hostname:lb.example.net}"},
		{line: "replaceServer old=192.0.2.4 new=192.0.2.9 force", document: owned, want: "owner:asg,address:192.0.2.9"},
		{line: "removeServer old=192.0.2.2", document: www("ttl: 5, steer: {pool: www-us}"), want: "keepFor:60|nowhere to fail over"},
		{line: "removeServer old=192.0.2.3", want: "nearest:[{pool:www-us}]|deletes:[pool/www-eu]"},
		{line: "removeServer old=192.0.2.3", document: templated, want: "failover:[{pool:www-us}]"},
		{line: "removeServer old=192.0.2.4 force", document: owned, want: "!address:192.0.2.4"},
		{line: "updateService www api check=tcp://:1", document: www("steer: {pool: www-us}, lastResort: {pool: www-eu}"), want: "!path:"},
		{line: "updateService www ttl=20", want: "ttl:{max:20,min:10}"},
		{line: "updateService www check=https://example.com/up", want: "changes:0"},
		{line: "updateService www api check=https://example.com/new", want: "!path:/up|contains:ok|interval:7s"},
		{line: "updateService www check=https://example.com/new", want: "api-us,region:us,monitor:web|name:www,https:{path:/new|path:/up"},
		{line: "updateService www api check=https://example.com/up status=200,204", want: "status:[200,204]"},
		{line: "updateService www api check=https://example.com:8443/up", want: "host:example.com:8443"},
		{line: "updateService www api check=https://example.com/", document: spelledOut, want: "changes:0"},
		{line: "updateService www api check=http://example.com:81/up", document: webOn81("example.com"), want: "changes:0|without the port"},
		{line: "updateService www api check=http://example.com:81/new", document: webOn81("example.com"), want: "path:/new,host:example.com}"},
		{line: "updateService www api check=http://example.com:81/up", document: webOn81("example.com:81"), want: "changes:0|!without the port"},
		{line: "updateService www api check=http://example.com/up", document: webOn81("example.com:81"), want: "http:{path:/up,host:example.com}"},
		{line: "updateService www api check=http://:82/up", document: webOn81("example.com:81"), want: "host:example.com:82"},
		{line: "updateService www api check=http://:82/up", document: webOn81("example.com"), want: "port:82,path:/up,host:example.com}"},
		{line: "deleteService www", document: sharing, want: "deletes:[service/www.example.com,pool/www-eu]"},
		{line: "deleteService www api", document: templated, want: "!pools:|!monitors:|!templates:|regions:"},
		{line: "deleteService www keep", want: "plain records"},
	} {
		for _, limit := range []int{100, 2, 1} {
			t.Run(fmt.Sprint(c.line, " ", limit), func(t *testing.T) {
				r := newRig(t, c.document)
				if c.drain != "" {
					r.must("POST /controls", "application/json", fmt.Sprintf(`{"target":%q,"action":"drain","reason":"test"}`, c.drain))
				}

				before, cluster := r.config(), r.cluster()
				cluster.MaxChanges = limit
				s, err := suggest.Edit(cluster, outline(c.line))
				if err != nil || len(s.Changes) > limit || r.config() != before {
					t.Fatalf("got %s and error %v, with the configuration %s", encode(s), err, r.config())
				}

				after := before
				if len(s.Changes) > 0 {
					r.must("POST /changes", "application/json", `{"changes":`+encode(s.Changes)+`}`)
					after = r.config()
					r.must(fmt.Sprintf("POST /revisions/%d/undo", r.cluster().State.Revision), "", "")
				}

				r.want(fmt.Sprint(encode(s.EditSuggestion), after, "changes:", len(s.Changes)), strings.Split(c.want, "|")...)
				if r.config() != before {
					t.Errorf("after the undo, got %s, want %s", r.config(), before)
				}
			})
		}
	}
}

func TestEditRefusals(t *testing.T) {
	for _, c := range []struct{ line, document, want string }{
		{"rename www", "", "is not an action"},
		{"removeServer old=192.0.2.2 ttl=5", "", "does not use this field"},
		{"addServer us=192.0.2.9", "", "at least one service"},
		{"addServer ww us=192.0.2.9", "", "there is no service"},
		{"addServer www eu=192.0.2.1", "", "already, in region us"},
		{"addServer www us=www.example.com", "", "the service itself"},
		{"addServer www us=example.com", "", "would make a loop"},
		{"replaceServer old=192.0.2.1 new=example.com", "", "would make a loop"},
		{"addServer www spare=192.0.2.9", "", "existing region (eu, us)"},
		{"addServer www syd=192.0.2.9", geo, "which clients it is for"},
		{"addServer www syd=192.0.2.9", templated, "template t"},
		{"addServer www us=10.0.0.1", twoSided, "inside and outside"},
		{"addServer www us=192.0.2.9", www("steer: {failover: [{pool: www-us}, {pool: api-us}]}"), "several pools"},
		{"addServer www us=2001:db8::1", www("families: together, steer: {failover: [{pool: www-eu}, {pool: www-us}]}"), "would avoid eu"},
		{"replaceServer old=192.0.2.8 new=192.0.2.9", "", "no server has"},
		{"replaceServer old=192.0.2.1 new=192.0.2.2", "", "192.0.2.2 already"},
		{"replaceServer old=192.0.2.1 new=2001:db8::1", "", "no IPv4 address"},
		{"replaceServer old=192.0.2.3 new=lb.example.net", dualStack, "must replace all"},
		{"replaceServer old=192.0.2.4 new=192.0.2.9", owned, "managed by asg"},
		{"removeServer old=192.0.2.1", "", "last server for clients of api"},
		{"removeServer old=192.0.2.3", twoSided, "last server for clients of www"},
		{"removeServer old=192.0.2.3", geo, "where its clients go"},
		{"removeServer old=192.0.2.3", www("steer: {pool: www-us}, lastResort: {pool: www-eu}"), "where its clients go"},
		{"updateService www check=tcp://:1", "monitors: [{name: web, icmp: {}}]", "cannot describe"},
		{"updateService www ttl=100000", "", "the limit is 86400"},
		{"deleteService www", owned, "managed by asg"},
		{"deleteService www", "safetyRules: [{name: r, neverTogether: [pool/www-eu, pool/api-us]}]", "safety-rule/r refers to pool/www-eu, which would be gone"},
		{"deleteService www", "safetyRules: [{name: r, neverTogether: [region/eu, pool/api-us]}]", "refers to region/eu, which would have no servers"},
	} {
		r := newRig(t, c.document)
		r.want(r.call("POST /suggestions/edit", "application/json", encode(outline(c.line))).Body.String(), "status:422", c.want)
	}
}

func TestRemovingAPrimaryNeedsForce(t *testing.T) {
	cluster := newRig(t, "").cluster()
	cluster.State = cluster.State.Clone()
	primary, _ := cluster.State.Primaries.Get("www-us")
	primary.Endpoint = "b"
	cluster.State.Primaries.Set("www-us", primary)

	for _, line := range []string{"removeServer old=192.0.2.2", "replaceServer old=192.0.2.2 new=192.0.2.9"} {
		_, plain := suggest.Edit(cluster, outline(line))
		_, forced := suggest.Edit(cluster, outline(line+" force"))
		if plain == nil || forced != nil {
			t.Errorf("%s: got %v, and with force %v", line, plain, forced)
		}
	}
}

func TestRemovingTheLastUsableServerWarns(t *testing.T) {
	r := newRig(t, "")
	r.must("POST /controls", "application/json", `{"target":"pool/www-us","action":"drain","reason":"test"}`)
	r.want(r.must("POST /suggestions/edit", "application/json", encode(outline("removeServer old=192.0.2.3"))), "down or drained")
}

func TestServers(t *testing.T) {
	r := newRig(t, dualStack)
	r.want(r.must("GET /servers?service=API.example.com.", "", ""), "services:[api.example.com,www.example.com]", "!www-us")
	r.want(r.must("GET /servers?address=2001:db8:0::3", "", ""), "address:192.0.2.3+2001:db8::3", "!192.0.2.1")
}

func TestWarningsConcernTheChange(t *testing.T) {
	const warning = "pool static is the first choice"
	unmonitored := "pools: [{name: static, endpoints: [{name: a, address: 192.0.2.99}]}]\n" + www("steer: {failover: [{pool: static}, {pool: www-us}]}")
	r := newRig(t, unmonitored)
	r.want(r.merge(unmonitored), warning)
	r.want(r.merge(sharing), "!"+warning)
	r.want(r.must("POST /changes/plan", "application/json", `{"changes":[{"deleteObject":{"object":"service/api.example.com"}}]}`),
		"any more: pool/api-us;", "!"+warning)
}

func TestNewFamilyReplacesRecords(t *testing.T) {
	const ipv6Only = "pools: [{name: six, region: us, endpoints: [{name: a, address: '2001:db8::6'}]}]\n" +
		"services: [{name: six.example.com, steer: {pool: six}}]"

	for _, line := range []string{
		"addServer six us=2001:db8::6+192.0.2.6",
		"addServer six eu=192.0.2.6",
		"replaceServer old=2001:db8::6 new=2001:db8::6+192.0.2.6",
	} {
		for _, maxChanges := range []int{100, 1} {
			r := newRig(t, ipv6Only)
			r.must("PUT /zones/example.com/rrsets/six.example.com/A", "application/json", `{"ttl":60,"records":["192.0.2.6"]}`)

			for _, replace := range []bool{false, true} {
				c, in := r.cluster(), outline(line)
				c.MaxChanges, in.ReplaceRecords = maxChanges, replace
				s, err := suggest.Edit(c, in)
				if err != nil {
					t.Fatalf("%s: %v", line, err)
				}

				res := r.call("POST /changes", "application/json", encode(map[string]any{"changes": s.Changes}))
				if (res.Code == http.StatusOK) != replace || strings.Contains(res.Body.String(), "needs-replace") == replace {
					t.Errorf("%s, replacing %v: status %d: %s", line, replace, res.Code, res.Body)
				}
			}
		}
	}
}
