package cli

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const keepNamesRule = "safetyRules: [{name: keep-names, maxRemoved: 20%}]"

// wantExit runs a CLI command, and requires its exit code and some parts of its output.
func (w *webhookFixture) wantExit(line, input string, code int, parts ...string) {
	w.t.Helper()
	out, got := runLine(w.t, w.addr, line, input)
	for _, part := range parts {
		if got != code || !strings.Contains(out, part) {
			w.t.Fatalf("%s: want exit code %d and %q, got %d and:\n%s", line, code, part, got, out)
		}
	}
}

func TestTruncatedImport(t *testing.T) {
	t.Parallel()
	const cut = "$ORIGIN example.org.\n$TTL 60\n@ SOA a.test. b.test. 1 1 1 1 1\n@ NS a.test.\n@ NS b.test.\n@ MX 10 h7\n"
	const whole = cut + "$GENERATE 1-30 h$ A 192.0.2.$\n"
	said := []string{"30 names stop resolving: h1.example.org", "pointing at nothing: example.org MX h7.example.org"}

	w := newWebhookFixture(t)
	w.runAsOperator("zone import -", whole)
	w.wantExit("zone import - --dry-run", cut, 0, said...)

	w.runAsOperator("apply -f -", keepNamesRule)
	w.wantExit("zone import - --dry-run", cut, 1, "removes 30 names", "--override keep-names")
	w.wantExit("zone import -", cut, 1, "removes 30 names", "--override keep-names")
	w.wantExit("zone import - --override keep-names", cut, 0, said...)

	w.wantExit("zone import -", whole, 0, "Undo: meridian undo")
	w.wantExit(fmt.Sprint("undo --yes ", w.node.State().Revision), "", 0, said[0])
	w.wantExit("apply -f - --prune --yes", "{}", 1, "deletes every service")
	w.wantExit("delete service/www.example.com --yes", "", 0, "1 name stops resolving")
}

func TestZoneAddRemovesNothing(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	w.runAsOperator("zone add example.com new.example.com 60 TXT first", "")
	w.wantExit("zone add example.com new.example.com 30 TXT second", "", 0, `"first"`, `"second"`, "from 60 to 30")
	w.wantExit("zone add example.com new.example.com 30 txt second", "", 0, "No changes")

	w.runAsOperator("zone add example.com other.example.com 60 CNAME a.test.", "")
	w.wantExit("zone add example.com other.example.com 60 CNAME b.test.", "", 1, "is already a.test.")
}

func TestWebhookDoesNotSplitAMassRemoval(t *testing.T) {
	t.Parallel()
	var apps []string
	for i := range 14 {
		apps = append(apps, webhookRecord(fmt.Sprint("app", i), "A", "192.0.2.7", fmt.Sprint("pool=p", i)))
	}
	stays := webhookRecord("two", "A", "192.0.2.8", "pool=eu", "set=eu")
	leaves := webhookRecord("two", "A", "192.0.2.9", "pool=us", "set=us")
	fresh, bad := webhookRecord("fresh", "A", "192.0.2.3"), webhookRecord("bad", "A", "nonsense")

	w := newWebhookFixture(t)
	w.runAsOperator("apply -f -", keepNamesRule)
	w.write("create", http.StatusNoContent, append(apps, stays, leaves)...)
	services := w.node.State().Services.Len()

	plan := fmt.Sprintf(`{"delete":[%s,%s],"create":[%s,%s]}`, strings.Join(apps, ","), leaves, fresh, bad)
	body := w.call(http.MethodPost, "/records", plan, http.StatusInternalServerError)
	if n := w.node.State().Services.Len(); n != services || !strings.Contains(body, "--allow-removal") {
		t.Fatalf("%d of %d services are left after: %s", n, services, body)
	}
	if !w.has(fresh) || w.has(leaves) {
		t.Errorf("the other changes were held back too: %s", body)
	}

	conn, err := (&cmdutil.GlobalFlags{Addr: w.addr, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}
	provider, err := externaldns.New(t.Context(), webhookCluster{conn}, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	provider.AllowRemoval([]string{"*"})
	w.handler = provider.Handler()
	w.write("delete", http.StatusNoContent, apps...)
	if n := w.node.State().Services.Len(); n != services-len(apps) {
		t.Errorf("%d services are left after the release, want %d", n, services-len(apps))
	}
}
