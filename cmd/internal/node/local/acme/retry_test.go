package acme

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestOrdersWaitForRetryAfter(t *testing.T) {
	for _, c := range []struct {
		path          string
		status, level int
	}{
		{"/order", http.StatusTooManyRequests, feature.Latest},
		{"/directory", http.StatusServiceUnavailable, feature.Latest},
		{"/order", http.StatusTooManyRequests, feature.Backoff - 1},
	} {
		ca := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Replay-Nonce", "nonce")
			w.Header().Set("Location", "http://"+r.Host+"/account")
			if r.URL.Path == c.path {
				w.Header().Set("Retry-After", "3600")
				w.WriteHeader(c.status)
			}
			fmt.Fprintf(w, `{"newNonce": "http://%s/nonce", "newAccount": "http://%[1]s/account", "newOrder": "http://%[1]s/order"}`, r.Host)
		}))
		defer ca.Close()

		start := time.Now()
		state, zone := policy.NewState(), dnszone.New(dnszone.MustName("example.org"))
		state.Feature, state.Clock = c.level, start.UnixNano()
		state.Zones.Set(zone.Name.Key(), zone)
		plain := func(_ string, value []byte) ([]byte, error) { return value, nil }

		m, err := New(&Config{Names: []string{"example.org"}, Directory: ca.URL + "/directory"}, Node{
			Label: "a", Log: slog.New(slog.DiscardHandler), Seal: plain, Open: plain, State: func() *policy.State { return state },
			Propose: func(_ context.Context, ch change.Change) (out policy.Outcome, err error) {
				state, out, err = change.Apply(state, state.Index+1, ch)
				return out, err
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := m.renew(t.Context(), 0); err == nil {
			t.Fatalf("%+v: the order succeeded", c)
		}

		stored, _ := state.Certificates.Get(m.want.ID)
		if m.renewalDue(stored, start.Add(59*time.Minute).UnixNano()) || !m.renewalDue(stored, time.Now().Add(time.Hour).UnixNano()) {
			t.Errorf("%+v: this node does not wait for an hour", c)
		}
		if shared := stored.Until == start.Add(time.Hour).UnixNano(); shared != (c.level >= feature.Backoff) {
			t.Errorf("%+v: the other nodes wait for %v", c, time.Duration(stored.Until-start.UnixNano()))
		}

		next := start.Add(time.Hour).UTC().Format(time.RFC3339)
		if problem := fmt.Sprint(m.Problem()); c.level >= feature.Backoff && !strings.HasSuffix(problem, next) {
			t.Errorf("%+v: %q does not give the time of the next attempt", c, problem)
		}
	}
}

func TestNamedProxyIsUsed(t *testing.T) {
	proxy := httptest.NewServer(http.NotFoundHandler())
	defer proxy.Close()

	res, err := NewDeferred(&Config{}, Node{Proxy: &egress.Proxy{URL: proxy.URL}}).http.Get("http://127.0.0.1:9/directory")
	if err != nil {
		t.Fatalf("got %v, want the proxy's reply", err)
	}
	res.Body.Close()
}
