package web_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestOverloadWarnsAndNeverRefuses(t *testing.T) {
	r := newLoadedRig(t)
	for _, check := range []string{"web-eu/a@web", "web-us-east/a@web", "web-us-east/b@web"} {
		r.node.SetVerdict(check, policy.Up)
	}

	r.send("PUT", "/config?merge=true", `{"regions":[{"name":"eu-central","place":{"iata":"FRA"},"capacity":1000}]}`).wantStatus(200)
	r.send("PUT", "/load", `{"loads":[{"target":"region/us-east","value":700,"maxAge":"24h"},{"target":"region/eu-central","value":700,"maxAge":"24h"}]}`).wantStatus(200)
	report := decode[api.CapacityReport](r.call("GET", "/capacity?lose=region/us-east", "").wantStatus(200))
	if f := report.Losses[0]; f.Result != "overloaded" || f.Headroom == nil || *f.Headroom != -0.4 {
		t.Errorf("losing us-east gives %+v", f)
	}

	const drain = `{"target":"region/us-east","action":"drain","reason":"test"}`
	for what, warnings := range map[string]func() []string{
		"a dry run": func() []string {
			return decode[api.ControlRehearsal](r.send("POST", "/controls?dryRun=true", drain).wantStatus(200)).Warnings
		},
		"a plan": func() []string {
			const moved = `{"services":[{"name":"www.example.com","steer":{"pool":"web-eu"}}]}`
			return decode[api.ConfigResult](r.send("PUT", "/config?merge=true&dryRun=true", moved).wantStatus(200)).Warnings
		},
	} {
		if list := warnings(); !slices.ContainsFunc(list, func(w string) bool { return strings.Contains(w, "1400 of 1000") }) {
			t.Errorf("%s warns %q", what, list)
		}
	}

	if created := decode[api.ControlCreated](r.send("POST", "/controls", drain).wantStatus(201)); !strings.Contains(strings.Join(created.Warnings, "\n"), "1400 of 1000") {
		t.Errorf("the drain warns %q", created.Warnings)
	}
}
