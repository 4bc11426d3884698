package answer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestChallengesDoNotHideAWildcardService(t *testing.T) {
	state := stateOf(t, map[string]string{"example.test": "$TTL 300\n@ SOA ns1 h 7 3600 600 86400 60\n@ NS ns1\n*.app MX 10 mail\n*.static A 192.0.2.9\n_acme-challenge.a.static TXT x\n"})
	state.Feature = feature.Latest
	state.Pools.Set("p", policy.Object[policy.Pool]{Rev: 1, Spec: policy.Pool{Name: "p", Endpoints: []policy.Endpoint{endpoint("a", "192.0.2.1")}}})
	view := viewOf(t, state, noLocal)
	steer := func(name string, add bool) {
		next := view.snapshot.State.Clone()
		next.Services.Delete(name)
		if add {
			next.Services.Set(name, policy.Object[policy.Service]{Rev: 1, Spec: policy.Service{Name: dnszone.MustName(name), Steer: policy.Steering{Pool: "p"}}})
		}
		s, err := snapshot.Compile(view.snapshot, next, noLocal)
		if err != nil {
			t.Fatal(err)
		}
		view = NewView(view, s)
	}
	edit := func(name string, typ uint16, data ...[]byte) {
		view = withRRset(t, view, name+".example.test", dnszone.RRset{Type: typ, TTL: 5, Data: data})
	}
	// want checks the updated view, a view that is compiled afresh, and what a secondary would answer.
	want := func(name string, typ uint16, answer string) {
		t.Helper()
		state, secondary := view.snapshot.State, policy.NewState()
		flat := edition.TransferZone(state, state.ZoneFor(dnszone.MustName("example.test")))
		secondary.Zones.Set(flat.Name.Key(), flat)

		for i, v := range []*View{view, viewOf(t, state, noLocal), viewOf(t, secondary, noLocal)} {
			m := ask(t, v, name+".example.test", typ)
			if got := fmt.Sprint(dns.RcodeToString[m.Rcode], m.Answer); !strings.Contains(got, answer) {
				t.Errorf("view %d, %s: got %s, want %s", i, name, got, answer)
			}
		}
	}
	const steered, noData, noName = "192.0.2.1]", "NOERROR[]", "NXDOMAIN"
	token := []byte("\x05token")

	steer("*.app.example.test", true)
	edit("_acme-challenge.shop.eu.app", dnszone.TypeTXT, token)
	for _, name := range []string{"shop.eu.app", "eu.app", "cart.shop.eu.app", "blog.eu.app", "other.app"} {
		want(name, dnszone.TypeA, steered)
		want(name, dnszone.TypeMX, "mail.example.test")
	}
	want("_acme-challenge.shop.eu.app", dnszone.TypeTXT, "token")
	want("app", dnszone.TypeA, noData)
	want("a.static", dnszone.TypeA, noData) // a static wildcard follows RFC 4592

	edit("db.eu.app", dnszone.TypeA, []byte{192, 0, 2, 2}) // so does an ordinary record
	want("shop.eu.app", dnszone.TypeA, noData)
	want("blog.eu.app", dnszone.TypeA, noName)
	edit("db.eu.app", dnszone.TypeA)
	want("shop.eu.app", dnszone.TypeA, steered)

	edit("shop.eu.app", dnszone.TypeA, []byte{192, 0, 2, 3})
	want("shop.eu.app", dnszone.TypeA, "192.0.2.3]")
	edit("shop.eu.app", dnszone.TypeA)

	steer("*.app.example.test", false)
	want("shop.eu.app", dnszone.TypeA, noData)
	steer("*.app.example.test", true)
	want("shop.eu.app", dnszone.TypeA, steered)

	edit("_acme-challenge.shop.eu.app", dnszone.TypeTXT)
	want("shop.eu.app", dnszone.TypeA, steered)
	if apex := dnszone.MustName("example.test"); view.snapshot.Zone([]byte(apex.Key())).Owners.Has(dnszone.MustName("eu.app.example.test").Key()) {
		t.Error("a copy of the wildcard outlived the challenge")
	}
}
