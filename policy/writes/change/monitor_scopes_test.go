package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// twoTeams has the objects of the team shop, and those of the team pay, whose pools use some of shop's monitors.
const twoTeams = `
regions: [{name: us}]
monitors:
- {name: pay, https: {host: pay.example.com, authorization: {secret: pay}}}
- {name: shop, https: {host: shop.example.com}}
- {name: shop-by-pool, tcp: {port: 1}}
- {name: shop-by-set, tcp: {port: 2}}
- {name: shop-by-endpoint, tcp: {port: 3}}
- {name: shop-by-default, tcp: {port: 4}}
- {name: shop-tuned, tcp: {port: 5}, interval: 1s}
pools:
- {name: shop, monitor: shop, endpoints: [{name: a, address: 192.0.2.1}]}
- {name: pay, region: us, monitor: pay, endpoints: [{name: a, address: 192.0.2.2}]}
- {name: pay-pool, monitor: shop-by-pool, endpoints: [{name: a, address: 192.0.2.3}]}
- {name: pay-set, monitors: {any: [pay, shop-by-set]}, endpoints: [{name: a, address: 192.0.2.4}]}
- {name: pay-endpoint, monitor: shop-by-default, endpoints: [{name: a, address: 192.0.2.5, monitors: {all: [shop-by-endpoint]}}]}
services:
- {name: shop.example.com, steer: {pool: shop}}
- {name: pay.example.com, steer: {pool: pay}}
`

// asShop returns a change of the team shop, which has even the scope of the other's secret.
func asShop(b Body) Change {
	return Change{Actor: "shop", Scopes: policy.Scopes{"monitor/shop*", "pool/shop*", "service/shop.example.com", "region/us", "secret/*"}, Body: b}
}

func startTwoTeams(t *testing.T) *testCluster {
	cl := startCluster(t).withLevel(feature.MonitorScopes)
	cl.accept(PutSecret{Name: "pay", Sealed: []byte{1}})
	cl.accept(configOf(t, twoTeams))
	return cl
}

// monitorWrites returns the kinds of change that write a monitor, which is given in YAML.
func monitorWrites(t *testing.T, s *policy.State, text string) []Body {
	one := configOf(t, "monitors: ["+text+"]").Config
	whole := s.Config()
	kind, _ := policy.FindObjectKind("monitor")
	kind.Remove(whole, one.Monitors[0].Name)
	kind.Add(whole, &one.Monitors[0])

	return []Body{
		PutObject{Config: one}, PutConfig{Config: one, Merge: true}, PutConfig{Config: *whole}, PutConfig{Config: *whole, Exact: true},
		Batch{Parts: []Part{{Body: PutObject{Config: one}}}},
	}
}

func TestMonitorScopeAllowsWhatServiceCreateWrites(t *testing.T) {
	for _, settings := range []string{
		"https: {host: www.example.org, port: 8443, path: '/health?full=1'}, interval: 5s, timeout: 2500ms, fall: 3, rise: 2, confirm: 1s, maxFailureRate: 20%",
		"http: {}, owner: terraform, interval: 1m, confirm: off, maxFailureRate: off",
		"tcp: {port: 5432}, confirm: 2s, maxFailureRate: 50%",
	} {
		for _, name := range []string{"shop", "shop-new"} {
			start := startTwoTeams(t)
			for _, b := range monitorWrites(t, start.s, "{name: "+name+", "+settings+"}") {
				cl := *start
				cl.acceptChange(asShop(b))
			}
		}
	}

	cl := startTwoTeams(t)
	cl.acceptChange(asShop(Batch{Parts: []Part{
		{Body: DeleteObject{Object: "service/shop.example.com"}}, {Body: DeleteObject{Object: "pool/shop"}}, {Body: DeleteObject{Object: "monitor/shop"}},
	}}))
	cl.acceptChange(asShop(Rollback{Revision: cl.s.Revision - 1}))
}

func TestMonitorScopeAllowsNothingElse(t *testing.T) {
	cl := startTwoTeams(t)
	for settings, want := range map[string]string{
		"https: {authorization: {secret: pay}}":         "sets https.authorization",
		"http: {secretHeaders: {X-Key: {secret: pay}}}": "sets http.secretHeaders",
		"https: {ca: {secret: pay}}":                    "sets https.ca",
		"redis: {password: {secret: pay}}":              "sets redis",
		"exec: {command: [check]}":                      "sets exec",
		"signal: {name: pay}":                           "sets signal",
		"https: {host: '{service}'}":                    "sets https.host",
		"https: {sni: pay.example.com}":                 "sets https.sni",
		"http: {method: POST}":                          "sets http.method",
		"http: {followRedirects: 1}":                    "sets http.followRedirects",
		"http: {body: {contains: a}}":                   "sets http.body",
		"tcp: {port: 1, send: QUIT, expect: OK}":        "sets tcp.send",
		"http: {}, target: {address: 192.0.2.2}":        "sets target",
		"http: {}, vantages: sameRegion":                "sets vantages",
		"http: {}, quorum: any":                         "sets quorum",
		"http: {}, invert: true":                        "sets invert",
		"http: {}, resume: manual":                      "sets resume",
		"http: {}, interval: 4s, timeout: 3s":           "has an interval under 5s",
		"http: {}, timeout: 1s":                         "has a timeout under 2.5s",
		"http: {}, confirm: 900ms":                      "has a confirm under 1s",
		"http: {}, confirm: 1s, fall: 100":              "has a fall other than 3",
		"http: {}, confirm: 1s, rise: 100":              "has a rise other than 2",
		"http: {}, maxFailureRate: 1%":                  "has a maxFailureRate under 20%",
	} {
		for _, name := range []string{"shop", "shop-new"} {
			for _, b := range monitorWrites(t, cl.s, "{name: "+name+", "+settings+"}") {
				cl.rejectChange(apierr.Forbidden, want, asShop(b))
			}
		}
	}
}

func TestMonitorScopeFollowsServiceCreateAtItsLevel(t *testing.T) {
	write := func(cl *testCluster, settings string) Change {
		return asShop(monitorWrites(t, cl.s, "{name: shop-new, "+settings+"}")[0])
	}

	for settings, key := range map[string]string{
		"http: {port: 81, host: 'shop.example.com:81'}, interval: 5s": "http.host",
		"https: {status: [200, 204]}, confirm: off":                   "https.status",
	} {
		cl := startTwoTeams(t).withLevel(feature.SafeDefaults - 1)
		cl.rejectChange(apierr.Forbidden, "sets "+key, write(cl, settings))
		cl.withLevel(feature.SafeDefaults).acceptChange(write(cl, settings))
	}

	cl := startTwoTeams(t).withLevel(feature.SafeDefaults)
	cl.rejectChange(apierr.Forbidden, "sets http.host", write(cl, "http: {port: 81, host: 'shop.example.com:82'}"))
	cl.rejectChange(apierr.Forbidden, "sets http.status", write(cl, "http: {status: [101]}"))
}

func TestMonitorScopeReachesNoOtherTeam(t *testing.T) {
	cl := startTwoTeams(t)
	for name, want := range map[string]string{
		"pay":              "this would change monitor/pay",
		"pay-new":          "this would change monitor/pay-new",
		"shop-by-pool":     "pool pay-pool uses monitor shop-by-pool",
		"shop-by-set":      "pool pay-set uses monitor shop-by-set",
		"shop-by-endpoint": "pool pay-endpoint uses monitor shop-by-endpoint",
		"shop-by-default":  "pool pay-endpoint uses monitor shop-by-default",
		"shop-tuned":       "monitor shop-tuned has an interval under 5s",
	} {
		for _, b := range monitorWrites(t, cl.s, "{name: "+name+", tcp: {port: 9}}") {
			cl.rejectChange(apierr.Forbidden, want, asShop(b))
		}
	}

	cl.rejectChange(apierr.Forbidden, "monitor shop-tuned has", asShop(DeleteObject{Object: "monitor/shop-tuned"}))
	cl.rejectChange(apierr.Conflict, "is in use by pool/pay-pool", asShop(DeleteObject{Object: "monitor/shop-by-pool"}))

	endpoint := cl.s.Pools.Ref("pay").Spec.Endpoints[0]
	endpoint.Monitor = "shop"
	cl.rejectChange(apierr.Forbidden, "this would change", asShop(PutEndpoint{Pool: "pay", Endpoint: endpoint}))
}

func TestMonitorScopeLimitsTheWayBack(t *testing.T) {
	for _, c := range []struct{ earlier, later, want string }{
		{"{name: shop-by-pool, tcp: {port: 8}}", "{name: shop-by-pool, tcp: {port: 9}}", "pool pay-pool uses monitor"},
		{"{name: shop, exec: {command: [check]}}", "{name: shop, tcp: {port: 9}}", "sets exec"},
	} {
		cl := startTwoTeams(t)
		cl.accept(monitorWrites(t, cl.s, c.earlier)[0])
		last := cl.accept(monitorWrites(t, cl.s, c.later)[0]).Revision

		undo, err := cl.validated.Inverse(cl.s, last, false)
		if err != nil {
			t.Fatal(err)
		}
		cl.rejectChange(apierr.Forbidden, c.want, asShop(undo))
		cl.rejectChange(apierr.Forbidden, c.want, asShop(Rollback{Revision: last - 1}))
	}
}

func TestMonitorScopeHeedsDrafts(t *testing.T) {
	cl := startTwoTeams(t)
	pool := configOf(t, "pools: [{name: pay-new, monitor: shop, endpoints: [{name: a, address: 192.0.2.9}]}]").Config
	body, err := Encode(Change{Body: Batch{Parts: []Part{{Body: PutObject{Config: pool}}}}})
	if err != nil {
		t.Fatal(err)
	}

	id := cl.accept(PutDraft{Title: "a pool", Body: body}).Made
	edit := asShop(monitorWrites(t, cl.s, "{name: shop, tcp: {port: 9}}")[0])
	cl.rejectChange(apierr.Forbidden, "pool pay-new uses monitor shop in draft "+id, edit)

	cl.accept(CloseDraft{ID: id})
	cl.acceptChange(edit)
}

func TestMonitorScopeNeedsItsLevel(t *testing.T) {
	token := PutToken{ID: "shop", Name: "shop", Hash: make([]byte, 32), Role: policy.RoleEditor, Scopes: policy.Scopes{"monitor/shop*"}}
	cl := startCluster(t).withLevel(feature.MonitorScopes - 1)
	cl.reject(apierr.Invalid, "pool/NAME or secret/NAME", token)
	if err := CheckProposal(cl.s, token); apierr.KindOf(err) != apierr.Conflict {
		t.Errorf("got %v, want the advice to upgrade", err)
	}

	cl.withLevel(feature.MonitorScopes).accept(token)

	token.ID, token.Name, token.Role = "fleet", "fleet", policy.RoleSidecar
	token.Scopes = append(token.Scopes, "pool/shop")
	cl.reject(apierr.Invalid, "a sidecar cannot have the scope", token)
}
