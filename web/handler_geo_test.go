package web_test

import (
	"testing"

	"net/netip"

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

// TestListPoints covers regions that are placed by airport, by coordinates or not at all.
func TestListPoints(t *testing.T) {
	r := newRig(t)
	r.call("PUT", "/config", "regions:\n  - {name: b, place: {iata: FRA}}\n  - {name: a, place: {lat: 0, lon: 0}}\n  - {name: c}\n", "Content-Type", "application/yaml").wantStatus(200)
	got := r.call("GET", "/geo/points", "").wantStatus(200)

	points := decode[api.PointList](got).Items
	if len(points) != 2 || points[0] != (api.RegionPoint{Region: "a"}) || points[1].Region != "b" || int(points[1].Lat) != 50 || int(points[1].Lon) != 8 {
		t.Errorf("the points are %s, want region a without one, and region b at 50, 8", got.body)
	}
	if want := r.call("GET", "/regions", "").header.Get("ETag"); got.header.Get("ETag") != want {
		t.Errorf("the ETag is %s and that of the regions %s", got.header.Get("ETag"), want)
	}
}

// TestLookupPlace looks up addresses in the embedded country data.
func TestLookupPlace(t *testing.T) {
	r := newLoadedRig(t)
	w := decode[api.Where](r.call("GET", "/geo/lookup?address=91.10.0.1", "").wantStatus(200))
	if w.Address != "91.10.0.1" || w.Country != "DE" || w.Continent != "EU" || w.Point == nil || w.Asn != 0 || w.Override != "" ||
		w.Database.Kind != "country" || w.Database.Link != "https://db-ip.com" || w.AsnDatabase.Name != "" {
		t.Errorf("91.10.0.1 is located as %+v, want a point in DE, EU from DB-IP's country database alone", w)
	}
	if p, err := netip.ParsePrefix(w.Network); err != nil || !p.Contains(netip.MustParseAddr("91.10.0.1")) {
		t.Errorf("the network is %q", w.Network)
	}
	if w := decode[api.Where](r.call("GET", "/geo/lookup?address=2002:5b0a:1::1", "").wantStatus(200)); w.Country != "DE" { // 6to4 of 91.10.0.1
		t.Errorf("the 6to4 address of 91.10.0.1 is located as %+v, want DE", w)
	}
	if w := decode[api.Where](r.call("GET", "/geo/lookup?address=10.0.0.1", "").wantStatus(200)); w.Country != "" || w.Point != nil {
		t.Errorf("a private address is located as %+v, want no country and no point", w)
	}

	for _, query := range []string{"", "?address=", "?address=Berlin", "?address=91.10.0.0/24", "?address=fe80::1%25eth0", "?address=91.10.0.1&client=x"} {
		r.call("GET", "/geo/lookup"+query, "").wantProblem(400, "bad-request")
	}
}
