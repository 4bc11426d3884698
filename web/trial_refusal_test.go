package web_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// scriptedProber is a node whose trials send nothing. A check's result follows from its monitor and its address.
type scriptedProber struct{ *webtest.Node }

func (scriptedProber) TryChecks(_ context.Context, _ *policy.State, checks []policy.Check) (list []policy.TrialResult) {
	for _, c := range checks {
		r := policy.TrialResult{Result: policy.TrialFailed}
		switch {
		case strings.HasPrefix(c.Host, "10."):
			r = policy.TrialResult{Result: policy.TrialUnknown, Forbidden: true}
		case strings.HasSuffix(c.Host, ".77"):
			r.Partial = true
		case strings.HasSuffix(c.Host, ".88"), time.Duration(c.Monitor.Timeout) < 100*time.Millisecond:
			r.TimedOut = true
		case c.Host == "192.0.2.1" && c.Monitor.HTTP.Path == "/slow":
			r.TimedOut = true
		case c.Monitor.Vantages.Nearest == 1: // a firewall keeps that node out
		case !strings.HasSuffix(c.Host, ".99") && c.Monitor.HTTP.Path != "/typo":
			r.Result = policy.TrialPassed
		}
		list = append(list, r)
	}
	return list
}

func TestTrialRefusal(t *testing.T) {
	t.Parallel()
	const (
		typo    = "monitors: [{name: m, http: {path: /typo}}]\n"
		broken  = "service app.example.com works now, but would have only servers that fail"
		service = "services: [{name: %s.example.com, steer: {%s}}]\n"
		twice   = "monitors: [{name: m, http: {path: /}}, {name: dead, http: {path: /typo}}]\n" +
			"pools: [{name: main, monitors: {%s}, endpoints: [{name: e0, address: 192.0.2.1}]}]\n"
	)
	pool := func(name string, addresses ...string) string {
		var endpoints []string
		for i, a := range addresses {
			endpoints = append(endpoints, fmt.Sprintf("{name: e%d, address: %s}", i, a))
		}
		return fmt.Sprintf("{name: %s, monitor: m, endpoints: [%s]}", name, strings.Join(endpoints, ", "))
	}
	pools := func(list ...string) string { return "pools: [" + strings.Join(list, ", ") + "]\n" }
	addresses := func(network string, n int) (list []string) {
		for i := range n {
			list = append(list, fmt.Sprint(network, 100+i))
		}
		return list
	}

	var manyPools, manyServices []string
	for i := range 40 {
		manyPools = append(manyPools, pool(fmt.Sprint("p", i), addresses("203.0.113.", 3)...))
		manyServices = append(manyServices, fmt.Sprintf("{name: s%d.example.com, steer: {pool: p%[1]d}}", i))
	}

	for name, c := range map[string]struct {
		setup, down, drain string // down lists the pools whose servers have failed
		earlier            string // a change that has no verdicts yet
		change             string
		replaces           bool // the change completes a replacement
		refusal, warning   string
	}{
		"a mistyped path":                 {change: typo, refusal: broken},
		"a mistyped path in an outage":    {down: "main", change: typo, refusal: broken},
		"a service that is wholly down":   {down: "main spare", change: typo, warning: "fails at"},
		"a repair with a private address": {down: "main spare", change: pools(pool("main", "10.0.0.1")), warning: "no result for 1"},
		"a good change":                   {change: "monitors: [{name: m, http: {path: /new}}]"},
		"a dead server beside others":     {change: pools(pool("main", "192.0.2.1", "192.0.2.99")), warning: "fails at 192.0.2.99:80"},
		"a dead address, and a standby":   {change: pools(pool("main", "192.0.2.99")), warning: "fails at"},
		"a dead address, a dead standby":  {down: "spare", change: pools(pool("main", "192.0.2.99")), refusal: broken},
		"a drained standby":               {drain: "pool/spare", change: pools(pool("main", "192.0.2.99")), refusal: broken},
		"a drained server":                {drain: "pool/spare", change: pools(pool("spare", "192.0.2.99"))},
		"two changes in a row":            {earlier: pools(pool("spare", "198.51.100.99")), change: pools(pool("main", "192.0.2.99")), refusal: broken},
		"a deletion":                      {setup: pools(pool("main", "192.0.2.99", "192.0.2.1")), down: "spare", change: pools(pool("main", "192.0.2.99"))},
		"a new service":                   {change: pools(pool("new", "192.0.2.99")) + fmt.Sprintf(service, "new", "pool: new"), warning: "fails at"},
		"a failure that may be outvoted":  {down: "spare", change: pools(pool("main", "192.0.2.77")), warning: "fails at"},
		"a server that drops packets":     {down: "spare", change: pools(pool("main", "192.0.2.88")), refusal: broken},
		"a probe that was cut short":      {change: pools(pool("main", "192.0.2.1", "192.0.2.88")), warning: "no result for 1"},
		"too many servers to prove it":    {setup: pools(pool("main", addresses("192.0.2.", 30)...)), change: typo, warning: "no result for 11 health"},
		"a private server":                {change: pools(pool("spare", "10.0.0.1")), refusal: "no node may probe 10.0.0.1"},
		"a private server that is unused": {change: pools(pool("new", "10.0.0.1")), warning: "no result for 1"},
		"a new, private service":          {change: pools(pool("new", "10.0.0.1")) + fmt.Sprintf(service, "new", "pool: new"), refusal: "probing.allow"},
		"a mistyped timeout":              {change: "monitors: [{name: m, http: {path: /}, timeout: 10ms}]", refusal: broken},
		"other vantages":                  {change: "monitors: [{name: m, http: {path: /}, vantages: {nearest: 1}}]", refusal: broken},
		"another quorum":                  {setup: pools(pool("spare", "198.51.100.99")), change: "monitors: [{name: m, http: {path: /}, quorum: {agree: any}}]", warning: "fails at"},
		"all monitors, and not any": {
			setup: fmt.Sprintf(twice, "any: [m, dead]"), down: "spare", change: fmt.Sprintf(twice, "all: [m, dead]"), refusal: broken,
		},
		"a longer timeout that repairs a server": {
			down: "main", change: "monitors: [{name: m, http: {path: /}, timeout: 8s}]\n" + pools(pool("spare", "198.51.100.99")), warning: "fails at",
		},
		"a repair that is slower than the trial": {
			down: "main", warning: "no result for 1",
			change: "monitors: [{name: m, http: {path: /slow}, interval: 1m, timeout: 20s}]\n" + pools(pool("spare", "198.51.100.99")),
		},
		"a deletion in a replacement": {
			setup: pools(pool("main", "192.0.2.99", "192.0.2.1")), down: "spare", change: pools(pool("main", "192.0.2.99")), replaces: true, refusal: broken,
		},
		"a replacement that works": {
			setup: pools(pool("main", "192.0.2.2", "192.0.2.1")), down: "spare", change: pools(pool("main", "192.0.2.2")), replaces: true,
		},
		"a pool that is dropped in a replacement": {
			down: "spare", change: fmt.Sprintf(service, "app", "pool: spare"), replaces: true, refusal: broken,
		},
		"a switch to another service's private pool": {
			earlier: pools(pool("other", "10.0.0.1")) + fmt.Sprintf(service, "a", "pool: other"),
			change:  fmt.Sprintf(service, "app", "pool: other"), refusal: "no node may probe 10.0.0.1",
		},
		"another service's private pool as a standby": {
			earlier: pools(pool("other", "10.0.0.1")) + fmt.Sprintf(service, "a", "pool: other"),
			change:  fmt.Sprintf(service, "app", "failover: [{pool: main}, {pool: other}]"), refusal: "no node may probe 10.0.0.1",
		},
		"a private server that the service has already": {
			earlier: pools(pool("spare", "10.0.0.1")), change: pools(pool("main", "192.0.2.2")), warning: "no result for 1",
		},
		"a further address that works": {
			down: "spare", change: "pools: [{name: main, monitor: m, endpoints: [{name: e0, address: 192.0.2.99, addresses: [192.0.2.2]}]}]", warning: "fails at",
		},
		"a switch to another service's dead pool": {
			setup: pools(pool("other", "203.0.113.1")) + fmt.Sprintf(service, "a", "pool: other"), down: "other",
			change: fmt.Sprintf(service, "app", "pool: other"), refusal: broken,
		},
		"a pool that is all that another service has": {
			setup: fmt.Sprintf(service, "other", "pool: main"), change: pools(pool("main", "192.0.2.99")), refusal: "service other.example.com works",
		},
		"a last resort": {
			setup: "pools: [{name: sorry, endpoints: [{name: a, address: 203.0.113.1}]}]\n" +
				"services: [{name: app.example.com, steer: {pool: main}, lastResort: {pool: sorry}}]",
			change: typo, refusal: broken,
		},
		"a monitor of many services": {
			setup: pools(manyPools...) + "services: [" + strings.Join(manyServices, ", ") + "]", change: typo, refusal: "and 2 more work now",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newLoadedRig(t)
			server := httptest.NewServer(web.New(web.Config{Node: scriptedProber{r.node}, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry()}))
			defer server.Close()
			r.url = server.URL

			r.putConfig("monitors: [{name: m, http: {path: /}}]\n" + pools(pool("main", "192.0.2.1"), pool("spare", "198.51.100.1")) +
				fmt.Sprintf(service, "app", "failover: [{pool: main}, {pool: spare}]")).wantStatus(200)
			if c.setup != "" {
				r.putConfig(c.setup).wantStatus(200)
			}

			for _, check := range r.node.State().Checks() {
				v := policy.Verdict{Check: check.ID, Revision: check.Revision, Status: policy.Up, Since: webtest.Start.Add(time.Second).UnixNano(), Ramp: 100}
				if strings.Contains(c.down, check.Pool()) || strings.HasSuffix(check.Host, ".99") || check.Monitor.Name == "dead" {
					v.Status = policy.Down
				}
				r.node.RecordVerdicts(policy.VerdictChange{Verdict: v})
			}

			if c.drain != "" {
				r.send("POST", "/controls", `{"target":"`+c.drain+`","action":"drain","reason":"test"}`).wantStatus(201)
			}
			if c.earlier != "" {
				r.putConfig(c.earlier).wantStatus(200)
			}

			doc, err := document.Decode([]byte(c.change), "")
			if err != nil {
				t.Fatal(err)
			}
			text, err := document.Encode(doc, document.JSON)
			if err != nil {
				t.Fatal(err)
			}

			body := `{"changes":[{"config":{"merge":true,"document":` + string(text) + `}}]}`
			kind := "quick"
			if c.replaces {
				kind = "replacement"
			}
			got := decode[api.Trial](r.send("POST", "/changes/probe", body, "X-Trial", kind).wantStatus(200))
			has := func(text, want string) bool { return strings.Contains(text, want) && (text == "") == (want == "") }
			if !has(got.Refusal, c.refusal) || !has(strings.Join(got.Warnings, "\n"), c.warning) || (got.Ok && c.refusal != "") {
				t.Errorf("got %+v, want the refusal %q and the warning %q", got, c.refusal, c.warning)
			}
		})
	}
}
