package web_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

// An object is read, changed and put back with its own revision as the precondition (I-03).
func TestPutObjectPreconditions(t *testing.T) {
	r := newLoadedRig(t)
	pool := r.call("GET", "/pools/web-eu", "").wantStatus(200)
	tag := pool.header.Get("ETag")
	r.send("PUT", "/regions/ap-southeast", `{"name":"ap-southeast","place":{"iata":"SIN"}}`, "If-None-Match", "*").wantStatus(201)
	if got := r.call("GET", "/regions/ap-southeast", ""); !strings.Contains(string(got.wantStatus(200).body), `"name": "ap-southeast"`) {
		t.Errorf("the region has no name: %s", got.body)
	}

	changed := strings.Replace(string(pool.body), `198.51.100.1`, `198.51.100.7`, 1)
	w := r.send("PUT", "/pools/web-eu", changed, "If-Match", tag).wantStatus(200) // succeeds although the configuration has a later revision
	r.send("PUT", "/pools/web-eu", string(pool.body), "If-Match", tag).wantProblem(412, "stale")
	if got := r.call("GET", "/pools/web-eu", "").wantStatus(200); got.header.Get("ETag") != w.header.Get("ETag") || string(got.body) != changed {
		t.Errorf("what was put is not what is read: %s", got.body)
	}

	r.send("PUT", "/pools/web-eu", changed, "If-None-Match", "*").wantProblem(412, "stale")
	r.send("PUT", "/pools/web-eu", changed, "If-Match", "0").wantProblem(412, "stale")
	r.send("PUT", "/pools/web-eu", changed, "If-None-Match", tag).wantProblem(400, "bad-request")
	r.send("PUT", "/pools/web-eu", changed, "If-None-Match", "*", "If-Match", tag).wantProblem(400, "bad-request")
}

func TestObjectsOfEveryKindArePutAndDeleted(t *testing.T) {
	r := newLoadedRig(t)
	for _, c := range []struct{ path, body string }{
		{"/regions/sa-east", `{"name":"sa-east","provider":"aws"}`},
		{"/providers/aws", `{"name":"aws","downWhen":"50%"}`},
		{"/monitors/port", `{"name":"port","tcp":{"port":25}}`},
		{"/pools/spare", `{"name":"spare","region":"us-east","endpoints":[{"name":"a","address":"192.0.2.77"}]}`},
		{"/templates/far", `{"name":"far","steer":{"pool":"web-eu"}}`},
		{"/services/API.example.com", `{"name":"api.example.com","steer":{"pool":"web-eu"}}`},
		{"/safety-rules/keep-one", `{"name":"keep-one","service":"www.example.com","atLeast":{"regions":1}}`},
		{"/places/192.0.2.0%2F24", `{"cidr":"192.0.2.0/24","country":"DE"}`},
		{"/places/as64500", `{"asn":64500,"place":{"iata":"SIN"}}`},
	} {
		r.send("PUT", c.path, c.body).wantStatus(201)
		got := r.call("GET", c.path, "").wantStatus(200)
		r.send("PUT", c.path, string(got.body), "If-Match", got.header.Get("ETag")).wantStatus(200)
		r.call("DELETE", c.path, "", "If-Match", `"1"`).wantProblem(412, "stale")
		r.call("DELETE", c.path, "", "If-Match", got.header.Get("ETag")).wantStatus(200)
		r.call("GET", c.path, "").wantProblem(404, "not-found")
		r.call("DELETE", c.path, "").wantProblem(404, "not-found")
	}
}

func TestInvalidObjectsAreRefused(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State().Config()
	for _, c := range []struct{ path, body, pointer, text string }{
		{"/pools/web-eu", `{"name":"web-eu","region":"mars","endpoints":[]}`, "/region", "mars"},
		{"/pools/web-eu", `{"region":"us-east","endpoints":[]}`, "/name", "to rename an object"},
		{"/pools/web-eu", `{"name":"web-us","endpoints":[]}`, "/name", "to rename an object"},
		{"/pools/web-eu", `{"name":"web-eu","endpoints":[{"name":"a","address":"192.0.2.9","records":{"TXT":["\"open"]}}]}`, "/endpoints/0/records/TXT/0", ""},
		{"/pools/web-eu", `{"name":"web-eu","endpoints":[{"name":"a","adress":"192.0.2.9"}]}`, "/endpoints/0/adress", "address"},
		{"/regions/us-east", `{"name":"us-east","place":{"iata":"IAD"},"azs":["b"]}`, "", "pool/web-us-east: "}, // makes another object invalid
		{"/services/www.example.com", `{"name":"www.example.com","ttl":30,"steer":{"pool":"gone"}}`, "/steer/pool", "gone"},
		{"/places/192.0.2.0%2F24", `{"country":"DE"}`, "/name", "the body"},
	} {
		p := r.send("PUT", c.path, c.body).wantProblem(422, "invalid")
		if len(p.Problems) == 0 || p.Problems[0].Pointer != c.pointer || !strings.Contains(p.Problems[0].Message, c.text) {
			t.Errorf("PUT %s %s: the problems are %+v, want the first at %q to mention %q",
				c.path, c.body, p.Problems, c.pointer, c.text)
		}
		if c.pointer != "" && c.pointer != "/name" && p.Problems[0].Line != 1 {
			t.Errorf("%s %s: on line %d", c.path, c.body, p.Problems[0].Line)
		}
	}

	for path, by := range map[string]string{
		"/pools/web-eu": "service/www.example.com", "/regions/us-east": "pool/web-us-east", "/monitors/web": "pool/web-eu, pool/web-us-east",
	} {
		if p := r.call("DELETE", path, "").wantProblem(409, "conflict"); !strings.Contains(p.Detail, by) {
			t.Errorf("DELETE %s is refused with %q, want it to name %s", path, p.Detail, by)
		}
	}

	if a, b := mustJSON(t, before), mustJSON(t, r.node.State().Config()); a != b {
		t.Errorf("what was refused has changed the configuration:\n%s\n%s", a, b)
	}
}

func mustJSON(t *testing.T, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestObjectsInBatches(t *testing.T) {
	r := newLoadedRig(t)
	post := func(body string) response { return r.call("POST", "/changes", body, "Content-Type", asJSON) }
	tag := strings.Trim(r.call("GET", "/pools/web-eu", "").header.Get("ETag"), `"`)
	post(`{"changes":[{"ifMatch":0,"putObject":{"region":{"name":"sa"}}},{"ifMatch":0,"putObject":{"pool":{"name":"sa","region":"sa","endpoints":[{"name":"a","address":"192.0.2.77"}]}}},
	  {"ifMatch":` + tag + `,"putObject":{"pool":{"name":"web-eu","region":"sa","monitor":"web","endpoints":[{"name":"a","address":"198.51.100.1"}]}}}]}`).wantStatus(200)
	post(`{"changes":[{"ifMatch":`+tag+`,"deleteObject":{"object":"pool/web-eu"}}]}`).wantProblem(412, "stale")

	p := post(`{"changes":[{"deleteObject":{"object":"pool/sa"}},{"putObject":{"pool":{"name":"web-eu","region":"mars","endpoints":[]}}}]}`).wantProblem(422, "invalid")
	if len(p.Problems) == 0 || p.Problems[0].Pointer != "/changes/1/putObject/pool/region" || p.Problems[0].Line == 0 {
		t.Errorf("the problems are %+v, want the first at the second change's region, with a line", p.Problems)
	}

	for body, pointer := range map[string]string{
		`{"changes":[{"putObject":{}}]}`: "/changes/0/putObject",
		`{"changes":[{"putObject":{"region":{"name":"a"},"pool":{"name":"b","endpoints":[]}}}]}`:                                                                    "/changes/0/putObject",
		`{"changes":[{"putObject":{"pool":{"name":"x","endpoints":[{"name":"a","address":"192.0.2.1","records":{"TXT":["\"open"]}}]}}}]}`:                           "/changes/0/putObject/pool/endpoints/0/records/TXT/0",
		`{"changes":[{"config":{"merge":true,"document":{"pools":[{"name":"x","endpoints":[{"name":"a","address":"192.0.2.1","records":{"TXT":["\"open"]}}]}]}}}]}`: "/changes/0/config/document/pools/0/endpoints/0/records/TXT/0",
	} {
		if p := post(body).wantProblem(422, "invalid"); p.Problems[0].Pointer != pointer {
			t.Errorf("batch %s: the problems are %+v, want the first at %s", body, p.Problems, pointer)
		}
	}
	post(`{"changes":[{"deleteObject":{"object":"region/sa"}}]}`).wantProblem(409, "conflict")
}

// A credential in a URL is rejected before it reaches the Raft log, where it would stay.
func TestACredentialInAURLIsNotLogged(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.Applied()
	const hook = `{"name":"ops","webhook":{"url":"https://user:CANARY@alerts.example.com/x"}}`
	for _, c := range []struct{ method, path, body, media, pointer string }{
		{"PUT", "/notifications/ops", hook, "application/json", "/webhook/url"},
		{"PUT", "/config?merge=true", `{"notifications":[` + hook + `]}`, "application/json", "/notifications/0/webhook/url"},
		{"PUT", "/config", `{"notifications":[` + hook + `]}`, "application/json", "/notifications/0/webhook/url"},
		{"POST", "/changes", `{"changes":[{"putObject":{"notification":` + hook + `}}]}`, "application/json", "/changes/0/putObject/notification/webhook/url"},
		{"POST", "/drafts", `{"title":"t","changes":[{"config":{"merge":true,"document":{"notifications":[` + hook + `]}}}]}`, "application/json", "/changes/0/config/document/notifications/0/webhook/url"},
	} {
		p := r.call(c.method, c.path, c.body, "Content-Type", c.media).wantProblem(422, "invalid")
		if len(p.Problems) == 0 || p.Problems[0].Pointer != c.pointer {
			t.Errorf("%s %s: %+v, want %s", c.method, c.path, p.Problems, c.pointer)
		}
	}

	if n := r.node.Applied(); n != before {
		t.Errorf("%d changes went into the log", n-before)
	}
}

func TestObjectsAreRead(t *testing.T) {
	r := newLoadedRig(t)
	for _, path := range []string{"/regions", "/monitors", "/pools", "/services", "/health", "/cluster", "/controls", "/secrets", "/zones", "/providers", "/templates", "/safety-rules", "/places"} {
		a := r.call("GET", path, "").wantStatus(200)
		if a.header.Get("X-Index") == "" || a.header.Get("Content-Type") != "application/json" {
			t.Errorf("GET %s: the headers are %v, want an X-Index and the type application/json", path, a.header)
		}
		r.call("GET", path+"?limits=1", "").wantProblem(400, "bad-request")
	}

	if p := decode[api.Pool](r.call("GET", "/pools/web-us-east", "").wantStatus(200)); len(p.Endpoints) != 2 {
		t.Errorf("the pool is %+v", p)
	}

	for _, name := range []string{"www.example.com", "WWW.example.com.", "www%2Eexample.com"} {
		if s := decode[api.Service](r.call("GET", "/services/"+name, "").wantStatus(200)); s.Ttl != 30.0 {
			t.Errorf("%s is %+v", name, s)
		}
	}

	for _, path := range []string{"/regions/x", "/monitors/x", "/pools/x", "/services/x", "/zones/x", "/health/x", "/controls/c0", "/safety-rules/x", "/places/x", "/nothing", "/"} {
		r.call("GET", path, "").wantProblem(404, "not-found")
	}

	r.call("POST", "/config", "").wantProblem(405, "method-not-allowed")
	r.call("GET", "/zones/a..b", "").wantProblem(400, "bad-request")
	r.call("GET", "/config", "", "Accept", "image/png").wantProblem(406, "not-acceptable")
	r.callRaw("GET", "/nothing", "").wantProblem(404, "not-found")
}
