package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestATTLIsWarnedOfOnce(t *testing.T) {
	const pool = `{"name":"web-eu","region":"eu-central","monitor":"web","endpoints":[{"name":"a","address":"192.0.2.77"}]}`

	r := newLoadedRig(t)
	for _, c := range []struct {
		path, body string
		want       bool
	}{
		{"/config?merge=true&dryRun=true", `{"services":[{"name":"fast.example.com","ttl":5,"steer":{"pool":"web-eu"}}]}`, true},
		{"/services/fast.example.com", `{"name":"fast.example.com","ttl":5,"steer":{"pool":"web-eu"}}`, true},
		{"/config?merge=true&dryRun=true", `{"pools":[` + pool + `]}`, false},
		{"/config?merge=true", `{"pools":[` + pool + `]}`, false},
		{"/pools/web-eu", pool, false},
		{"/pools/web-eu/endpoints/b", `{"name":"b","address":"192.0.2.78"}`, false},
		{"/services/fast.example.com", `{"name":"fast.example.com","ttl":4,"steer":{"pool":"web-eu"}}`, true},
	} {
		res := r.send("PUT", c.path, c.body)
		if got := strings.Contains(string(res.body), "fast.example.com: a TTL"); got != c.want || res.status > 201 {
			t.Errorf("%s %s: got %s, want a warning of the TTL: %v", c.path, c.body, res.body, c.want)
		}
	}
}

func TestWritesWarnOfNamesTakenFromAWildcard(t *testing.T) {
	const service = `{"name":"api.shop.app.example.com","steer":{"pool":"web-eu"}}`
	const warning = "so they stop resolving: shop.app.example.com"

	r := newLoadedRig(t)
	r.send("PUT", "/config?merge=true", `{"services":[{"name":"*.app.example.com","steer":{"pool":"web-eu"}}]}`).wantStatus(200)
	r.send("PUT", "/config?merge=true&dryRun=true", `{"services":[`+service+`]}`).mentions(warning, "names-reduced")
	r.send("PUT", "/services/api.shop.app.example.com", service).mentions(warning)
}

func TestDryRunOfADrainGivesEachServiceItsOwnShare(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/config?merge=true", `{"services":[{"name":"quiet.example.com","steer":{"failover":[{"pool":"web-us-east"},{"pool":"web-eu"}]}}]}`).wantStatus(200)
	for _, check := range []string{"web-eu/a@web", "web-us-east/a@web", "web-us-east/b@web"} {
		r.node.SetVerdict(check, policy.Up)
	}

	effects := decode[api.ControlRehearsal](r.send("POST", "/controls?dryRun=true", `{"target":"region/us-east","action":"drain","reason":"test"}`).wantStatus(200)).Effects
	if len(effects) != 2 || effects[0].Service != "quiet.example.com" || effects[0].Moved != 1 || effects[1].Moved > 0.5 {
		t.Errorf("got %+v, want all clients of quiet.example.com to move, and some of www.example.com", effects)
	}
}
