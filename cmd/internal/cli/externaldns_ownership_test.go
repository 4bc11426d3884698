package cli

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// wantRejected checks that creating the records fails with the message why, and leaves the pools unchanged.
func (w *webhookFixture) wantRejected(why string, records ...string) {
	w.t.Helper()
	before := w.node.State().Pools.Sum()
	if body := w.write("create", http.StatusInternalServerError, records...); !strings.Contains(body, why) || w.node.State().Pools.Sum() != before {
		w.t.Errorf("want %q and unchanged pools, got: %s", why, body)
	}
}

// restart replaces the provider with one that has other settings, and returns its log.
func (w *webhookFixture) restart(token string, shared ...string) *strings.Builder {
	conn, err := (&cmdutil.GlobalFlags{Addr: w.addr, Token: token, Output: "table"}).Connect()
	if err != nil {
		w.t.Fatal(err)
	}

	log := new(strings.Builder)
	provider, err := externaldns.New(w.t.Context(), webhookCluster{conn}, nil, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		w.t.Fatal(err)
	}

	provider.SharePools(shared)
	w.handler = provider.Handler()
	return log
}

func TestWebhookKeepsNamesOutOfAnOperatorsPool(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	intruder := webhookRecord("evil", "A", "192.0.2.66", "pool=web-eu")
	w.wantRejected("belongs to service www.example.com", intruder)

	conn, err := (&cmdutil.GlobalFlags{Addr: w.addr, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}
	created, _, err := cmdutil.Decode[api.TokenMade](cmdutil.ReadResponse(conn.CreateToken(t.Context(), nil, api.TokenWrite{Name: "k8s", Role: "editor", Scopes: []string{"pool/*", "zone/*"}})))
	if err != nil {
		t.Fatal(err)
	}
	w.restart(created.Token)
	w.wantRejected("lacks the scope service/www.example.com", webhookRecord("www", "A", "192.0.2.66", "pool=web-eu"))

	log := w.restart(webtest.Token, "web-eu")
	w.write("create", http.StatusNoContent, intruder)
	if !strings.Contains(log.String(), "changes the answers of service www.example.com") {
		t.Errorf("no warning in:\n%s", log)
	}
}

func TestWebhookKeepsNamesOutOfEachOthersPools(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	at := func(name, target string) string { return webhookRecord(name, "A", target, "pool=shop") }
	move := func(from, to string, status int, names ...string) {
		t.Helper()
		var old, now []string
		for _, name := range names {
			old, now = append(old, at(name, from)), append(now, at(name, to))
		}
		w.call(http.MethodPost, "/records", `{"updateOld":[`+strings.Join(old, ",")+`],"updateNew":[`+strings.Join(now, ",")+`]}`, status)
	}
	w.write("create", http.StatusNoContent, at("shop", "192.0.2.7"), at("store", "192.0.2.7"))
	w.runAsOperator("apply -f -", "services: [{name: front.example.com, steer: {pool: shop}}]")
	w.wantRejected("belongs to shop.example.com", at("evil", "192.0.2.66"))

	// Sharing an endpoint gives a name no control over the pool.
	w.write("create", http.StatusNoContent, at("guest", "192.0.2.7"))
	move("192.0.2.7", "192.0.2.66", http.StatusInternalServerError, "guest")
	move("192.0.2.7", "192.0.2.8", http.StatusInternalServerError, "store")
	move("192.0.2.7", "192.0.2.8", http.StatusNoContent, "shop", "store")
	move("192.0.2.7", "192.0.2.8", http.StatusNoContent, "guest")
	move("192.0.2.8", "192.0.2.9", http.StatusNoContent, "guest", "shop", "store")
}
