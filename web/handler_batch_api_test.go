package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestBatchIsAtomic(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State()
	tag := r.call("GET", "/zones", "").wantStatus(200).header.Get("ETag")

	body := `{"reason":"moving mail","changes":[
 {"putZone":{"zone":"example.net","text":"$TTL 60\n@ SOA a. b. 1 2 3 4 5\n@ NS ns\nns A 192.0.2.1\n"}},
 {"putZone":{"zone":"example.org","rrsets":[{"name":"example.org.","type":"SOA","ttl":60,"records":["a. b. 1 2 3 4 5"]},{"name":"example.org.","type":"NS","ttl":60,"records":["ns.example.net."]}]}},
 {"ifMatch":2,"editZone":{"zone":"example.com","prerequisites":[{"require":"rrsetEquals","name":"mail.example.com","type":"MX","records":["10 mx1.example.net."]},{"require":"nameNotInUse","name":"new.example.com"}],
  "updates":[{"op":"replace","name":"mail.example.com","type":"MX","ttl":60,"records":["10 new.example.com."]},{"op":"add","name":"new.example.com","type":"A","ttl":0,"records":["192.0.2.7"]}]}},
 {"config":{"document":{"regions":[{"name":"sa-east"}]},"merge":true}},
 {"putControl":{"target":"region/us-east","action":"drain","expiresIn":"1h"}}]}`

	zone, _ := before.Zones.Get("com\x00example\x00")
	body = strings.Replace(body, `"ifMatch":2`, fmt.Sprintf(`"ifMatch":%d`, zone.Rev), 1)
	r.send("POST", "/changes", body, "If-Match", `"1"`).wantProblem(412, "stale")
	w := decode[api.ChangesResult](r.send("POST", "/changes", body, "If-Match", tag, "Idempotency-Key", "one").wantStatus(200))
	state := r.node.State()
	if w.Revision != before.Revision+1 || state.Revision != w.Revision || w.Index != before.Index+2 || len(w.Made) != 1 || state.Zones.Len() != 3 || state.Regions.Len() != 3 {
		t.Errorf("the answer is %+v; the state has %d zones", w, state.Zones.Len())
	}
	if c, _ := state.Controls.Get(w.Made[0]); c.Reason != "moving mail" {
		t.Errorf("the control is %+v", c)
	}
	if again := decode[api.ChangesResult](r.send("POST", "/changes", body, "If-Match", tag, "Idempotency-Key", "one").wantStatus(200)); !again.Replayed || again.Made[0] != w.Made[0] {
		t.Errorf("the retry gave %+v", again)
	}
	if len(w.Warnings) == 0 {
		t.Error("a zone with one name server is not warned of")
	}
}

func TestChangesAreRefusedWithPointers(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State().Revision
	edit := func(rest string) string { return `{"editZone":{"zone":"example.com",` + rest + `}}` }
	for _, c := range []struct {
		changes string
		status  int
		want    string
	}{
		{``, 422, "/changes"},
		{`{}`, 422, "/changes/0"},
		{`{"deleteZone":{"zone":"x"},"deleteControl":{"id":"c1"}}`, 422, "/changes/0"},
		{`{"putSecret":{}}`, 422, "/changes/0/putSecret"},
		{edit(`"updates":[{"op":"add","name":"x.example.com","type":"A","records":["192.0.2.1"]},{"op":"add","name":"example.org","type":"AAAA","ttl":1,"records":["192.0.2.1"]}]`), 422,
			"/changes/0/editZone/updates/0/ttl /changes/0/editZone/updates/1/name /changes/0/editZone/updates/1/records/0"},
		{edit(`"updates":[{"op":"deleteName","name":"x.example.com","type":"A","ttl":3},{"op":"deleteRecords","name":"@","records":["x"]}]`), 422, "/changes/0/editZone/updates/0/ttl /changes/0/editZone/updates/1/type"},
		{edit(`"updates":[{"op":"deleteName","name":"x.example.com","type":"A"},{"op":"increment","name":"@"}]`) + `,` + edit(`"prerequisites":[{"require":"perhaps","name":"@"}]`), 422,
			"/changes/0/editZone/updates/0/type /changes/0/editZone/updates/1/op /changes/1/editZone/prerequisites/0/require"},
		{`{"putZone":{"zone":"example.net","text":"nonsense\n"}}`, 422, "/changes/0/putZone/text"},
		{`{"putZone":{"zone":"example.net"}}`, 422, "/changes/0/putZone"},
		{`{"putZone":{"zone":"example.net","rrsets":[{"name":"example.net.","type":"A","ttl":1,"records":["x"]}]}}`, 422, "/changes/0/putZone/rrsets/0/records/0"},
		// Errors that depend on the state: all those of the first rejected change.
		{`{"deleteControl":{"id":"c1"}}`, 404, "/changes/0/deleteControl"},
		{edit(`"updates":[{"op":"deleteRRset","name":"mail.example.com","type":"MX"}]`) + `,` + edit(`"prerequisites":[{"require":"rrsetExists","name":"mail.example.com","type":"MX"},{"require":"nameInUse","name":"none.example.com"}]`), 409,
			"/changes/1/editZone/prerequisites/0 /changes/1/editZone/prerequisites/1"},
		{edit(`"updates":[{"op":"add","name":"x.example.com","type":"A","ttl":1,"records":["192.0.2.1"]},{"op":"deleteRRset","name":"@","type":"NS"}]`), 409, "/changes/0/editZone/updates/1"},
		{`{"config":{"merge":true,"document":{"services":[{"name":"www.example.org","steer":{"pool":"web-eu"}}]}}}`, 422, "/changes/0/config/document/services/0"},
		{`{"putControl":{"target":"region/us-east","action":"drain"}}`, 422, "/changes/0/putControl"},
		{`{"ifMatch":1,"deleteZone":{"zone":"example.com"}}`, 412, "/changes/0/deleteZone"},
	} {
		p := decode[api.Problem](r.send("POST", "/changes", `{"changes":[`+c.changes+`]}`).wantStatus(c.status))
		var at []string
		for _, m := range p.Problems {
			at = append(at, m.Pointer)
			if m.Line != 1 {
				t.Errorf("%s: no line: %+v", c.changes, m)
			}
		}

		if strings.Join(at, " ") != c.want {
			t.Errorf("%s: %+v, want %s", c.changes, p.Problems, c.want)
		}
	}

	if r.node.State().Revision != before {
		t.Error("a refused call changed something")
	}
}
