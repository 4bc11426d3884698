package web_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestStatusNamesTheSideThatIsDown(t *testing.T) {
	r := newStatusRig(t)
	r.merge(`
services:
  - {name: www.example.com, steer: {pool: web-eu}}
  - {name: in.example.com, steer: {pool: web-us-east}, inside: {sources: [10.0.0.0/8], steer: {pool: web-eu}}}
  - {name: out.example.com, steer: {pool: web-eu}, inside: {sources: [10.0.0.0/8], steer: {pool: web-us-east}}}
  - {name: both.example.com, steer: {pool: web-eu}, inside: {sources: [10.0.0.0/8], steer: {pool: web-eu}}}`)
	r.fail("web-eu/a")

	got := decode[api.StatusReport](r.call("GET", "/status?byService=true", "")).DownSides
	if want := map[string]string{"in.example.com": "inside", "out.example.com": "outside"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOutagesOfNamesHaveAStart(t *testing.T) {
	r := newStatusRig(t)
	r.send("PUT", "/zones/example.com/rrsets/www.example.com/NS", `{"ttl":60,"records":["ns.example.net."]}`)
	hidden := time.Unix(0, r.node.State().Clock)
	r.send("PUT", "/zones/example.com/rrsets/www.example.com/NS", `{"ttl":90,"records":["ns.example.net."]}`)
	if p := r.status().Problems[0]; p.Kind != "outage" || !p.Since.Equal(hidden) {
		t.Errorf("want an outage since the delegation at %v, got %+v", hidden, p)
	}

	r.node.Canary = r.node.State().Clone()
	zone := policy.SecondaryZoneState{Expired: true, Refreshed: webtest.Start.UnixNano(), Last: &policy.CompletedTransfer{}}
	zone.Last.Expire = 60
	r.node.Canary.Fetched.Set(dnszone.MustName("example.com").Key(), zone)
	if p := r.status().Problems[0]; !p.Since.Equal(webtest.Start.Add(time.Minute)) {
		t.Errorf("want an outage since the zone's expiry, got %+v", p)
	}
}

func TestStatusListsCertificatesThatOthersSaw(t *testing.T) {
	r := newStatusRig(t)
	seen := policy.SeenCertificate{Check: "web-eu/a@web", Endpoint: "endpoint/web-eu/a", Expires: webtest.Start.Add(72 * time.Hour)}
	r.serveAltered(alteredNode{cluster: func(c *policy.ClusterStatus) { c.Expiring = []policy.SeenCertificate{seen, seen} }})

	if got := r.status().Problems; len(got) != 1 || got[0].Summary != "The certificate of a (198.51.100.1) expires in 3 days" {
		t.Errorf("want one line about one certificate, got %+v", got)
	}
}

// exclusivePair is a pool with an active server and a standby.
const exclusivePair = `
monitors: [{name: one, tcp: {port: 80}, exclusive: true}]
pools: [{name: pair, monitor: one, endpoints: [{name: a, address: 192.0.2.51}, {name: b, address: 192.0.2.52}]}]
`

func TestStandbyAtANewAddressMovesNobody(t *testing.T) {
	r := newStatusRig(t)
	r.merge(exclusivePair + "services: [{name: www.example.com, steer: {pool: pair}}]")
	r.node.SetVerdict("pair/a@one", policy.Up)
	r.node.HoldVerdict("pair/b@one", policy.WaitsForRival, "endpoint/pair/a")

	for address, want := range map[string]bool{"192.0.2.51": true, "192.0.2.52": false} {
		moved := strings.Replace(exclusivePair, address, "192.0.2.99", 1)
		plan := r.call("PUT", "/config?merge=true&dryRun=true", moved, "Content-Type", "application/yaml").wantStatus(200)
		if got := decode[api.ConfigResult](plan).Effects; (len(got) > 0) != want {
			t.Errorf("replacing %s has the effects %+v, want some: %v", address, got, want)
		}
	}
}

func TestUndoWarnsOfATie(t *testing.T) {
	r := newStatusRig(t)
	r.merge(exclusivePair)
	r.call("DELETE", "/pools/pair", "")

	for _, query := range []string{"?dryRun=true", ""} {
		r.undo(r.node.State().Revision, query).wantStatus(200).mentions("pool pair comes back without an active server")
	}
}

func TestCapacityCountsTheLoadOfFlakyServers(t *testing.T) {
	r := newStatusRig(t)
	r.merge(avoidUnreliable)
	r.merge("regions: [{name: eu-central, place: {iata: FRA}, capacity: 100}]\nservices: [{name: www.example.com, steer: {pool: web-eu}}]")
	r.send("PUT", "/load", `{"loads":[{"target":"region/eu-central","value":160,"maxAge":"24h"}]}`).wantStatus(200)

	flaky := halfBroken
	flaky.Flaky = true
	r.recordFailures("web-eu/a", policy.Down, flaky)

	if f := decode[api.CapacityReport](r.call("GET", "/capacity?lose=region/us-east", "")).Losses[0]; f.Result != "overloaded" {
		t.Errorf("want the region that keeps all clients to be overloaded, got %+v", f)
	}
}
