package suggest_test

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

func TestServerMustNotLeadToItsService(t *testing.T) {
	r := newRig(t, "")
	r.must("PUT /zones/example.com/rrsets/old.example.com/CNAME", "application/json", `{"ttl":60,"records":["shop.example.com."]}`)
	r.must("PUT /zones/example.com/rrsets/alias.example.com/CNAME", "application/json", `{"ttl":60,"records":["www.example.com."]}`)

	for server, want := range map[string]string{
		"SHOP.example.org.":  "would make a loop",
		"old.example.com":    "leads to service shop.example.com",
		"origin.example.org": "<nil>",
	} {
		_, err := suggest.Service(r.cluster(), api.ServiceOutline{
			Name: "shop.example.com", Check: "http://shop.example.org:8080/up", Servers: []api.ServerOutline{{Region: "us", Address: server}},
		})
		r.want(fmt.Sprint(err), want)
	}

	_, err := suggest.Edit(r.cluster(), api.EditOutline{
		Action: "addServer", Services: []string{"www.example.com"}, Force: true, Servers: []api.ServerOutline{{Region: "us", Address: "alias.example.com"}},
	})
	r.want(fmt.Sprint(err), "leads to service www.example.com")
}

func TestServerMustNotBeTheCheckedHost(t *testing.T) {
	for _, host := range []string{"shop.example.org", "shop.example.org:81"} {
		r := newRig(t, webOn81(host))
		_, err := suggest.Edit(r.cluster(), outline("addServer www us=shop.example.org"))
		r.want(fmt.Sprint(err), "would make a loop")
	}
}

func TestOrdinaryRecordBelowWildcardIsNoLoop(t *testing.T) {
	r := newRig(t, "pools: [{name: origin, region: us, endpoints: [{name: a, hostname: origin.apps.example.com}]}]\n"+
		"services: [{name: '*.apps.example.com', steer: {failover: [{pool: origin}, {pool: api-us}]}}]")
	loop := func(chain ...string) string { return r.cluster().State.SteeredNames().Loop(chain) }

	if got := loop("origin.apps.example.com", "192.0.2.1"); got != "origin.apps.example.com" {
		t.Errorf("without a record, the loop is at %q", got)
	}

	r.must("PUT /zones/example.com/rrsets/origin.apps.example.com/A", "application/json", `{"ttl":60,"records":["192.0.2.1"]}`)
	if got := loop("origin.apps.example.com", "192.0.2.1"); got != "" {
		t.Errorf("with a record, there is a loop at %s", got)
	}
}
