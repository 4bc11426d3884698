package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestBodiesAreLimited(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State()
	small := strings.Repeat("x", 65<<10)
	r.drain(`{"target":"region/us-east","action":"drain","reason":"`+small+`"}`).wantProblem(413, "too-large")
	r.drain(`{"target":"region/us-east","action":"drain","reason":"`+small[:2000]+`"}`).wantProblem(422, "invalid")
	r.call("PUT", "/secrets/s", `{"value":"`+small+`"}`, "Content-Type", "application/json").wantProblem(413, "too-large")
	big := "# " + strings.Repeat("x", document.MaxSize)
	r.call("PUT", "/config", big, "Content-Type", "application/yaml").wantProblem(413, "too-large")
	r.call("PUT", "/zones/example.com", big, "Content-Type", "application/json").wantProblem(413, "too-large")

	if r.node.State() != before {
		t.Error("a refused call changed the state")
	}
}

// TestBodiesAreReadStrictly sends the kind of bodies that fuzzers produce. None may cause a 5xx or change the state.
func TestBodiesAreReadStrictly(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State()
	bodies := map[string]int{
		``: 400, `{`: 400, `null`: 422, `[]`: 422, `"x"`: 422, `17`: 422, `{}`: 0, `{"target":17}`: 422, `{"target":null}`: 422,
		`{"target":"region/us-east","action":"drain","reason":"x","reason":"y"}`: 422, `{"Target":"region/us-east"}`: 422,
		`{"target":"region/us-east","action":"drain","reason":"x"} {}`: 400, "target: region/us-east\n": 400,
		strings.Repeat(`[`, 5000) + strings.Repeat(`]`, 5000): 422, strings.Repeat(`{"a":`, 200) + `1` + strings.Repeat(`}`, 200): 422,
		`{"target":"region/us-east","action":"drain","reason":"x","expiresIn":-5}`: 422, `{"target":"region/us-east","action":"drain","reason":"x","expiresIn":"soon"}`: 422,
		"{\"target\":\"\xff\xfe\"}": 422,
	}

	for body, want := range bodies {
		for _, route := range []string{"POST /controls", "PUT /secrets/s", "PUT /config?merge=true", "PUT /zones/example.com"} {
			method, path, _ := strings.Cut(route, " ")
			if body == "{}" && strings.HasPrefix(path, "/config") {
				continue // an empty merge is valid
			}

			a := r.call(method, path, body, "Content-Type", "application/json")
			if a.status < 400 || a.status >= 500 || a.header.Get("Content-Type") != "application/problem+json" {
				t.Errorf("%s %.60q: status %d, want a problem with a 4xx status: %s", route, body, a.status, a.body)
			}
			if route == "POST /controls" && want != 0 && a.status != want {
				t.Errorf("%s %.60q: %d, want %d", route, body, a.status, want)
			}
		}
	}

	for _, ct := range []string{"", "application/x-www-form-urlencoded", "text/html", "application/json; charset=utf-16", "nonsense/"} {
		r.call("POST", "/controls", drainUSEast, "Content-Type", ct).wantProblem(415, "unsupported-media")
		r.call("PUT", "/zones/example.com", webtest.Zone, "Content-Type", ct).wantProblem(415, "unsupported-media")
	}

	r.drain(drainUSEast, "Content-Encoding", "gzip").wantProblem(415, "unsupported-media")
	if r.node.State().Revision != before.Revision {
		t.Error("a refused call changed the state")
	}
}
