package web_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// failingProber is a node on which every tried check fails, except that of a Redis primary. It sends nothing.
type failingProber struct {
	*webtest.Node
	tried atomic.Int32
}

func (n *failingProber) TryChecks(_ context.Context, _ *policy.State, checks []policy.Check) (list []policy.TrialResult) {
	for _, c := range checks {
		n.tried.Add(1)
		if c.Monitor.Redis != nil { // the first endpoint is the primary
			result := policy.TrialResult{Result: policy.TrialPassed}
			if len(list) > 0 {
				result = policy.TrialResult{Result: policy.TrialFailed, WrongRole: true}
			}
			list = append(list, result)
			continue
		}
		list = append(list, policy.TrialResult{Result: policy.TrialFailed, Detail: "ns1: connection refused"})
	}
	return list
}

// trialBody returns a batch that gives a pool a new monitor and n endpoints in a network.
func trialBody(pool, monitor, network string, n int) string {
	var endpoints []string
	for i := range n {
		endpoints = append(endpoints, fmt.Sprintf(`{"name":"e%d","address":"%s.%d"}`, i, network, i+1))
	}
	return fmt.Sprintf(`{"changes":[{"config":{"merge":true,"document":{"monitors":[{"name":"m",%s}],
		"pools":[{"name":%q,"region":"us-east","monitor":"m","endpoints":[%s]}]}}}]}`, monitor, pool, strings.Join(endpoints, ","))
}

func TestProbeChanges(t *testing.T) {
	r := newLoadedRig(t)
	node := &failingProber{Node: r.node}
	server := httptest.NewServer(web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry()}))
	defer server.Close()
	r.url = server.URL

	r.node.AddToken("reviewer", "second", "editor")
	r.node.AddToken("onlooker", "third", "viewer")
	r.send("PUT", "/secrets/key", `{"value":"s3cret","binding":{"destinations":["192.0.2.0/24"]}}`).wantStatus(201)

	try := func(what string, probes int32, body string, headers ...string) response {
		t.Helper()
		revision := r.node.State().Revision
		res := r.send("POST", "/changes/probe", body, headers...)
		if got := node.tried.Swap(0); got != probes || r.node.State().Revision != revision {
			t.Errorf("%s: got %d probes and revision %d, want %d and %d", what, got, r.node.State().Revision, probes, revision)
		}
		return res
	}

	const https = `"https":{"authorization":{"secret":"key"}}`
	used := trialBody("web-us-east", https, "192.0.2", 1)
	try("a pool in use", 1, used).mentions(`"ok": false`, `"blocking": true`)
	r.call("GET", "/audit?kind=probe.trial", "").mentions("192.0.2.1:443 with secret key")

	dualStack := strings.Replace(trialBody("web-us-east", `"https":{}`, "192.0.2", 1), `"address"`, `"addresses":["2001:db8::1"],"address"`, 1)
	try("two addresses", 2, dualStack).mentions("2 failed", "[2001:db8::1]:443")

	// Only web-eu/a passes the Redis check.
	const recheck = `{"changes":[{"config":{"merge":true,"document":{"monitors":[{"name":"web",%s}]}}}]}`
	r.node.SetVerdict("web-us-east/a@web", policy.Down)
	try("a live server", 3, fmt.Sprintf(recheck, `"redis":{}`)).mentions(`"ok": false`)
	r.node.SetVerdict("web-us-east/b@web", policy.Down)
	try("servers that are down", 3, fmt.Sprintf(recheck, `"redis":{}`)).mentions(`"ok": true`, `"alreadyDown": true`)
	r.node.SetVerdict("web-eu/a@web", policy.Down)
	try("no server that passes", 3, fmt.Sprintf(recheck, `"https":{}`)).mentions(`"ok": false`)

	try("an unused pool", 1, trialBody("spare", https, "192.0.2", 1)).mentions(`"ok": true`, "1 failed")
	try("a replica", 2, trialBody("web-us-east", `"redis":{"role":"primary"}`, "192.0.2", 2)).mentions(`"ok": true`, "1 failed")
	try("many checks", 20, trialBody("spare", https, "192.0.2", 30)).mentions("a sample of 20 of the 30")
	try("exec", 0, trialBody("web-us-east", `"exec":{"command":["check"]}`, "192.0.2", 1)).mentions(`"ok": true`, "1 skipped")
	try("outside the binding", 0, trialBody("spare", https, "198.51.100", 1), "Authorization", "Bearer second").mentions("secret")
	try("a viewer", 0, used, "Authorization", "Bearer third").wantStatus(403)

	r.putConfig("reviewRules: [{name: two, kinds: [pool]}]").wantStatus(200)
	try("under review", 0, used).mentions("needs-review")
}
