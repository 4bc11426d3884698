package web_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

// A plan warns of a changed probe, whose result it cannot predict, and of no other change to a shared object.
func TestPlanWarnsOfChangedProbes(t *testing.T) {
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
		"monitors: [{name: shared, tcp: {port: 81}}]":                                 "monitor shared will send a different probe, and servers that fail it leave the answers of services s1.example.com and s2.example.com;",
		"monitors: [{name: shared, tcp: {port: 80}, interval: 7s}]":                   "",
		"pools: [{name: two, endpoints: [{name: a, address: 192.0.2.9}]}]":            "",
		"templates: [{name: tree, steer: {pool: one}}]":                               "",
		"pools: [{name: idle, endpoints: [{name: a, address: 192.0.2.9}]}]":           "",
		"monitors: [{name: new, tcp: {port: 81}}, {name: shared, tcp: {port: 80}}]\n": "",
	} {
		plan := decode[api.ConfigResult](r.call("PUT", "/config?merge=true&dryRun=true", text, "Content-Type", yaml).wantStatus(200))
		at := slices.IndexFunc(plan.Warnings, func(w string) bool { return strings.Contains(w, "s2.example.com;") || strings.Contains(w, "affects") })
		if (want == "" && at >= 0) || (want != "" && (at < 0 || !strings.HasPrefix(plan.Warnings[at], want))) {
			t.Errorf("%s: %q, want %q", text, plan.Warnings, want)
		}
	}
}
