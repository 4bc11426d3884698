package logfeed

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// TestFeedOutlastsRefusals has a node refuse the feed's first call, and then lets the server log a request.
func TestFeedOutlastsRefusals(t *testing.T) {
	for _, c := range []struct {
		name       string
		refusal    api.Problem
		persistent bool
		wantCount  bool
	}{
		{"no node answers", api.Problem{Status: 503, Kind: "unavailable"}, false, true},
		{"the server is not registered", api.Problem{Status: 404, Kind: "not-found"}, false, true},
		{"observe's token is refused", api.Problem{Status: 401, Kind: "unauthenticated"}, false, false},
		{"a sidecar's token is refused", api.Problem{Status: 401, Kind: "unauthenticated"}, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx, stop := context.WithCancel(t.Context())
			defer stop()

			var refused, counted atomic.Bool
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !refused.Swap(true) {
					w.Header().Set("Content-Type", "application/problem+json")
					w.WriteHeader(c.refusal.Status)
					_ = json.NewEncoder(w).Encode(c.refusal)
					return
				}

				var sent api.Observations
				_ = json.NewDecoder(r.Body).Decode(&sent) // a GET has no body
				for _, o := range sent.Observations {
					if o.Count > 0 {
						counted.Store(true)
						stop()
					}
				}
				_, _ = w.Write([]byte("{}"))
			}))
			defer node.Close()

			log, err := os.Create(filepath.Join(t.TempDir(), "access.log"))
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()

			f := &Feed{Logs: []string{log.Name()}, Persistent: c.persistent}
			f.Conn, _ = cmdutil.ConnectTo(node.URL, "token", "")
			f.Notify = func(subject string, _ error) {
				if subject == Reading {
					_, _ = log.WriteString(`91.10.3.77 - - [02/Jan/2026:03:04:05 +0000] "GET / HTTP/1.1" 200 2` + "\n")
				}
			}

			if err := f.Run(ctx); (err == nil) != c.wantCount || counted.Load() != c.wantCount {
				t.Errorf("error = %v and counted = %v, want a count: %v", err, counted.Load(), c.wantCount)
			}
		})
	}
}
