package change

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

const flatteningService = `
pools: [{name: flat, endpoints: [{name: a, hostname: static.example.com, resolve: flatten}]}]
services: [{name: shop.example.com, steer: {pool: flat}}]`

func TestZoneScopeDoesNotCoverNamesThatServicesDependOn(t *testing.T) {
	address, text := []byte{192, 0, 2, 66}, []byte("\x02hi")
	start := func(level int) *testCluster {
		cl := startCluster(t).withLevel(level)
		cl.accept(mergeYAML(t, flatteningService))
		for _, steered := range []string{"*.example.com", "*.deep.example.com", "a.above.example.com"} {
			cl.accept(serviceAt(steered))
		}
		cl.accept(replaceRRset("_acme-challenge.secure.example.com", dnszone.TypeTXT, text))
		return cl
	}

	cl, old := start(feature.Grants), start(feature.Guards)
	for _, test := range []struct {
		body           Body
		service, other string
	}{
		{replaceRRset("static.example.com", dnszone.TypeA, address), "shop.example.com", "pool/flat"},
		{replaceRRset("static.example.com", dnszone.TypeAAAA, make([]byte, 16)), "shop.example.com", "pool/flat"},
		{PutZone{zone(t, "static.example.com", "static.example.com AAAA")}, "shop.example.com", "pool/flat"},
		{replaceRRset("pay.example.com", dnszone.TypeA, address), "*.example.com", ""},
		{replaceRRset("x.pay.example.com", dnszone.TypeTXT, text), "*.example.com", ""},
		{replaceRRset("secure.example.com", dnszone.TypeA, address), "*.example.com", ""},
		{PutZone{zone(t, "pay.example.com")}, "*.example.com", ""},
		{PutZone{zone(t, "deep.example.com", "pay.deep.example.com A")}, "*.deep.example.com", ""},
		{replaceRRset("_acme-challenge.pay.example.com", dnszone.TypeTXT, text), "", ""},
		{replaceRRset("_dmarc.example.com", dnszone.TypeTXT, text), "", ""},
		{replaceRRset("static.example.com", dnszone.TypeTXT, text), "", ""},
		{replaceRRset("new.c.example.com", dnszone.TypeA, address), "", ""},
		{replaceRRset("above.example.com", dnszone.TypeA, address), "", ""},
	} {
		old.fork().acceptChange(scopedChange(test.body, "zone/*"))
		if test.service == "" {
			cl.fork().acceptChange(scopedChange(test.body, "zone/*"))
			continue
		}

		cl.rejectChange(apierr.Forbidden, "needs the scope service/"+test.service, scopedChange(test.body, "zone/*"))
		warnings := cl.fork().acceptChange(scopedChange(test.body, "zone/*", "service/"+test.service)).Warnings
		if !slices.ContainsFunc(warnings, func(w string) bool { return strings.Contains(w, "service "+test.service) }) {
			t.Errorf("%v: the warnings are %q", test.body, warnings)
		}
		if test.other != "" {
			cl.fork().acceptChange(scopedChange(test.body, "zone/*", test.other))
		}
	}
}

func TestUpdatesThatChangeAServiceNeedANarrowGrant(t *testing.T) {
	for _, test := range []struct {
		grant, script string
		rcode         rcode
	}{
		{"subtree:example.com", "add v4 AAAA", refused},
		{"v4.example.com", "add v4 AAAA", refused},
		{"subtree:example.com", "add v4 TXT", 0},
		{"subtree:example.com", "add static A", refused},
		{"static.example.com", "add static A", 0},
		{"subtree:example.com", "add pay A", refused},
		{"subtree:dhcp.example.com", "add laptop.dhcp A", 0},
		{"subtree:example.com", "add _acme-challenge.pay TXT", 0},
	} {
		cl := clusterWithGrant(t, test.grant)
		cl.accept(mergeYAML(t, flatteningService))
		cl.accept(mergeYAML(t, `
pools: [{name: v4, endpoints: [{name: a, address: 192.0.2.1}]}]
services: [{name: v4.example.com, names: ["*.example.com"], steer: {pool: v4}}]`))

		update := cl.dynamicUpdate(test.script)
		if r := &update.Updates[0]; r.Type == dnszone.TypeAAAA {
			r.Data = make([]byte, 16)
		}

		cl.fork().accept(update)
		mustEqual(t, test.grant+": "+test.script, rcode(AnswerTo(cl.withLevel(feature.Grants).apply(Change{Body: update})).Rcode), test.rcode)
	}
}
