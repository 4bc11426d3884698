package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// The zone's negative TTL is 60 s.
func TestEmptyAnswerWarnings(t *testing.T) {
	const (
		noData = "empty answer of service app.example.com for the negative TTL of zone example.com, 60 s"
		fence  = "a shared resolver may give it to matching clients too"
		geo    = "fence: true, geo: [{match: {countries: [US]}, pool: us}]"
	)
	service := func(fields string) string { return "services: [{name: app.example.com, " + fields + "}]\n" }
	template := func(tree string) string { return "templates: [{name: shared, steer: {" + tree + "}}]\n" }
	templated := template("pool: us") + service("ttl: 5, steer: {template: shared}")

	for _, c := range []struct{ earlier, change, want string }{
		{"", service("ttl: 5, steer: {pool: us}, lastResort: nodata"), noData},
		{"", service("ttl: 60, steer: {pool: us}, lastResort: nodata"), ""},
		{"", service("ttl: 5, steer: {failover: [{pool: us, lastResort: nodata}, {pool: eu, lastResort: nodata}]}"), noData},
		{"", service("ttl: 5, inside: {sources: [10.0.0.0/8], steer: {pool: us}, lastResort: nodata}"), noData},
		{templated, template("pool: us, lastResort: nodata"), noData},
		{template("pool: us, lastResort: nodata"), service("ttl: 5, steer: {template: shared}"), noData},
		{template("pool: us, lastResort: nodata"), service("ttl: 5, steer: {template: shared, lastResort: all}"), ""},
		{service("ttl: 60, steer: {pool: us}, lastResort: nodata"), service("ttl: 5, steer: {pool: us}, lastResort: nodata"), noData},
		{service("ttl: 5, steer: {pool: us}, lastResort: nodata"), service("ttl: 6, steer: {pool: eu}, lastResort: nodata"), ""},

		{"", service("steer: {" + geo + "}"), fence},
		{"", service("steer: {" + geo + ", default: {pool: eu}}"), ""},
		{"", service("steer: {pool: eu}, lastResort: {" + geo + "}"), fence},
		{"", service("inside: {sources: [10.0.0.0/8], steer: {" + geo + "}}"), fence},
		{templated, template(geo), fence},
		{service("steer: {" + geo + ", default: {pool: eu}}"), service("steer: {" + geo + "}"), fence},
		{service("steer: {" + geo + "}"), service("ttl: 31, steer: {" + geo + "}"), ""},
	} {
		cl := startCluster(t).withLevel(feature.Latest)
		if c.earlier != "" {
			cl.accept(mergeYAML(t, c.earlier))
		}

		got := cl.accept(mergeYAML(t, c.change)).Warnings
		if text := strings.Join(got, "\n"); len(got) > 1 || !strings.Contains(text, c.want) || (c.want == "" && text != "") {
			t.Errorf("%s after %s: got %q, want only %q", c.change, c.earlier, got, c.want)
		}
	}
}
