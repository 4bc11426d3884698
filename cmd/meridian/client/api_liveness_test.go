package client

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// connectWithLiveness returns a client that checks a silent node almost at once.
func connectWithLiveness(t *testing.T, addrs string) *apiClient {
	t.Helper()
	c, err := (&globalFlags{addr: addrs, token: webtest.Token, output: "table"}).connect()
	if err != nil {
		t.Fatal(err)
	}

	c.transport.liveness = liveness{delay: time.Millisecond, timeout: 50 * time.Millisecond}
	return c
}

func TestFrozenNodeIsLeftBeforeItsTimeout(t *testing.T) {
	frozen := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
	}))
	t.Cleanup(frozen.Close)

	c := connectWithLiveness(t, frozen.URL+","+apiServer(t, webtest.New()).URL)
	c.transport.headerTimeout = 0 // none, so only the check can end the wait
	if _, err := readResponse(c.GetCluster(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestSlowNodeKeepsItsRequest(t *testing.T) {
	inner := web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)})
	checked := make(chan struct{})
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			close(checked)
			return
		}

		<-checked
		inner.ServeHTTP(w, r)
	}))
	t.Cleanup(slow.Close)

	c := connectWithLiveness(t, slow.URL+","+apiServer(t, webtest.New()).URL)
	c.transport.liveness.timeout = time.Hour
	if _, err := readResponse(c.GetCluster(t.Context())); err != nil || c.transport.last.Load() != 0 {
		t.Errorf("served by address %d: %v", c.transport.last.Load(), err)
	}
}

// A node that failed the check may only have been busy.
func TestFrozenNodeIsTriedAgainLast(t *testing.T) {
	inner := web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)})
	var thawed atomic.Bool
	busy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !thawed.Load() {
			<-r.Context().Done()
			return
		}
		inner.ServeHTTP(w, r)
	}))
	t.Cleanup(busy.Close)

	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		thawed.Store(true)
		w.WriteHeader(http.StatusBadGateway)
	}))
	t.Cleanup(broken.Close)

	c := connectWithLiveness(t, busy.URL+","+broken.URL)
	if _, err := readResponse(c.GetCluster(t.Context())); err != nil {
		t.Error(err)
	}
}
