package bench

import (
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// A burstRequest is what a burst sends to one route.
type burstRequest struct {
	method, path string // path may have a query
	accept       string
	body         any  // JSON, or the bytes of a file
	costly       bool // it is valid, and makes the node work
}

func (r burstRequest) String() string {
	return strings.TrimSpace(r.method + " " + r.path + " " + r.accept)
}

// pathParameter matches a parameter in a path, and the segment before it.
var pathParameter = regexp.MustCompile(`/([\w-]+)/\{\w+\}`)

// burstRequests returns a request for every route of the OpenAPI document, and for the metrics. Reads get an object that
// exists, if the installation has one, and control is the ID of one. Writes change nothing unless costlyRequests has them.
func (b *burstTarget) burstRequests(control string) (list []burstRequest) {
	var contract struct {
		Paths map[string]map[string]json.RawMessage
	}
	b.Must(json.Unmarshal(api.Document(), &contract))

	existing := map[string]string{
		"zones": b.Zone, "services": serviceName(0), "pools": poolName(0, home), "endpoints": "a", "regions": harness.TestRegions[home].Name,
		"health": poolName(0, home) + "%2Fa", "controls": control, "revisions": "3",
	}

	costly := b.costlyRequests()
	for path, operations := range contract.Paths {
		for method := range operations {
			r := burstRequest{method: strings.ToUpper(method)}
			r.path = pathParameter.ReplaceAllStringFunc(path, func(parameter string) string {
				kind := pathParameter.FindStringSubmatch(parameter)[1]
				if r.method != http.MethodGet {
					return "/" + kind + "/0"
				}
				return "/" + kind + "/" + cmp.Or(existing[kind], "0")
			})

			switch known := costly[r.method+" "+path]; {
			case method == "parameters":
			case known != nil:
				for _, k := range known {
					k.costly = true
					list = append(list, k)
				}
				delete(costly, r.method+" "+path)
			case r.method == http.MethodGet, r.method == http.MethodDelete:
				list = append(list, r)
			default:
				r.body = object{}
				list = append(list, r)
			}
		}
	}

	for route := range costly {
		b.T.Errorf("costlyRequests has %s, which is not a route", route)
	}

	slices.SortFunc(list, func(a, b burstRequest) int { return cmp.Compare(a.String(), b.String()) })
	return append(list, burstRequest{method: http.MethodGet, path: "/metrics"})
}

// costlyRequests returns, by route, the requests that need a query or a body to make the node work.
func (b *burstTarget) costlyRequests() map[string][]burstRequest {
	const get, put, post = http.MethodGet, http.MethodPut, http.MethodPost

	service, pool := serviceName(0), poolName(0, home)
	region := "region/" + harness.TestRegions[home].Name
	edit := object{"services": []object{b.service(0, 60)}}
	batch := object{"changes": []object{{"putObject": object{"service": b.service(0, 60)}}}}
	other := object{"target": "endpoint/" + poolName(0, away) + "/a", "action": "share", "share": 90, "reason": "to measure"}

	return map[string][]burstRequest{
		"GET /config":                       {{method: get, path: "/config"}, {method: get, path: "/config", accept: "application/yaml"}},
		"GET /audit":                        {{method: get, path: "/audit"}, {method: get, path: "/audit", accept: "application/x-ndjson"}},
		"GET /revisions/{revision}/config":  {{method: get, path: "/revisions/3/config", accept: "application/yaml"}},
		"GET /status":                       {{method: get, path: "/status?byService=true"}},
		"GET /explain":                      {{method: get, path: "/explain?name=" + service + "&assume=down:" + region}},
		"GET /answers":                      {{method: get, path: "/answers?service=" + service + "&assume=down:" + region}},
		"GET /capacity":                     {{method: get, path: "/capacity?assume=down:" + region}},
		"GET /outage-preflight":             {{method: get, path: "/outage-preflight?outage=" + region}},
		"GET /residual":                     {{method: get, path: "/residual?since=2026-01-01T00:00:00Z&target=" + region}},
		"GET /drained":                      {{method: get, path: "/drained?endpoint=" + b.address(0, home)}},
		"GET /probe-traits":                 {{method: get, path: "/probe-traits?endpoint=" + b.address(0, home)}},
		"GET /drafts/{id}":                  {{method: get, path: "/drafts/" + b.draft}},
		"GET /drill-plans/{name}/preflight": {{method: get, path: "/drill-plans/burst/preflight"}},
		"GET /debug":                        {{method: get, path: "/debug?seconds=1"}},

		"POST /explain":          {{method: post, path: "/explain?name=" + service, body: edit}},
		"POST /capacity":         {{method: post, path: "/capacity", body: edit}},
		"POST /changes/plan":     {{method: post, path: "/changes/plan", body: batch}},
		"POST /changes/probe":    {{method: post, path: "/changes/probe", body: batch}},
		"POST /controls":         {{method: post, path: "/controls?dryRun=true", body: other}},
		"POST /restore":          {{method: post, path: "/restore?dryRun=true", body: b.backup}},
		"POST /backup":           {{method: post, path: "/backup?history=true"}},
		"POST /suggestions/edit": {{method: post, path: "/suggestions/edit", body: object{"action": "updateService", "services": []string{service}, "ttl": 60}}},
		"POST /suggestions/service": {{method: post, path: "/suggestions/service", body: object{
			"name": "new." + b.Zone, "check": "tcp://:1", "servers": []object{{"region": harness.TestRegions[home].Name, "address": "127.69.0.1"}},
		}}},
		"POST /zones/{zone}/dnssec/export": {{method: post, path: "/zones/" + b.Zone + "/dnssec/export", body: object{"passphrase": "a long enough passphrase"}}},

		"PUT /config":          {{method: put, path: "/config?merge=true&dryRun=true", body: edit}},
		"PUT /services/{name}": {{method: put, path: "/services/" + service, body: b.service(0, 30)}},
		"PUT /pools/{name}/endpoints/{endpoint}": {{
			method: put, path: "/pools/" + pool + "/endpoints/a", body: object{"name": "a", "address": b.address(0, home)},
		}},
	}
}
