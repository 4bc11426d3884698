package web_test

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestViewsNameADeadAddress(t *testing.T) {
	r, node := newFailoverRig(t)
	r.merge(`pools: [{name: web-us-east, region: us-east, monitor: web, endpoints: [{name: a, addresses: [192.0.2.11, 192.0.2.12, "2001:db8::1"]}]}]`)

	judge := func(address string, status policy.Status, age time.Duration) {
		ballots := []policy.Ballot{{Vantage: "ns1", Status: status, Error: "connection refused"}}
		v := policy.Verdict{Check: "web-us-east/a@web#" + address, Status: status, Since: time.Now().Add(-age).UnixNano(), Ballots: ballots, Ramp: 100}
		r.node.RecordVerdicts(policy.VerdictChange{Verdict: v})
	}
	closes := func(address string) bool {
		return *decode[api.DrainStatus](r.call("GET", "/drained?endpoint="+address, "").wantStatus(200)).Close
	}

	judge("192.0.2.11", policy.Up, 0)
	judge("192.0.2.12", policy.Up, 0)
	judge("2001:db8::1", policy.Down, time.Hour)
	r.call("GET", "/status", "").mentions(`"ok": true`, "Address 2001:db8::1 of server a (192.0.2.11) is unverified", "never passed a probe, and is not served until it does")
	r.call("GET", "/health/web-us-east/a", "").mentions(`"state": "up"`, `"unverified": true`)

	judge("192.0.2.12", policy.Down, -time.Hour)
	r.call("GET", "/status", "").mentions(`"ok": true`, `Address 192.0.2.12 of server a (192.0.2.11) is down"`)
	r.call("GET", "/health/web-us-east/a", "").mentions(`"state": "degraded"`, "192.0.2.12 is down (connection refused)")
	r.call("GET", "/explain?name=www.example.com&type=A&client=198.51.100.1", "").mentions("192.0.2.12 is down")

	node.windowOpen = true
	if closes("192.0.2.12") {
		t.Error("a dead address is told to close while resolvers may hold it")
	}

	node.windowOpen = false
	if !closes("192.0.2.12") || closes("192.0.2.11") || closes("2001:db8::1") {
		t.Error("want only the dead address to close its connections")
	}
	if h := decode[api.EndpointHealth](r.call("GET", "/health/web-us-east/a", "")); h.DegradedSince.IsZero() || !h.DegradedSince.Equal(h.AddressHealth[1].Since) {
		t.Errorf("want it degraded since the address died, got %+v", h)
	}

	judge("2001:db8::1", policy.Up, 0)
	judge("2001:db8::1", policy.Down, 0)
	r.call("GET", "/status", "").mentions("are down; clients are still sent there")
}
