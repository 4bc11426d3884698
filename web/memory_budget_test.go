package web_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// newLimitedRig returns a rig with sample data whose server has the given memory and connection limits.
func newLimitedRig(t *testing.T, memory int64, conns int) *rig {
	r := newLoadedRig(t)
	h := web.New(web.Config{Node: r.node, Log: slog.New(slog.DiscardHandler), Memory: memory, Now: func() time.Time { return webtest.Start }})
	s := httptest.NewUnstartedServer(h)
	s.Config = web.NewServer(h)
	web.LimitConns(s.Config, conns, prometheus.NewRegistry())
	s.Start()
	t.Cleanup(s.Close)
	r.url = s.URL
	return r
}

// repeatItems joins n copies of format with commas, replacing each # with the copy's number.
func repeatItems(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(format, "#", fmt.Sprint(i))
	}
	return strings.Join(items, ",")
}

const zoneHead = "@ 60 SOA ns admin 1 3600 600 86400 60\n@ 60 NS ns\n"

// putZonesBody returns a batch that puts n zones, each with the records in text.
func putZonesBody(n int, text string) string {
	quoted, _ := json.Marshal(zoneHead + text)
	return `{"changes":[` + repeatItems(n, `{"putZone":{"zone":"z#.example","text":`+string(quoted)+`}}`) + `]}`
}

func TestRequestsOverTheMemoryBudgetAreRefused(t *testing.T) {
	r := newLimitedRig(t, 32<<20, 100)
	before := r.node.State()
	generate := "$GENERATE 1-2000 h$ 60 TXT " + strings.Repeat(strings.Repeat("x", 250)+" ", 8) + "\n"
	deep := strings.Repeat("a.", 110) + "h#.example.com"
	pools := `{"pools":[` + repeatItems(50_000, "{}") + `]}`
	for _, test := range []struct{ method, path, media, body string }{
		{"PUT", "/config?dryRun=true", "application/json", pools},
		{"PUT", "/config?merge=true", "application/yaml", "pools: [" + repeatItems(100_000, "a") + "]"},
		{"POST", "/explain?name=example.com", "application/json", pools},
		{"PUT", "/pools/a", "application/json", `{"name":"a","endpoints":[` + repeatItems(50_000, "{}") + `]}`},
		{"PUT", "/zones/example.org", "text/dns", zoneHead + generate},
		{"PUT", "/zones/example.com", "application/json", `{"rrsets":[` + repeatItems(500, `{"name":"`+deep+`","type":"A","ttl":1,"records":["192.0.2.1"]}`) + `]}`},
		{"POST", "/changes", "application/json", `{"changes":[{"editZone":{"zone":"example.com","updates":[` +
			repeatItems(500, `{"op":"add","name":"`+deep+`","type":"A","ttl":1,"records":["192.0.2.1"]}`) + `]}}]}`},
		{"POST", "/changes/plan", "application/json", putZonesBody(2, generate)},
		{"POST", "/drafts", "application/json", `{"title":"t",` + putZonesBody(2, generate)[1:]},
	} {
		a := r.callRaw(test.method, "/api/v1"+test.path, test.body, "Content-Type", test.media, "Authorization", "Bearer "+webtest.Token)
		if p := a.wantProblem(413, "too-large"); !strings.Contains(p.Detail, "of its 32 MiB") {
			t.Errorf("%s is refused with %q, want it to name the node's 32 MiB", test.path, p.Detail)
		}
	}

	if r.node.State() != before {
		t.Error("a refused request changed the state")
	}
	r.drain(`{"target":"region/us-east","action":"drain","reason":"small requests still work"}`).wantStatus(201)
}

func TestGenerateCountsPerRequest(t *testing.T) {
	body := strings.Replace(putZonesBody(3, "$GENERATE 1-65536 h$ 60 A 192.0.2.1\n"), "1-65536", "1-2", 1)
	p := newLoadedRig(t).send("POST", "/changes/plan", body).wantProblem(422, "invalid")
	if len(p.Problems) != 1 || p.Problems[0].Pointer != "/changes/1/putZone/text" {
		t.Errorf("the problems are %+v, want only one, at the text of the second zone", p.Problems)
	}
}

func TestRequestsWithTooManyErrorsStayOutOfTheLog(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State()
	doc := `{"pools":[` + repeatItems(3000, `{"name":"p#"}`) + `]}`
	for _, test := range []struct{ method, path, body string }{
		{"PUT", "/config", doc},
		{"PUT", "/config?merge=true", doc},
		{"POST", "/changes", `{"changes":[{"config":{"merge":true,"document":` + doc + `}}]}`},
		{"PUT", "/pools/a", `{"name":"a","endpoints":[` + repeatItems(3000, "{}") + `]}`},
		{"PUT", "/zones/example.com", `{"rrsets":[` + repeatItems(3000, "{}") + `]}`},
		{"PUT", "/zones/example.com/rrsets/a.example.com/A", `{"ttl":1,"records":[` + repeatItems(3000, `"x"`) + `]}`},
		{"PUT", "/load", `{"loads":[` + repeatItems(20_000, "{}") + `]}`},
	} {
		p := r.callRaw(test.method, "/api/v1"+test.path, test.body, "Content-Type", "application/json", "Authorization", "Bearer "+webtest.Token).wantProblem(422, "invalid")
		if n := len(p.Problems); n == 0 || n > apierr.MaxProblems+1 || p.Problems[0].Line != 1 || r.node.State() != before {
			t.Fatalf("%s: %d problems, and the log is at %d after %d", test.path, n, r.node.State().Index, before.Index)
		}
	}

	// References to an earlier part of the batch are not errors.
	pools := repeatItems(apierr.MaxProblems+1, `{"name":"p#","region":"new","endpoints":[{"name":"a","address":"192.0.2.1"}]}`)
	r.send("POST", "/changes", `{"changes":[{"putObject":{"region":{"name":"new"}}},{"config":{"merge":true,"document":{"pools":[`+pools+`]}}}]}`).wantStatus(200)
	p := r.call("DELETE", "/regions/new", "").wantProblem(409, "conflict")
	if !strings.Contains(p.Detail, "and possibly others") {
		t.Errorf("Apply collected every problem: %s", p.Detail)
	}
}

func TestTemplatesCountPerRequest(t *testing.T) {
	r := newLoadedRig(t)
	doc := func(steer string) string {
		return `{"pools":[{"name":"p","endpoints":[{"name":"a","address":"192.0.2.1"}]}],"templates":[` +
			`{"name":"a","steer":{"weighted":[` + repeatItems(40, `{"pool":"p"}`) + `]}},{"name":"b","steer":{"weighted":[` + repeatItems(40, `{"template":"a"}`) + `]}}],` +
			`"services":[` + repeatItems(700, `{"name":"s#.example.com","steer":`+steer+`}`) + `]}`
	}

	distinct := doc(`{"weighted":[{"template":"b","weight":#}]}`)
	for _, a := range []response{
		r.send("PUT", "/config?merge=true&dryRun=true", distinct),
		r.send("POST", "/changes/plan", `{"changes":[{"config":{"merge":true,"document":`+distinct+`}}]}`),
	} {
		a.wantProblem(422, "invalid")
		if !strings.Contains(string(a.body), "templates would add") {
			t.Errorf("%s is refused with %s, want it to say what templates would add", a.request, a.body)
		}
	}
	r.send("PUT", "/config?merge=true", doc(`{"template":"b"}`)).wantStatus(200) // these are compiled once
}

// keepAliveConn is an HTTP/1.1 connection that stays open between requests.
type keepAliveConn struct {
	net.Conn
	in *bufio.Reader
}

func (r *rig) connect() keepAliveConn {
	c, err := net.Dial("tcp", strings.TrimPrefix(r.url, "http://"))
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	return keepAliveConn{c, bufio.NewReader(c)}
}

// get returns the status of a response, or 0 if the connection is closed. It leaves an event stream open.
func (c keepAliveConn) get(path, token string) int {
	fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n\r\n", path, token)
	res, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return 0
	}
	if !strings.HasSuffix(path, "/events") {
		_, _ = io.Copy(io.Discard, res.Body)
	}
	return res.StatusCode
}

func TestAnonymousConnectionsAreClosedFirst(t *testing.T) {
	r := newLimitedRig(t, 0, 4)
	known := r.connect()
	known.get("/api/v1/zones", webtest.Token)

	var flood []keepAliveConn
	for range 20 {
		c := r.connect()
		flood = append(flood, c)
		if c.get("/healthz", "") != 200 {
			t.Fatal("a new connection was not served")
		}
	}

	open := 0
	for _, c := range flood {
		if c.get("/healthz", "") != 0 {
			open++
		}
	}

	if status := known.get("/api/v1/zones", webtest.Token); open != 3 || status != 200 {
		t.Errorf("%d anonymous connections are open, and the authenticated one gets %d", open, status)
	}
}

func TestBusyConnectionsAreKept(t *testing.T) {
	r := newLimitedRig(t, 0, 2)
	for i, want := range []int{200, 200, 0} {
		if got := r.connect().get("/api/v1/events", webtest.Token); got != want {
			t.Errorf("stream %d: status %d, want %d", i, got, want)
		}
	}
}

func TestAnonymousUploadsAreLimited(t *testing.T) {
	r := newLimitedRig(t, 0, 1000)
	for i := range 129 {
		c := r.connect()
		fmt.Fprint(c, "POST /api/v1/session HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 10\r\nExpect: 100-continue\r\n\r\n")
		want := http.StatusContinue
		if i == 128 {
			want = http.StatusTooManyRequests
		}
		if res, err := http.ReadResponse(c.in, nil); err != nil || res.StatusCode != want {
			t.Fatalf("upload %d: %v, %v", i, res, err)
		}
	}
	r.call("GET", "/zones", "").wantStatus(200)
}
