package web_test

import (
	"net/url"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestCitySearch(t *testing.T) {
	r := newRig(t)
	for query, want := range map[string]string{
		"q=sao": "city/BR/São Paulo", "q=angeles&near=34.05,-118.25": "city/US-CA/Los Angeles", "near=50.11,8.68": "city/DE/Frankfurt am Main",
	} {
		if got := decode[api.CityList](r.call("GET", "/geo/cities?limit=1&"+query, "").wantStatus(200)).Items; len(got) != 1 || got[0].Client != want {
			t.Errorf("%s: got %+v, want %s", query, got, want)
		}
	}
	for _, query := range []string{"near=1", "near=91,0", "near=NaN,0", "limit=-1"} {
		r.call("GET", "/geo/cities?"+query, "").wantProblem(400, "bad-request")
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
			t.Errorf("%s: %+v", client, x.Distribution)
		}
	}
	explain("city/seattle").mentions(`"client": "city/US-WA/Seattle"`, "by country only")
	explain("as64500").wantStatus(200).mentions(`"client": "asn/64500"`)
	for _, client := range []string{"city/Nowhere", "city/", "country/Germany", "asn/x", "asn", "AS0"} {
		explain(client).wantProblem(400, "bad-request")
	}
}
