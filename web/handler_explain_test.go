package web_test

import (
	"strings"
	"testing"

	"net/url"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestExplain(t *testing.T) {
	r := newLoadedRig(t)
	for check := range map[string]bool{"web-eu/a@web": true, "web-us-east/a@web": true, "web-us-east/b@web": true} {
		r.node.SetVerdict(check, policy.Up)
	}

	const berlin, virginia = "91.10.0.1", "8.8.8.0/24"
	if x := decode[api.Explanation](r.call("GET", "/explain?name=www.example.com&client="+berlin, "").wantStatus(200)); len(x.Distribution) != 1 || x.Distribution[0].Answers[0] != "198.51.100.1" || x.Ttl != 30 {
		t.Errorf("for %s: %+v", berlin, x)
	}
	if x := decode[api.Explanation](r.call("GET", "/explain?name=www.example.com&type=a&client="+virginia, "").wantStatus(200)); len(x.Distribution) != 2 || x.Distribution[0].Probability != 0.5 {
		t.Errorf("for %s: %+v", virginia, x)
	}

	x := decode[api.Explanation](r.call("GET", "/explain?name=www.example.com&client="+berlin+"&assume=down:region/eu-central&assume=drain:endpoint/web-us-east/a", "").wantStatus(200))
	if len(x.Distribution) != 1 || x.Distribution[0].Answers[0] != "192.0.2.12" {
		t.Errorf("if the region were down: %+v", x)
	}

	text := r.call("GET", "/explain?name=www.example.com&client="+berlin, "", "Accept", "text/plain").wantStatus(200)
	if !strings.Contains(string(text.body), "198.51.100.1") {
		t.Errorf("the text is %s", text.body)
	}

	r.call("GET", "/explain?name=www.example.com", "").wantStatus(200) // the caller's own address
	r.call("GET", "/explain", "").wantProblem(400, "bad-request")
	r.call("GET", "/explain?name=a..b", "").wantProblem(400, "bad-request")
	r.call("GET", "/explain?name=www.example.com&type=NONSENSE", "").wantProblem(400, "bad-request")
	r.call("GET", "/explain?name=www.example.com&client=Berlin", "").wantProblem(400, "bad-request")
	r.call("GET", "/explain?name=www.example.com&client=::1%25eth0", "").wantProblem(400, "bad-request")
	r.call("GET", "/explain?name=www.example.com&assume=nonsense", "").wantProblem(422, "invalid")

	for _, typ := range []string{"MX", "AAAA", "TYPE65534", "ANY"} {
		r.call("GET", "/explain?name=www.example.com&client=2001:db8::/32&type="+typ, "").wantStatus(200)
	}
}

func TestExplainForEachKindOfClient(t *testing.T) {
	r := newLoadedRig(t)
	r.putConfig("regions: [{name: eu-central, place: {iata: SFO}}]").wantStatus(200) // one region on each coast
	explain := func(client string) response {
		return r.call("GET", "/explain?name=www.example.com&client="+url.QueryEscape(client), "")
	}
	for client, endpoints := range map[string]int{"city/Seattle": 1, "city/US/boston": 2, "country/US": 2} {
		if x := decode[api.Explanation](explain(client).wantStatus(200)); len(x.Distribution) != endpoints {
			t.Errorf("client %s gets the distribution %+v, want %d endpoints", client, x.Distribution, endpoints)
		}
	}

	explain("city/seattle").mentions(`"client": "city/US-WA/Seattle"`, "by country only")
	explain("as64500").wantStatus(200).mentions(`"client": "asn/64500"`)
	for _, client := range []string{"city/Nowhere", "city/", "country/Atlantis", "asn/x", "asn", "AS0"} {
		explain(client).wantProblem(400, "bad-request")
	}
}
