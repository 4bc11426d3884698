package web_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestRRsetRoundTrip(t *testing.T) {
	r := newLoadedRig(t)
	const mail = "/zones/example.com/rrsets/mail.example.com/MX"
	tag := r.call("GET", mail, "").wantStatus(200).header.Get("ETag")
	w := decode[api.WriteResult](r.send("PUT", mail, `{"ttl":60,"records":["20 b.example.net.","10 A.example.net.","10 a.example.net."]}`, "If-Match", tag).wantStatus(200))
	got := r.call("GET", mail, "").wantStatus(200)
	if got.header.Get("ETag") != fmt.Sprintf(`"%d"`, w.Revision) || got.header.Get("ETag") == tag {
		t.Errorf("ETag %s of revision %d, before %s", got.header.Get("ETag"), w.Revision, tag)
	}

	rr := decode[api.RRset](got)
	if rr.Name != "mail.example.com." || rr.Type != "MX" || rr.Ttl != 60 || strings.Join(rr.Records, "|") != "10 A.example.net.|20 b.example.net." {
		t.Errorf("the RRset is %+v", rr)
	}

	r.send("PUT", mail, `{"ttl":1,"records":["10 a."]}`, "If-Match", tag).wantProblem(412, "stale")
	back := decode[api.WriteResult](r.send("PUT", mail, string(got.body)).wantStatus(200))
	if again := r.call("GET", mail, "").wantStatus(200); string(again.body) != string(got.body) || back.Revision != w.Revision {
		t.Errorf("putting back what was read changed it: revision %d of %d\n%s", back.Revision, w.Revision, again.body)
	}

	// The same RRset under every spelling of its path.
	for _, path := range []string{"MAIL.example.com./mx", "mail.example.com/TYPE15", "mail.example.com./MX"} {
		if same := r.call("GET", "/zones/example.com./rrsets/"+path, "").wantStatus(200); string(same.body) != string(got.body) {
			t.Errorf("%s is %s", path, same.body)
		}
	}

	r.call("GET", "/zones/example.com/rrsets/@/SOA", "").wantStatus(200)
	slash := "/zones/example.com/rrsets/" + url.PathEscape("0/25.example.com") + "/TXT"
	r.send("PUT", slash, `{"ttl":60,"records":["\"x\""]}`).wantStatus(201)
	r.call("GET", slash, "").wantStatus(200)

	first := decode[api.WriteResult](r.call("DELETE", slash, "", "Idempotency-Key", "k").wantStatus(200))
	if again := decode[api.WriteResult](r.call("DELETE", slash, "", "Idempotency-Key", "k").wantStatus(200)); !again.Replayed || again.Index != first.Index {
		t.Errorf("the retry gave %+v", again)
	}

	r.call("GET", slash, "").wantProblem(404, "not-found")
	r.call("DELETE", slash, "").wantProblem(404, "not-found")
	r.call("GET", "/zones/example.org/rrsets/example.org/A", "").wantProblem(404, "not-found")
	r.send("PUT", "/zones/example.org/rrsets/example.org/A", `{"ttl":1,"records":["192.0.2.1"]}`).wantProblem(404, "not-found")
}

func TestRRsetIsRefusedWithPointers(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State().Revision
	for _, c := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"x.example.com/A", `{"ttl":60,"records":["nonsense","192.0.2.1","::1"]}`, 422, "/records/0 /records/2"},
		{"x.example.com/A", `{"records":[]}`, 422, "/ttl /records"},
		{"x.example.com/A", `{"ttl":2147483648,"records":["192.0.2.1"]}`, 422, "/ttl"},
		{"x.example.com/A", `{"ttl":1,"records":["192.0.2.1"],"name":"y.example.com","type":"AAAA"}`, 422, "/name /type"},
		{"x.example.com/A", `{"ttl":1,"record":["192.0.2.1"]}`, 422, "/record"},
		{"x.example.com/CNAME", `{"ttl":1,"records":["relative"]}`, 422, "/records/0"},
		{"x.example.com/ANY", `{"ttl":1,"records":["x"]}`, 400, ""},
		{"@/CNAME", `{"ttl":1,"records":["x."]}`, 409, ""},
		{"mail.example.com/CNAME", `{"ttl":1,"records":["x."]}`, 409, ""},
		{"www.example.com/A", `{"ttl":1,"records":["192.0.2.1"]}`, 409, ""},
	} {
		p := decode[api.Problem](r.send("PUT", "/zones/example.com/rrsets/"+c.path, c.body).wantStatus(c.status))
		var at []string
		for _, m := range p.Problems {
			at = append(at, m.Pointer)
		}
		if strings.Join(at, " ") != c.want {
			t.Errorf("%s %s: %+v, want %s", c.path, c.body, p.Problems, c.want)
		}
	}

	r.send("PUT", "/zones/example.com/rrsets/www/A", `{"ttl":1,"records":["192.0.2.1"]}`).wantProblem(400, "bad-request")
	r.send("PUT", "/zones/example.com/rrsets/@/NONSENSE", `{"ttl":1,"records":["192.0.2.1"]}`).wantProblem(400, "bad-request")
	r.send("PUT", "/zones/example.com/rrsets/@/TXT", `{"ttl":1,"records":["`+strings.Repeat("x", 1<<20)+`"]}`).wantProblem(413, "too-large")
	r.call("DELETE", "/zones/example.com/rrsets/@/SOA", "").wantProblem(409, "conflict")
	r.call("DELETE", "/zones/example.com/rrsets/@/NS", "").wantProblem(409, "conflict")

	if r.node.State().Revision != before {
		t.Error("a refused call changed something")
	}

	w := decode[api.WriteResult](r.send("PUT", "/zones/example.com/rrsets/@/NS", `{"ttl":1,"records":["alias.example.com."]}`).wantStatus(200))
	if len(w.Warnings) != 3 {
		t.Errorf("a new, single name server without an address is answered with %q", w.Warnings)
	}
}

func TestRRsetPagination(t *testing.T) {
	r := newRig(t)
	var zone strings.Builder
	zone.WriteString(webtest.Zone)
	for i := range 2500 {
		fmt.Fprintf(&zone, "h%d A 192.0.2.1\nh%d TXT x\n", i, i)
	}

	r.call("PUT", "/zones/example.com", zone.String(), "Content-Type", "text/dns").wantStatus(201)
	whole := decode[api.Zone](r.call("GET", "/zones/example.com", "").wantStatus(200))
	browse := func(query string) (list []string, pages int) {
		next := ""
		for pages = 1; ; pages++ {
			page := decode[api.RRsetPage](r.call("GET", "/zones/example.com/rrsets?"+query+"&after="+url.QueryEscape(next), "").wantStatus(200))
			for _, rr := range page.Items {
				list = append(list, rr.Name+" "+rr.Type)
			}

			next = page.Next
			if next == "" {
				return list, pages
			}
		}
	}

	var want []string
	for _, rr := range whole.Rrsets {
		want = append(want, rr.Name+" "+rr.Type)
	}

	for query, n := range map[string]int{"limit=1000": 6, "": 51, "limit=333": 16} {
		if list, pages := browse(query); strings.Join(list, "|") != strings.Join(want, "|") || pages != n {
			t.Errorf("%s: %d RRsets of %d on %d pages", query, len(list), len(want), pages)
		}
	}

	if list, pages := browse("type=mx&limit=1"); strings.Join(list, "|") != "mail.example.com. MX" || pages != 1 {
		t.Errorf("the MX are %q on %d pages", list, pages)
	}
	if list, _ := browse("name=@&limit=1"); strings.Join(list, "|") != "example.com. NS|example.com. SOA" {
		t.Errorf("the apex has %q", list)
	}
	if list, _ := browse("name=h7.example.com&type=TXT"); strings.Join(list, "|") != "h7.example.com. TXT" {
		t.Errorf("h7 has %q", list)
	}

	for _, query := range []string{"limit=-1", "limit=1001", "name=example.org", "type=NONSENSE", "after=x", "after=x.example.com./NONSENSE", "offset=3"} {
		r.call("GET", "/zones/example.com/rrsets?"+query, "").wantProblem(400, "bad-request")
	}
	r.call("GET", "/zones/example.org/rrsets", "").wantProblem(404, "not-found")
}

func TestEditsRefuseADigestOfTheWrongLength(t *testing.T) {
	const path = "/zones/example.com/rrsets/host.example.com/SSHFP"
	r := newLoadedRig(t)
	edit := func(op string) string {
		return `{"changes":[{"editZone":{"zone":"example.com","updates":[{` + op + `,"name":"host.example.com","type":"SSHFP","records":["4 2 abcd"]}]}}]}`
	}
	r.send("PUT", path, `{"ttl":60,"records":["4 2 abcd"]}`).wantProblem(422, "invalid")
	r.send("PUT", path, `{"ttl":60,"records":["4 2 `+strings.Repeat("ab", 32)+`"]}`).wantStatus(201)
	r.send("POST", "/changes", edit(`"op":"add","ttl":60`)).wantProblem(422, "invalid")
	r.send("POST", "/changes", edit(`"op":"deleteRecords"`)).wantStatus(200)
}

func TestAServiceIsATargetWithAnAddress(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/config?merge=true", `{"services":[{"name":"*.mx.example.com","steer":{"pool":"web-eu"}}]}`).wantStatus(200)

	for target, want := range map[string]bool{"www": false, "one.mx": false, "missing": true} {
		mx := "10 " + target + ".example.com."
		zone := webtest.Zone + "post.example.com. 60 IN MX " + mx + "\n"
		for what, res := range map[string]response{
			"an edit":   r.send("PUT", "/zones/example.com/rrsets/post.example.com/MX", `{"ttl":60,"records":["`+mx+`"]}`),
			"an import": r.call("PUT", "/zones/example.com", zone, "Content-Type", "text/dns"),
			"a plan":    r.send("POST", "/changes/plan", fmt.Sprintf(`{"changes":[{"putZone":{"zone":"example.com","text":%q}}]}`, zone)),
		} {
			if got := strings.Contains(string(res.body), target+".example.com, which has no address"); got != want || res.status > 201 {
				t.Errorf("%s with the target %s: got %s, want a warning: %v", what, target, res.body, want)
			}
		}
	}
}
