package web_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A rig serves the API of an in-memory node on a loopback port.
type rig struct {
	served web.Node // if set, the server gets this in place of node

	t         *testing.T
	node      *webtest.Node
	url       string
	logs      *bytes.Buffer
	server    *http.Server
	transport *http.Transport
	unchecked bool   // skip validation against openapi.yaml
	cookie    string // session cookie to send instead of the admin token
	bearer    string // the token of calls, if it is not the admin's
	code      string // replaces $CODE in the body of an example

	splits func(context.Context) []policy.Alarm // takes effect with serve
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, node: webtest.New()}
	r.serve()
	return r
}

// serve starts a new API server for the rig's node.
func (r *rig) serve() {
	r.logs = new(bytes.Buffer)
	log := slog.New(slog.NewTextHandler(r.logs, &slog.HandlerOptions{Level: slog.LevelInfo}))
	began := time.Now()
	now := func() time.Time { return webtest.Start.Add(time.Since(began)) } // close to the state's clock, so that sessions do not expire
	h := web.New(web.Config{Node: cmp.Or(r.served, web.Node(r.node)), Log: log, Registry: prometheus.NewRegistry(), Now: now, Version: "v0.7.0", Incidents: oneIncident{}, Splits: r.splits})

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		r.t.Fatal(err)
	}

	// An httptest.Server would wait in Close for the half second that a connection lingers after a body that is too large.
	server := web.NewServer(h)
	go server.Serve(l)
	r.t.Cleanup(func() { server.Close() })

	r.url = "http://" + l.Addr().String()
	r.server = server
	r.transport = new(http.Transport) // a shared one might keep a connection to an earlier server on the same port
}

// newLoadedRig returns a rig with the sample zone and configuration.
func newLoadedRig(t *testing.T) *rig {
	r := newRig(t)
	r.call("PUT", "/zones/example.com", webtest.Zone, "Content-Type", "text/dns").wantStatus(201)
	r.call("PUT", "/config", webtest.Document, "Content-Type", "application/yaml").wantStatus(200)
	return r
}

// A response is an HTTP response with methods that check it.
type response struct {
	t       *testing.T
	status  int
	header  http.Header
	body    []byte
	request string
}

// call sends a request with the admin token or the rig's session, and validates it and its response against
// openapi.yaml. headers holds pairs of names and values.
func (r *rig) call(method, path, body string, headers ...string) response {
	r.t.Helper()
	if !strings.HasPrefix(path, "/api/") {
		path = "/api/v1" + path
	}
	as := []string{"Authorization", "Bearer " + cmp.Or(r.bearer, webtest.Token)}
	if r.cookie != "" {
		as = []string{"Cookie", r.cookie}
	}
	return r.callRaw(method, path, body, append(as, headers...)...)
}

// callRaw is like call, but adds no credentials and no path prefix.
func (r *rig) callRaw(method, path, body string, headers ...string) response {
	r.t.Helper()
	req, err := http.NewRequest(method, r.url+path, strings.NewReader(body))
	if err != nil {
		r.t.Fatal(err)
	}

	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}

	res, err := r.transport.RoundTrip(req) // follows no redirects
	if err != nil {
		r.t.Fatal(err)
	}
	defer res.Body.Close()

	got, err := io.ReadAll(res.Body)
	if err != nil {
		r.t.Fatal(err)
	}
	if !r.unchecked {
		checkConformance(r.t, req, body, res, got)
	}
	return response{r.t, res.StatusCode, res.Header, got, method + " " + path}
}

// wantStatus stops the test unless the response has the given status.
func (a response) wantStatus(status int) response {
	a.t.Helper()
	if a.status != status {
		a.t.Fatalf("%s: %d, want %d\n%s", a.request, a.status, status, a.body)
	}
	return a
}

// wantProblem checks that the response is a problem of the given status and kind, and returns it.
func (a response) wantProblem(status int, kind string) api.Problem {
	a.t.Helper()
	a.wantStatus(status)
	if got := a.header.Get("Content-Type"); got != "application/problem+json" {
		a.t.Errorf("%s: Content-Type %q", a.request, got)
	}

	p := decode[api.Problem](a)
	if p.Kind != kind || p.Status != status || p.Detail == "" || p.Title == "" {
		a.t.Errorf("%s: the problem is %+v, want kind %s", a.request, p, kind)
	}
	return p
}

// decode decodes the response's JSON body as a T.
func decode[T any](a response) (v T) {
	a.t.Helper()
	if err := json.Unmarshal(a.body, &v); err != nil {
		a.t.Fatalf("%s: cannot decode the response as %T: %v\n%s", a.request, v, err, a.body)
	}
	return v
}

const drainUSEast = `{"target":"region/us-east","action":"drain","reason":"maintenance","expiresIn":"2h"}`

func (r *rig) drain(body string, headers ...string) response {
	r.t.Helper()
	return r.call("POST", "/controls", body, append([]string{"Content-Type", "application/json"}, headers...)...)
}

const asJSON = "application/json"

// send is like call, with a JSON body.
func (r *rig) send(method, path, body string, headers ...string) response {
	r.t.Helper()
	return r.call(method, path, body, append([]string{"Content-Type", asJSON}, headers...)...)
}
