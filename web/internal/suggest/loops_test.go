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
