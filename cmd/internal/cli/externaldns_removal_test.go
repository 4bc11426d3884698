package cli

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestWebhookDoubtsRemovalsAfterARestart(t *testing.T) {
	t.Parallel()
	var (
		steered   = webhookRecord("app", "A", "192.0.2.7", "pool=eu")
		unsteered = webhookRecord("app", "A", "192.0.2.7")
		moved     = webhookRecord("app", "A", "192.0.2.7", "pool=eu2")
		canary    = webhookRecord("app", "A", "192.0.2.8", "pool=try")
		one       = webhookRecord("one", "A", "192.0.2.1")
		two       = webhookRecord("two", "A", "192.0.2.2")
		fresh     = webhookRecord("fresh", "A", "192.0.2.3")
	)

	type list = []string
	var eight list
	for i := range 8 {
		eight = append(eight, webhookRecord(fmt.Sprint("n", i), "A", "192.0.2.9"))
	}

	for name, c := range map[string]struct {
		before  list // what exists when the provider starts
		rounds  []list
		allowed list
		after   list
		kept    string // the names in the error
	}{
		"a Service's annotations are ignored":  {before: list{steered}, rounds: []list{{}, {}}, after: list{steered}, kept: "app.example.com"},
		"an Ingress's annotations are ignored": {before: list{steered}, rounds: []list{{unsteered}}, after: list{steered}, kept: "app.example.com"},
		"one of two resources is ignored":      {before: list{steered, canary}, rounds: []list{{canary}}, after: list{steered, canary}, kept: "app.example.com"},
		"plain names stay with steered ones":   {before: list{steered, one, two}, rounds: []list{{two, fresh}}, after: list{steered, one, two, fresh}, kept: "app.example.com, one.example.com"},
		"all plain names are ignored":          {before: list{one, two}, rounds: []list{{}}, after: list{one, two}, kept: "one.example.com, two.example.com"},
		"one plain name was deleted meanwhile": {before: list{one, two}, rounds: []list{{two}}, after: list{two}},
		"three plain names were deleted":       {before: eight, rounds: []list{eight[3:]}, after: eight[3:]},
		"four plain names are ignored":         {before: eight, rounds: []list{eight[4:]}, after: eight, kept: "n0.example.com, n1.example.com, n2.example.com, n3.example.com"},
		"the pool was changed meanwhile":       {before: list{steered}, rounds: []list{{moved}}, after: list{moved}},
		"the resources are deleted later":      {before: list{steered, one}, rounds: []list{{steered, one}, {}}},
		"the steering is taken away later":     {before: list{steered}, rounds: []list{{steered}, {unsteered}}, after: list{unsteered}},
		"one removal is allowed":               {before: list{steered, one}, rounds: []list{{}}, allowed: list{"App.example.com."}, after: list{one}, kept: "one.example.com"},
		"all removals are allowed":             {before: list{steered, one}, rounds: []list{{}}, allowed: list{"*"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWebhookFixture(t)
			w.write("create", http.StatusNoContent, c.before...)
			conn, err := (&cmdutil.GlobalFlags{Addr: w.addr, Token: webtest.Token, Output: "table"}).Connect()
			if err != nil {
				t.Fatal(err)
			}
			provider, err := externaldns.New(t.Context(), webhookCluster{conn}, nil, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			provider.AllowRemoval(c.allowed)
			w.handler = provider.Handler()

			without := func(all, others list) string {
				return strings.Join(slices.DeleteFunc(slices.Clone(all), func(r string) bool { return slices.Contains(others, r) }), ",")
			}
			for _, wanted := range c.rounds {
				w.call(http.MethodPost, "/adjustendpoints", "["+strings.Join(wanted, ",")+"]", http.StatusOK)
				plan := fmt.Sprintf(`{"create":[%s],"delete":[%s]}`, without(wanted, c.before), without(c.before, wanted))
				if c.kept == "" {
					w.call(http.MethodPost, "/records", plan, http.StatusNoContent)
				} else if body := w.call(http.MethodPost, "/records", plan, http.StatusInternalServerError); !strings.HasPrefix(body, "kept "+c.kept+":") {
					t.Errorf("want %s to be kept, got: %s", c.kept, body)
				}
			}
			for _, r := range append(list{steered, unsteered, moved, canary, one, two, fresh}, eight...) {
				if want := slices.Contains(c.after, r); w.has(r) != want {
					t.Errorf("exists: %t, want %t: %s", !want, want, r)
				}
			}
		})
	}
}
