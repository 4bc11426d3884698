package cmdutil

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const frozenAddr = "http://127.0.0.1:1"

func setLivenessTimeout(t *testing.T, timeout time.Duration) {
	usual := LivenessTimeout
	LivenessTimeout = timeout
	t.Cleanup(func() { LivenessTimeout = usual })
}

// serveFunc returns the URL of a server with the given handler.
func serveFunc(t *testing.T, handler http.HandlerFunc) string {
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	return s.URL
}

// frozenNode is a transport whose requests time out at once. It fails the test if one is for the API, because a real
// node would apply it later.
type frozenNode struct{ t *testing.T }

func (n frozenNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != "/healthz" {
		n.t.Errorf("%s %s was sent to a frozen node", r.Method, r.URL)
	}
	if _, ok := r.Context().Deadline(); !ok {
		n.t.Error("the check has no deadline")
	}
	return nil, context.DeadlineExceeded
}

// connectPastFrozen returns a client whose first address is frozen, and whose second is live.
func connectPastFrozen(t *testing.T, live string) *Connection {
	setLivenessTimeout(t, time.Hour)
	c, err := (&GlobalFlags{Addr: frozenAddr + "," + live, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}

	c.transport.once.Do(c.transport.makeClients)
	c.transport.clients[0].Transport = frozenNode{t}
	return c
}

func TestFrozenNodeGetsNoRequest(t *testing.T) {
	var checks atomic.Int32
	inner := web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)})
	c := connectPastFrozen(t, serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			checks.Add(1)
		}
		inner.ServeHTTP(w, r)
	}))

	for range 3 {
		if _, err := ReadResponse(c.GetCluster(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	if n := checks.Load(); n != 1 {
		t.Errorf("the live node was checked %d times", n)
	}
}

func TestWriteFailsCleanlyBesideFrozenNode(t *testing.T) {
	c := connectPastFrozen(t, serveFunc(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, `{"status": 503, "kind": "unavailable", "detail": "there is no leader"}`)
	}))

	_, err := ReadResponse(c.CreateControl(t.Context(), nil, api.ControlRequest{Target: "region/us-east", Action: "drain", Reason: "x"}))
	if err == nil || !strings.Contains(err.Error(), "there is no leader") || !strings.Contains(err.Error(), frozenAddr+" does not respond") {
		t.Errorf("got %v", err)
	}
}
