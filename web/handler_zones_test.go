package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestZoneRoundTrip(t *testing.T) {
	r := newRig(t)
	w := decode[api.WriteResult](r.call("PUT", "/zones/example.com.", webtest.Zone, "Content-Type", "text/dns").wantStatus(201))
	if len(w.Nodes) != 3 || len(w.Unpublished) != 0 || w.Revision == 0 {
		t.Errorf("the write answered %+v", w)
	}

	first := r.call("GET", "/zones/example.com", "", "Accept", "text/dns").wantStatus(200)
	if ct := first.header.Get("Content-Type"); ct != "text/dns" {
		t.Errorf("Content-Type %q", ct)
	}
	if want := fmt.Sprintf(`"%d"`, w.Revision); first.header.Get("ETag") != want {
		t.Errorf("ETag %s, want %s", first.header.Get("ETag"), want)
	}

	again := decode[api.WriteResult](r.call("PUT", "/zones/example.com", string(first.body), "Content-Type", "text/dns; charset=utf-8").wantStatus(200))
	if again.Revision != w.Revision {
		t.Errorf("the same zone made revision %d of %d", again.Revision, w.Revision)
	}

	asJSON := r.call("GET", "/zones/example.com", "").wantStatus(200)
	z := decode[api.Zone](asJSON)
	if z.Records != 6 || len(z.Rrsets) != 5 || z.Rrsets[0].Name != "example.com." {
		t.Errorf("the zone in JSON is %+v", z)
	}

	back := decode[api.WriteResult](r.call("PUT", "/zones/example.com", string(asJSON.body), "Content-Type", "application/json").wantStatus(200))
	if back.Revision != w.Revision {
		t.Errorf("the zone's own JSON changed it: revision %d of %d", back.Revision, w.Revision)
	}
	if list := decode[api.ZoneList](r.call("GET", "/zones", "").wantStatus(200)); len(list.Items) != 1 || list.Items[0].Name != "example.com" {
		t.Errorf("the list is %+v", list)
	}

	r.call("DELETE", "/zones/example.com", "").wantStatus(200)
	r.call("GET", "/zones/example.com", "").wantProblem(404, "not-found")
}

func TestInvalidZoneIsRefusedWithLineNumbers(t *testing.T) {
	r := newRig(t)
	broken := strings.Replace(webtest.Zone, "192.0.2.2", "192.0.2.256", 1)
	p := r.call("PUT", "/zones/example.com", broken, "Content-Type", "text/dns").wantProblem(422, "invalid")
	if len(p.Problems) != 1 || p.Problems[0].Line != 7 {
		t.Errorf("the problems are %+v", p.Problems)
	}

	p = r.call("PUT", "/zones/example.org", webtest.Zone, "Content-Type", "text/dns").wantProblem(422, "invalid")
	r.call("GET", "/zones", "").wantStatus(200)
	if r.node.State().Zones.Len() != 0 {
		t.Error("something of a refused zone went in")
	}

	for body, want := range map[string]string{
		`{"rrsets":[{"name":"example.com.","type":"A","ttl":1,"records":["nonsense"]}]}`:                   "/rrsets/0/records/0",
		`{"rrsets":[{"name":"example.org.","type":"A","ttl":1,"records":["192.0.2.1"]}]}`:                  "/rrsets/0/name",
		`{"rrsets":[{"name":"example.com.","type":"A2","ttl":1,"records":["192.0.2.1"]}]}`:                 "/rrsets/0/type",
		`{"rrsets":[{"name":"example.com.","type":"A","ttl":1,"records":[]}]}`:                             "/rrsets/0/records",
		`{"rrsets":[{"name":"example.com.","type":"A","ttl":1,"records":["192.0.2.1\nwww A 192.0.2.2"]}]}`: "/rrsets/0/records/0",
		`{"rrset":[]}`:                            "/rrset",
		`{"name":"example.org","rrsets":[]}`:      "/name",
		`{"rrsets":[{"name":"example.com."},{}]}`: "/rrsets/0/type",
	} {
		p := r.call("PUT", "/zones/example.com", body, "Content-Type", "application/json").wantProblem(422, "invalid")
		if len(p.Problems) == 0 || p.Problems[0].Pointer != want || p.Problems[0].Line != 1 {
			t.Errorf("%s: the problems are %+v, want the first at %s", body, p.Problems, want)
		}
	}
}

// Nameservers that no other zone uses are probably those of the previous provider.
func TestForeignNameserverWarning(t *testing.T) {
	r := newLoadedRig(t)
	for zone, c := range map[string]struct {
		servers string
		warned  bool
	}{
		"a.example": {"@ NS ns1.provider.example.\n@ NS ns2.provider.example.\n", true},
		"b.example": {"@ NS ns1\n@ NS ns2.provider.test.\nns1 A 192.0.2.1\n", false},
	} {
		w := decode[api.WriteResult](r.call("PUT", "/zones/"+zone, "$TTL 60\n@ SOA a. b. 1 2 3 4 5\n"+c.servers, "Content-Type", "text/dns").wantStatus(201))
		if got := strings.Contains(strings.Join(w.Warnings, "\n"), "which no other zone here uses"); got != c.warned {
			t.Errorf("zone %s gets the warnings %q, want warned=%v about foreign nameservers",
				zone, w.Warnings, c.warned)
		}
	}
}
