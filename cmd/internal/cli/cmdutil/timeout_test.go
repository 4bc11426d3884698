package cmdutil

import (
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web/webtest"
)

// slowNode returns a node that answers /healthz with a status, and other requests only after some number of those.
func slowNode(t *testing.T, health int, pings int32) *httptest.Server {
	var seen atomic.Int32
	ready := make(chan struct{})
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			if seen.Add(1) == pings {
				close(ready)
			}
			w.WriteHeader(health)
			return
		}

		select {
		case <-ready:
			io.WriteString(w, `{"node": "slow"}`)
		case <-r.Context().Done():
		}
	}))

	s.EnableHTTP2 = true
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}

func TestClientWaitsOnlyForALastNodeThatIsAlive(t *testing.T) {
	const never = -1
	setLivenessTimeout(t, time.Hour)
	usual := busyTimeout
	t.Cleanup(func() { busyTimeout = usual })

	for name, c := range map[string]struct {
		node   *httptest.Server
		others string
		limit  time.Duration
		want   string
	}{
		"busy":          {slowNode(t, http.StatusOK, 3), "", time.Hour, "node slow"},
		"dead":          {slowNode(t, http.StatusBadGateway, 3), "", time.Hour, "timed out"},
		"busy for ever": {slowNode(t, http.StatusOK, never), "", 5 * time.Millisecond, "timed out"},
		"not the last":  {slowNode(t, http.StatusOK, 3), ",http://127.0.0.1:1", time.Hour, "timed out"},
	} {
		busyTimeout = c.limit
		conn, err := (&GlobalFlags{Addr: c.node.URL + c.others, Token: webtest.Token, Output: "table"}).Connect()
		if err != nil {
			t.Fatal(err)
		}

		conn.transport.headerTimeout = time.Millisecond
		conn.transport.roots = x509.NewCertPool()
		conn.transport.roots.AddCert(c.node.Certificate())

		cluster, err := FetchCluster(t.Context(), conn)
		got := "node " + cluster.Node
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
