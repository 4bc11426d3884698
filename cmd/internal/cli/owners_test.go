package cli

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const sharedPoolDocument = `
pools: [{name: shared, owner: terraform, monitor: web, endpoints: []}]
services: [{name: app.example.com, owner: terraform, steer: {pool: shared}}]
`

// wantOutput runs a command, and requires that it succeeds or fails as ok says, and prints each of the fragments.
func (w *webhookFixture) wantOutput(line, input string, ok bool, fragments ...string) {
	w.t.Helper()
	out, code := runLine(w.t, w.addr, line, input)
	for _, fragment := range fragments {
		if !strings.Contains(out, fragment) {
			w.t.Errorf("%s does not print %q:\n%s", line, fragment, out)
		}
	}

	if ok != (code == 0) {
		w.t.Fatalf("%s exits with %d:\n%s", line, code, out)
	}
}

// wantOwners requires the owners of a pool and its endpoints, written as "OWNER: NAME=OWNER ...", or "" for no pool.
func (w *webhookFixture) wantOwners(pool, want string) {
	w.t.Helper()
	got := ""
	if o := w.node.State().Pools.Ref(pool); o != nil {
		got = policy.OwnerName(o.Spec.Owner) + ":"
		for _, e := range o.Spec.Endpoints {
			got += " " + e.Name + "=" + policy.OwnerName(e.Owner)
		}
	}

	if got != want {
		w.t.Errorf("pool %s is %q, want %q", pool, got, want)
	}
}

func TestCommandsRespectOwners(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	w.wantOutput("apply -f -", sharedPoolDocument, true, "service app.example.com has no endpoint", "Undo: meridian undo")
	for _, line := range []string{"explain app.example.com", "describe service/app.example.com", "get health", "safety"} {
		w.wantOutput(line, "", true)
	}
	conn, err := (&cmdutil.GlobalFlags{Addr: w.addr, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}
	var writers sync.WaitGroup
	for i := range 3 {
		writers.Go(func() {
			e := api.Endpoint{Name: fmt.Sprint("e", i), Owner: new("terraform:eu"), Address: fmt.Sprint("192.0.2.", 70+i)}
			if _, err := cmdutil.ReadResponse(conn.PutPoolEndpoint(t.Context(), "shared", e.Name, &api.PutPoolEndpointParams{IfNoneMatch: "*"}, e)); err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	w.wantOutput("get pools shared", "", true, "MANAGED BY", "terraform:eu", "192.0.2.70", "192.0.2.71", "192.0.2.72")
	w.wantOutput("describe pool/shared", "", true, ", managed by terraform\n")

	// A complete document may omit what has an owner, and still refer to it.
	w.wantOutput("apply --prune --yes -f -", webtest.Document, true, "No changes", "terraform: pool shared", "terraform: service app.example.com")
	w.wantOutput("apply --prune --dry-run -f -", strings.ReplaceAll(webtest.Document, "pool: web-eu", "pool: shared"), true, "Nothing was changed")
	w.wantOutput("plan --prune -f -", "services: [{name: x.example.com, steer: {pool: shared}}]", false, "monitor/web is in use by pool/shared")
	w.wantOutput("apply -f -", "pools: [{name: shared, monitor: web, minAvailable: 2, endpoints: []}]", true, "pool shared is managed by terraform", "terraform:eu: endpoint shared/")

	w.wantOutput("delete --yes endpoint/shared/e0 endpoint/shared/e1", "", true, "endpoint/shared/e0 is managed by terraform:eu")
	w.wantOwners("shared", "terraform: e2=terraform:eu")
	w.wantOutput("delete --yes pool/shared service/app.example.com", "", false, "e2 (terraform:eu)", "--force")
	w.wantOutput("delete --dry-run --force pool/shared service/app.example.com", "", true, "Nothing was changed")
	w.wantOutput("delete --yes --force pool/shared service/app.example.com", "", true, "service/app.example.com is managed by terraform")
	w.wantOwners("shared", "")
	w.wantOutput(fmt.Sprint("undo --yes ", w.node.State().Revision), "", true)
	w.wantOwners("shared", "terraform: e2=terraform:eu")
}

func TestWebhookMarksWhatItCreates(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	first := webhookRecord("app", "A", "192.0.2.7", "pool=eu", "set=a")
	second := webhookRecord("app", "A", "192.0.2.8", "pool=eu", "set=b")
	w.node.SetFeature(feature.Owners - 1)
	w.write("create", http.StatusNoContent, first)
	w.wantOwners("eu", ": 192.0.2.7=")

	w.node.SetFeature(feature.Owners)
	w.write("create", http.StatusNoContent, second, webhookRecord("new", "A", "192.0.2.9", "pool=new"))
	w.wantOwners("eu", ": 192.0.2.7= 192.0.2.8=external-dns")
	w.wantOwners("new", "external-dns: 192.0.2.9=external-dns")
	w.wantOutput("apply --prune --yes -f -", webtest.Document, true, "No changes", "external-dns: service app.example.com, new.example.com")

	w.write("delete", http.StatusNoContent, second)
	w.wantOwners("eu", ": 192.0.2.7=")
	w.write("create", http.StatusNoContent, second)
	w.write("delete", http.StatusNoContent, first, second)
	w.wantOwners("eu", "")
}

func TestWebhookLeavesOtherOwnersAlone(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	w.runAsOperator("apply -f -", sharedPoolDocument)
	log := w.restart(webtest.Token)
	record := webhookRecord("app", "A", "192.0.2.7", "pool=shared")
	w.write("create", http.StatusNoContent, record)
	w.wantOwners("shared", "terraform: 192.0.2.7=external-dns")
	w.write("delete", http.StatusNoContent, record)
	w.wantOwners("shared", "terraform:")
	if !strings.Contains(log.String(), "service app.example.com is managed by terraform") || !w.node.State().Services.Has("app.example.com") {
		t.Errorf("the service is gone, or there is no warning in:\n%s", log)
	}

	w.write("create", http.StatusNoContent, record)
	w.runAsOperator("apply -f -", `pools: [{name: shared, endpoints: [{name: 192.0.2.7, owner: anna, address: 192.0.2.7, labels: {external-dns/app.example.com: ttl=30}}]}]`)
	w.write("delete", http.StatusNoContent, record)
	w.wantRejected("is managed by anna", record)
	w.wantOwners("shared", "terraform: 192.0.2.7=anna")
}
