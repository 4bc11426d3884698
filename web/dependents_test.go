package web_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

// A plan names the endpoints and services that use a changed object, although the document does not mention them.
func TestPlanWarnsOfDependents(t *testing.T) {
	r := newLoadedRig(t)
	const yaml = "application/yaml"
	r.call("PUT", "/config?merge=true", `
monitors: [{name: shared, tcp: {port: 80}}]
templates: [{name: tree, steer: {failover: [{pool: one}, {pool: two}]}}]
pools:
  - {name: one, monitor: shared, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}
  - {name: two, monitor: shared, endpoints: [{name: a, address: 192.0.2.3}]}
  - {name: idle, endpoints: [{name: a, address: 192.0.2.4}]}
services:
  - {name: s1.example.com, steer: {template: tree}}
  - {name: s2.example.com, steer: {pool: two, lastResort: {template: tree}}}
`, "Content-Type", yaml).wantStatus(200)

	for text, want := range map[string]string{
		"monitors: [{name: shared, tcp: {port: 81}}]":                                 "the change to monitor shared affects endpoints one/a, one/b and two/a of services s1.example.com and s2.example.com: their health may change",
		"pools: [{name: two, endpoints: [{name: a, address: 192.0.2.9}]}]":            "the change to pool two affects services s1.example.com and s2.example.com",
		"templates: [{name: tree, steer: {pool: one}}]":                               "the change to template tree affects services s1.example.com and s2.example.com",
		"pools: [{name: idle, endpoints: [{name: a, address: 192.0.2.9}]}]":           "",
		"monitors: [{name: new, tcp: {port: 81}}, {name: shared, tcp: {port: 80}}]\n": "",
	} {
		plan := decode[api.ConfigResult](r.call("PUT", "/config?merge=true&dryRun=true", text, "Content-Type", yaml).wantStatus(200))
		at := slices.IndexFunc(plan.Warnings, func(w string) bool { return strings.Contains(w, "the change to") })
		if (want == "" && at >= 0) || (want != "" && (at < 0 || plan.Warnings[at] != want)) {
			t.Errorf("%s: %q, want %q", text, plan.Warnings, want)
		}
	}
}
