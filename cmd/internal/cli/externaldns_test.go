package cli

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// webhookFixture is an ExternalDNS provider in front of a test node. Tests call it through the webhook protocol, as
// ExternalDNS does.
type webhookFixture struct {
	t              *testing.T
	node           *webtest.Node
	addr           string
	handler        http.Handler
	fullReads      atomic.Int32
	beforeNextRead atomic.Pointer[func()] // runs once, before the provider next reads records
}

func newWebhookFixture(t *testing.T) *webhookFixture {
	w := &webhookFixture{t: t, node: loadedNode(t)}
	direct := apiServer(t, w.node)
	counted := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/rrsets") && !r.URL.Query().Has("name") {
			w.fullReads.Add(1)
		}
		if strings.HasSuffix(r.URL.Path, "/rrsets") && w.beforeNextRead.Load() != nil {
			(*w.beforeNextRead.Swap(nil))()
		}
		direct.Config.Handler.ServeHTTP(out, r)
	}))
	t.Cleanup(counted.Close)

	conn, err := (&cmdutil.GlobalFlags{Addr: counted.URL, Token: webtest.Token, Output: "table"}).Connect()
	if err != nil {
		t.Fatal(err)
	}

	provider, err := externaldns.New(t.Context(), webhookCluster{conn}, []string{"Example.COM."}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	w.addr, w.handler = direct.URL, provider.Handler()
	return w
}

// call sends a webhook request, requires the given status, and returns the response body.
func (w *webhookFixture) call(method, path, body string, status int) string {
	w.t.Helper()
	req := httptest.NewRequest(method, path, strings.NewReader(body))
	res := httptest.NewRecorder()
	req.Header.Set("Content-Type", "application/external.dns.webhook+json;version=1")
	w.handler.ServeHTTP(res, req)
	if res.Code != status {
		w.t.Fatalf("%s %s: got %d, want %d: %s", method, path, res.Code, status, res.Body)
	}
	return strings.TrimSpace(res.Body.String())
}

// write posts a plan that has the records under verb, such as "create".
func (w *webhookFixture) write(verb string, status int, records ...string) string {
	w.t.Helper()
	return w.call(http.MethodPost, "/records", fmt.Sprintf(`{%q:[%s]}`, verb, strings.Join(records, ",")), status)
}

// has reports whether a record reads back exactly as the provider adjusts it. ExternalDNS rewrites any record that does
// not.
func (w *webhookFixture) has(record string) bool {
	w.t.Helper()
	adjusted := w.call(http.MethodPost, "/adjustendpoints", "["+record+"]", http.StatusOK)
	return adjusted != "[]" && strings.Contains(w.call(http.MethodGet, "/records", "", http.StatusOK), adjusted[1:len(adjusted)-1])
}

// runAsOperator runs a CLI command directly against the node, bypassing the provider.
func (w *webhookFixture) runAsOperator(line, input string) {
	w.t.Helper()
	if out, code := runLine(w.t, w.addr, line, input); code != 0 {
		w.t.Fatalf("%s: exit code %d, want 0: %s", line, code, out)
	}
}

func (w *webhookFixture) wantSteering(name, want string) {
	w.t.Helper()
	service, _ := w.node.State().Services.Get(name + ".example.com")
	if got, err := json.Marshal(service.Spec.Steer); err != nil || string(got) != want {
		w.t.Errorf("%s is steered by %s (%v), want %s", name, got, err, want)
	}
}

// webhookRecord returns the JSON of a record in example.com. Annotations have the form "pool=eu", or "set=eu" for the
// set identifier.
func webhookRecord(name, typ, target string, annotations ...string) string {
	var set string
	var properties []string
	for _, a := range annotations {
		if key, value, _ := strings.Cut(a, "="); key == "set" {
			set = value
		} else {
			properties = append(properties, fmt.Sprintf(`{"name":"webhook/%s","value":%q}`, key, value))
		}
	}

	return fmt.Sprintf(`{"dnsName":"%s.example.com","recordType":%q,"recordTTL":30,"targets":[%q],"setIdentifier":%q,"providerSpecific":[%s]}`,
		name, typ, target, set, strings.Join(properties, ","))
}

func TestWebhookRecordsReadBackAsWritten(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	if got := w.call(http.MethodGet, "/", "", http.StatusOK); got != `{"include":["example.com"]}` {
		t.Errorf("the domain filter is %s", got)
	}

	records := []string{
		webhookRecord("App", "A", "192.0.2.7", "unknown=1"),
		webhookRecord("*.apps", "AAAA", "2001:DB8:0::1"),
		webhookRecord("alias", "CNAME", "LB.example.net."),
		webhookRecord("mx", "MX", "10 mail.example.net"),
		webhookRecord("_sip._tcp", "SRV", "1 2 5060 sip.example.net"),
		webhookRecord("long", "TXT", "v=DKIM1; p="+strings.Repeat("x", 400)),
		webhookRecord("quotes", "TXT", `say "a" "b" `),
		webhookRecord("a-app", "TXT", `"heritage=external-dns,external-dns/owner=eu"`, "set=e u"),
		webhookRecord("a-app", "TXT", `"heritage=external-dns,external-dns/owner=us"`, "set=us"),
		webhookRecord("*.shop", "AAAA", "2001:db8::2", "weight=05"),
		webhookRecord("elb", "CNAME", "elb.example.net", "pool=elb", "region=us-east", "monitor=web"),
	}

	w.write("create", http.StatusNoContent, records...)
	for _, r := range records {
		if !w.has(r) {
			t.Errorf("missing: %s", r)
		}

		w.write("delete", http.StatusNoContent, r)
		if w.has(r) {
			t.Errorf("not deleted: %s", r)
		}
	}

	if s := w.node.State(); s.Pools.Len() != 2 || s.Services.Len() != 1 {
		t.Errorf("%d pools and %d services are left", s.Pools.Len(), s.Services.Len())
	}
}

func TestWebhookReadsOnlyWhatChanged(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	w.runAsOperator("zone import -", webtest.Zone+"new 30 A 192.0.2.9\n")
	if !w.has(webhookRecord("new", "A", "192.0.2.9")) || w.fullReads.Load() != 1 {
		t.Errorf("an operator's record is missing, or the zone was read %d times", w.fullReads.Load())
	}
	w.runAsOperator("zone import -", webtest.Zone+"$GENERATE 1-1500 h$ 30 A 192.0.2.8\n")
	if !w.has(webhookRecord("h999", "A", "192.0.2.8")) || w.has(webhookRecord("new", "A", "192.0.2.9")) {
		t.Error("a change too large for the history to list was missed")
	}
}

func TestWebhookSeesARevertedChangeThatItReadEarly(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	const set = "zone set example.com new.example.com 30 A "
	w.runAsOperator(set+"192.0.2.8", "")
	w.beforeNextRead.Store(new(func() { w.runAsOperator(set+"192.0.2.9", "") }))
	early := w.has(webhookRecord("new", "A", "192.0.2.9"))
	w.runAsOperator(set+"192.0.2.8", "")
	if !early || !w.has(webhookRecord("new", "A", "192.0.2.8")) {
		t.Errorf("the provider has a stale record (read early: %v)", early)
	}
}

func TestWebhookKeepsItsServiceUntilAnOperatorEditsIt(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	plain := webhookRecord("app", "A", "192.0.2.7")
	eu := webhookRecord("app", "A", "192.0.2.7", "pool=eu", "region=eu-central")
	us := webhookRecord("app", "A", "192.0.2.8", "pool=us", "region=us-east")
	canary := webhookRecord("app", "A", "192.0.2.9", "pool=try", "weight=3")
	w.write("create", http.StatusNoContent, plain)
	w.call(http.MethodPost, "/records", `{"delete":[`+plain+`],"create":[`+eu+`]}`, http.StatusNoContent)
	w.wantSteering("app", `{"pool":"eu"}`)
	w.write("create", http.StatusNoContent, us)
	w.wantSteering("app", `{"nearest":[{"pool":"eu","weight":1},{"pool":"us","weight":1}]}`)
	w.write("create", http.StatusNoContent, canary)
	w.wantSteering("app", `{"weighted":[{"pool":"eu","weight":1},{"pool":"try","weight":3},{"pool":"us","weight":1}]}`)

	w.runAsOperator("apply -f -", "services: [{name: app.example.com, steer: {failover: [{pool: eu}, {pool: us}]}}]")
	w.write("delete", http.StatusNoContent, canary)
	w.write("delete", http.StatusInternalServerError, us) // the operator's service needs the pool
	w.wantSteering("app", `{"failover":[{"pool":"eu"},{"pool":"us"}]}`)
}

func TestWebhookFailsOverByPriority(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	active := webhookRecord("app", "A", "192.0.2.7", "pool=us", "region=us-east")
	standby := webhookRecord("app", "A", "192.0.2.8", "pool=eu", "region=eu-central", "priority=010")
	second := webhookRecord("app", "A", "192.0.2.9", "pool=try", "priority=9")
	w.write("create", http.StatusNoContent, standby)
	w.wantSteering("app", `{"pool":"eu"}`)
	w.write("create", http.StatusNoContent, active, second)
	w.wantSteering("app", `{"failover":[{"pool":"us"},{"pool":"try"},{"pool":"eu"}]}`)
	if !w.has(active) || !w.has(standby) {
		t.Error("a record does not read back as it was written")
	}

	promoted := webhookRecord("app", "A", "192.0.2.8", "pool=eu", "region=eu-central", "priority=0")
	w.call(http.MethodPost, "/records", `{"updateOld":[`+standby+`],"updateNew":[`+promoted+`]}`, http.StatusNoContent)
	w.wantSteering("app", `{"failover":[{"nearest":[{"pool":"eu","weight":1},{"pool":"us","weight":1}]},{"pool":"try"}]}`)

	for want, record := range map[string]string{
		`"first" is not a whole number`: webhookRecord("app", "A", "192.0.2.10", "pool=x", "priority=first"),
		`"-1" is not a whole number`:    webhookRecord("app", "A", "192.0.2.10", "pool=x", "priority=-1"),
		"with priority 9":               webhookRecord("app", "A", "192.0.2.10", "pool=try", "set=other", "priority=1"),
	} {
		if body := w.write("create", http.StatusInternalServerError, record); !strings.Contains(body, want) {
			t.Errorf("no %q in:\n%s", want, body)
		}
	}

	w.write("delete", http.StatusNoContent, promoted, second)
	w.wantSteering("app", `{"pool":"us"}`)
}

func TestWebhookHostsShareEndpoints(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	endpoints := func() int { return len(w.node.State().Pools.Ref("web-eu").Spec.Endpoints) }
	before := endpoints()
	one := webhookRecord("www", "A", "192.0.2.77", "pool=web-eu")
	two := webhookRecord("two", "A", "192.0.2.77", "pool=web-eu")
	w.write("create", http.StatusNoContent, one, two)

	w.write("delete", http.StatusNoContent, one)
	if !w.has(two) || endpoints() != before+1 {
		t.Error("the endpoint left with the first of its two hosts")
	}

	w.write("delete", http.StatusNoContent, two)
	if endpoints() != before || !w.node.State().Services.Has("www.example.com") {
		t.Error("the operator's pool or service is not as it was")
	}
}

func TestWebhookBadRecordsBlockNoOthers(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	bad := map[string]string{
		"already exists":     webhookRecord("ns1", "A", "192.0.2.99"),
		"not a whole number": webhookRecord("a", "A", "192.0.2.7", "weight=heavy"),
		"mars":               webhookRecord("b", "A", "192.0.2.7", "region=mars"),
		`target "nope"`:      webhookRecord("c", "A", "nope"),
		"steered by":         webhookRecord("www", "A", "192.0.2.7"),
		"--txt-prefix":       `{"dnsName":"a-example.com","recordType":"TXT","targets":["x"],"labels":{"ownedRecord":"example.com"}}`,
	}

	records := []string{webhookRecord("good", "A", "192.0.2.7")}
	for _, r := range bad {
		records = append(records, r)
	}

	before := w.node.State().Audit.Len()
	body := w.write("create", http.StatusInternalServerError, records...)
	for want := range bad {
		if !strings.Contains(body, want) {
			t.Errorf("no %q in:\n%s", want, body)
		}
	}

	if !w.has(records[0]) || slices.ContainsFunc(records[1:], w.has) || w.node.State().Audit.Len() != before+1 {
		t.Error("want the good record alone, in the zone and in the audit log")
	}
	w.call(http.MethodPost, "/records", `{"create":`, http.StatusBadRequest)
}

func TestWebhookFlattensAtTheApex(t *testing.T) {
	t.Parallel()
	atApex := func(annotations ...string) string {
		return strings.Replace(webhookRecord("", "CNAME", "lb.example.net", annotations...), `".example.com"`, `"example.com"`, 1)
	}
	alias := webhookRecord("app", "CNAME", "lb.example.net", "pool=lb")

	for pool, records := range map[string][]string{
		"example.com-default": {atApex()},
		"example.com-us-east": {atApex("region=us-east", "monitor=web")},
		"lb":                  {alias, atApex("pool=lb")},
	} {
		w := newWebhookFixture(t)
		w.write("create", http.StatusNoContent, records...)
		if o := w.node.State().Pools.Ref(pool); o == nil || !o.Spec.Endpoints[0].Flattens() {
			t.Errorf("pool %s is %+v, want an endpoint that flattens", pool, o)
		}

		for _, r := range records {
			if !w.has(r) {
				t.Errorf("missing: %s", r)
			}
		}
	}

	w := newWebhookFixture(t)
	w.write("create", http.StatusNoContent, alias)
	if got := w.write("create", http.StatusInternalServerError, atApex("pool=lb")); !strings.Contains(got, "a pool of its own") {
		t.Errorf("an apex that would change the answers of a pool's owner gets %q", got)
	}
}
