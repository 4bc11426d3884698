package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

// A TXT value in one JSON string stays one value, semicolons included, on every route.
func TestTXTValuesAreNotSplit(t *testing.T) {
	r := newLoadedRig(t)
	const text = `v=DMARC1; p=reject; rua=mailto:a@example.com`
	const at = "/zones/example.com/rrsets/"
	r.send("PUT", at+"one.example.com/TXT", `{"ttl":60,"records":["`+text+`"]}`).wantStatus(201)
	r.send("POST", "/changes", `{"changes":[{"editZone":{"zone":"example.com","updates":[{"op":"add","name":"two.example.com","type":"TXT","ttl":60,"records":["`+text+`"]}]}}]}`).wantStatus(200)
	r.send("POST", "/changes", `{"changes":[{"putObject":{"pool":{"name":"three","endpoints":[{"name":"a","address":"192.0.2.1","records":{"TXT":["`+text+`"]}}]}}}]}`).wantStatus(200)
	r.send("PUT", "/pools/four", `{"name":"four","endpoints":[{"name":"a","address":"192.0.2.1","records":{"TXT":["`+text+`"]}}]}`).wantStatus(201)

	for _, name := range []string{"one", "two"} {
		if rr := decode[api.RRset](r.call("GET", at+name+".example.com/TXT", "").wantStatus(200)); strings.Join(rr.Records, "|") != `"`+text+`"` {
			t.Errorf("%s has %q", name, rr.Records)
		}
	}

	for _, name := range []string{"three", "four"} {
		// It is stored in zone file syntax, which nodes of every version parse alike.
		if p := r.call("GET", "/pools/"+name, "").wantStatus(200); !strings.Contains(string(p.body), `"\"`+text+`\""`) {
			t.Errorf("%s has %s", name, p.body)
		}
	}

	whole := `{"putZone":{"zone":"example.org","rrsets":[{"name":"example.org","type":"SOA","ttl":1,"records":["a. b. 1 2 3 4 5"]},{"name":"example.org","type":"NS","ttl":1,"records":["a."]},{"name":"example.org","type":"TXT","ttl":1,"records":["` + text + `"]}]}}`
	if got := r.send("POST", "/changes", `{"changes":[`+whole+`]}`); got.status != 200 {
		t.Errorf("putting a whole zone with that TXT value: status %d, want 200: %s", got.status, got.body)
	} else if rr := decode[api.RRset](r.call("GET", "/zones/example.org/rrsets/@/TXT", "").wantStatus(200)); strings.Join(rr.Records, "|") != `"`+text+`"` {
		t.Errorf("the zone has %q", rr.Records)
	}
}
