package web_test

import (
	"fmt"
	"strings"
	"testing"

	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

const consumedCatalog = `{"name":"catalog.example","primaries":["192.0.2.1"],"catalog":true}`

// putHeldCatalog adds a catalog that has dropped its only zone.
func putHeldCatalog(r *rig) {
	r.send("PUT", "/secondary-zones/catalog.example", consumedCatalog).wantStatus(201)
	member := dnszone.MustName("example.org")
	list := change.Fetch{Zone: dnszone.MustName("catalog.example"), Asked: r.node.State().Index, Done: true, Version: &policy.CompletedTransfer{}}
	drop := list
	list.Listed = []change.CatalogMember{{Zone: member, ID: "m1"}}
	drop.Dropped = []dnszone.Name{member}
	if _, err := r.node.Apply(change.Change{Body: change.RecordFetches{Fetches: []change.Fetch{list, drop}}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestTransferSettingsRepeatNoSteeringWarnings(t *testing.T) {
	r := newLoadedRig(t)
	if w := decode[api.WriteResult](r.send("PUT", "/services/slow.example.com", `{"name":"slow.example.com","ttl":3600,"steer":{"pool":"web-eu"}}`).wantStatus(201)); len(w.Warnings) == 0 {
		t.Fatal("there is no warning to repeat")
	}

	for path, body := range map[string]string{
		"/secondary-zones/catalog.example": consumedCatalog,
		"/zone-transfers/copy":             `{"name":"copy","zones":["example.org"],"secondaries":["192.0.2.1"]}`,
	} {
		if got := r.send("PUT", path, body).wantStatus(201).body; strings.Contains(string(got), "slow.example.com") {
			t.Errorf("PUT %s repeats the steering warning about slow.example.com: %s", path, got)
		}
	}
}

// putShadowingCatalog adds a catalog that lists a member below example.com.
func putShadowingCatalog(r *rig) {
	r.send("PUT", "/secondary-zones/catalog.example", consumedCatalog).wantStatus(201)
	list := change.Fetch{
		Zone: dnszone.MustName("catalog.example"), Asked: r.node.State().Index, Done: true, Version: &policy.CompletedTransfer{},
		Listed: []change.CatalogMember{{Zone: dnszone.MustName("shop.example.com"), ID: "m1"}},
	}
	if _, err := r.node.Apply(change.Change{Body: change.RecordFetches{Fetches: []change.Fetch{list}}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestCatalogStatusShowsHeldMembers(t *testing.T) {
	r := newLoadedRig(t)
	putShadowingCatalog(r)
	status := decode[api.SecondaryStatus](r.send("GET", "/secondary-zones/catalog.example/status", "").wantStatus(200))
	if status.State != "held" || !slices.Equal(status.Awaiting, []string{"shop.example.com"}) || status.Members != 0 {
		t.Errorf("the status is %+v", status)
	}
}

func TestAddressRecordsBesideAServiceAreWarnedOf(t *testing.T) {
	const warning = "the A records of v6.%s stay, and their clients never fail over"
	const records = "@ 60 SOA ns1 h 1 60 60 600 60\n@ 60 NS ns1\nv6 60 A 192.0.2.1\n"

	r := newLoadedRig(t)
	r.send("PUT", "/pools/v6", `{"name":"v6","endpoints":[{"name":"a","address":"2001:db8::99"}]}`).wantStatus(201)
	for _, zone := range []string{"example.net", "example.org"} {
		r.call("PUT", "/zones/"+zone, records, "Content-Type", "text/dns").wantStatus(201)
	}
	r.send("PUT", "/secondary-zones/example.org", `{"name":"example.org","primaries":["192.0.2.53"]}`).wantStatus(201)

	for _, zone := range []string{"example.net", "example.org"} {
		document := `{"services":[{"name":"v6.` + zone + `","steer":{"pool":"v6"}}]}`
		r.send("PUT", "/config?merge=true&dryRun=true", document).mentions(fmt.Sprintf(warning, zone))
		r.send("PUT", "/config?merge=true", document).mentions(fmt.Sprintf(warning, zone))
	}
	r.call("GET", "/secondary-zones/example.org/status", "").mentions(fmt.Sprintf(warning, "example.org"))
}
