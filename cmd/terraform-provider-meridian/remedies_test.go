package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// remedyDocument has the objects that the requests in remedyCases run into.
const remedyDocument = `{
	"regions": [{"name": "eu", "provider": "aws"}],
	"providers": [{"name": "aws", "downWhen": "70%"}],
	"monitors": [{"name": "m", "redis": {"port": 6379, "password": {"secret": "used"}}}],
	"pools": [
		{"name": "p", "endpoints": [{"name": "a", "address": "192.0.2.10"}]},
		{"name": "empty", "owner": "tf", "endpoints": []},
		{"name": "shared", "owner": "tf", "endpoints": [{"name": "a", "address": "192.0.2.11", "owner": "other"}]}],
	"services": [
		{"name": "www.example.com", "steer": {"pool": "p"}},
		{"name": "none.example.com", "steer": {"pool": "empty"}}]
}`

const tsigSecret = `"secret": "c2l4dGVlbiBieXRlcyBvciBtb3JlIG9mIHNlY3JldCBrZXk="`

// batch returns a request for a batch of one change.
func batch(change string) string { return `POST /changes {"changes": [` + change + `]}` }

// manyPools returns a request that adds n pools.
func manyPools(n int) string {
	var pools []string
	for i := range n {
		pools = append(pools, fmt.Sprintf(`{"name": "p%d", "endpoints": [{"name": "a", "address": "192.0.2.9"}]}`, i))
	}
	return batch(`{"config": {"merge": true, "document": {"pools": [` + strings.Join(pools, ",") + `]}}}`)
}

// remedyCases holds requests, of which the last gets a message with the code. want is a part of what the user reads.
var remedyCases = []struct {
	code, resource string
	requests       []string
	want           string
}{
	{message.ForeignEndpoints, "pool", []string{batch(`{"deleteObject": {"object": "pool/shared"}}`)},
		"nothing was changed: pool shared holds endpoints that others manage: a (other); have their owners remove them first\n"},
	{message.LastEndpoint, "endpoint", []string{batch(`{"putObject": {"pool": {"name": "p", "owner": "tf", "endpoints": []}}}`)},
		"service www.example.com would have no endpoint left, so its clients would get empty answers; add an endpoint first\n"},
	{message.MassDeletion, "pool", []string{manyPools(11), batch(`{"config": {"document": ` + remedyDocument + `}}`)},
		"this would delete 11 of 14 pools; deleting more than 10 at once requires force\n"},
	{message.UnknownZone, "zone", []string{"GET /zones/example.org/dnssec"},
		"there is no zone example.org; check the name, or add a meridian_zone and refer to its id"},
	{message.OutsideZones, "service",
		[]string{batch(`{"putObject": {"service": {"name": "www.example.org", "steer": {"pool": "p"}}}}`)},
		"www.example.org is not in any hosted zone; add a meridian_zone, and refer"},
	{message.RelativeName, "record_set", []string{batch(`{"editZone": {"zone": "example.com", "updates": [
		{"op": "add", "name": "a.example.com", "type": "MX", "ttl": 60, "records": ["10 mx"]}]}}`)},
		`name "mx" is not a full host name`},
	{message.RelativeName, "pool",
		[]string{batch(`{"putObject": {"pool": {"name": "mx", "endpoints": [{"name": "a", "records": {"MX": ["10 mx"]}}]}}}`)},
		`name "mx" is not a full host name`},
	{message.RecordsInWay, "service",
		[]string{batch(`{"putObject": {"service": {"name": "ns1.example.com", "steer": {"pool": "p"}}}}`)},
		"in one step, set replace_records = true"},
	{message.ServiceInWay, "record_set", []string{batch(`{"editZone": {"zone": "example.com", "updates": [
		{"op": "add", "name": "www.example.com", "type": "A", "ttl": 60, "records": ["192.0.2.1"]}]}}`)},
		"ordinary DNS records: apply keep_records = true on the meridian_service"},
	{message.KeptInSecondary, "service", []string{
		batch(`{"putObject": {"secondaryZone": {"name": "example.net", "primaries": ["192.0.2.53"]}}}`),
		batch(`{"putObject": {"service": {"name": "www.example.net", "steer": {"pool": "p"}}}}`),
		batch(`{"deleteObject": {"object": "service/www.example.net", "keepRecords": true}}`)},
		"cannot keep the answers of www.example.net as records"},
	{message.NothingToKeep, "service",
		[]string{batch(`{"deleteObject": {"object": "service/none.example.com", "keepRecords": true}}`)},
		`last_resort = "all"`},
	{message.UnknownSecret, "notification",
		[]string{batch(`{"putObject": {"notification": {"name": "n", "slack": {"url": {"secret": "s"}}}}}`)},
		`there is no secret "s"; add a meridian_secret`},
	{message.InlineCredential, "notification",
		[]string{batch(`{"putObject": {"notification": {"name": "n", "slack": {"url": "text"}}}}`)},
		"write { secret = NAME }; add a meridian_secret"},
	{message.CredentialInURL, "notification",
		[]string{batch(`{"putObject": {"notification": {"name": "n", "alertmanager": {"url": "https://am.example.net/?token=x"}}}}`)},
		`receiver n: "token" in its URL looks like a credential, and anyone who can read the configuration can see it; ` +
			"store it as a secret (meridian_secret), and refer to it in alertmanager.authorization"},
	{message.OutsideBinding, "notification", []string{
		`PUT /secrets/bound {"value": "https://chat.example.net/", "binding": {"uses": ["probe"]}}`,
		batch(`{"putObject": {"notification": {"name": "n", "slack": {"url": {"secret": "bound"}}}}}`)},
		"the binding of secret bound does not allow notification/n"},
	{message.UnknownSecondaryKey, "secondary_zone",
		[]string{batch(`{"putObject": {"secondaryZone": {"name": "example.net", "primaries": ["192.0.2.53"], "key": "k"}}}`)},
		"secondary zone example.net uses TSIG key k, which does not exist; add a meridian_tsig_key"},
	{message.UnknownTransferKey, "zone_transfer",
		[]string{batch(`{"putObject": {"zoneTransfer": {"name": "x", "zones": ["example.com"], "key": "k"}}}`)},
		"zone-transfer/x needs the TSIG key k; add a meridian_tsig_key"},
	{message.TwoSecrets, "tsig_key",
		[]string{`POST /tsig-keys {"name": "k", ` + tsigSecret + `}`, "POST /tsig-keys/k/roll {}", "POST /tsig-keys/k/roll {}"},
		"TSIG key k already has two valid secrets; once nothing uses the old one, apply without keep_previous_secret"},
	{message.UpdatesReviewed, "tsig_key", []string{
		`POST /tsig-keys {"name": "k", ` + tsigSecret + `}`,
		batch(`{"putObject": {"reviewRule": {"name": "r", "kinds": ["zone"], "approvals": 1}}}`),
		`PATCH /tsig-keys/k {"grants": ["a.example.com A"]}`},
		"review rule r refuses this key's updates; to exempt them, set skip_review = true on the meridian_tsig_key"},
	{message.InUse, "pool", []string{batch(`{"deleteObject": {"object": "pool/p"}}`)}, "the deletion came too early"},
	{message.InUse, "secret", []string{"DELETE /secrets/used"}, "the deletion came too early"},
	{message.InUse, "zone", []string{batch(`{"deleteZone": {"zone": "example.com"}}`)}, "the deletion came too early"},
	{message.InUse, "region", []string{batch(`{"deleteObject": {"object": "region/eu"}}`)}, "A meridian_provider needs a region"},
}

// lastResponse sends requests to a new node, and returns the status and body of the last response.
func lastResponse(t *testing.T, requests []string) (status int, body []byte) {
	t.Helper()
	node := webtest.New()
	node.AddToken("reviewer", "the reviewer's token", "editor")
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	setup := []string{
		batch(fmt.Sprintf(`{"putZone": {"zone": "example.com", "text": %q}}`, webtest.Zone)),
		`PUT /secrets/used {"value": "text"}`,
		batch(`{"config": {"document": ` + remedyDocument + `}}`),
	}

	for _, request := range append(setup, requests...) {
		if status >= 300 {
			t.Fatalf("status %d before %s: %s", status, request, body)
		}

		method, rest, _ := strings.Cut(request, " ")
		path, content, _ := strings.Cut(rest, " ")
		r := httptest.NewRequest(method, apiPath+path, strings.NewReader(content))
		r.Header.Set("Authorization", "Bearer "+webtest.Token)
		r.Header.Set("Content-Type", "application/json")

		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		status, body = w.Code, w.Body.Bytes()
	}
	return status, body
}

// shown returns the diagnostics that a resource makes of a response.
func shown(name string, deletion bool, status int, body []byte) string {
	resource := tfconfig.Find(name)
	r := &managedResource{Resource: resource, store: storeOf(resource), session: new(session)}

	recorder := httptest.NewRecorder()
	recorder.WriteHeader(status)
	recorder.Write(body)

	var w write
	err := w.record(recorder.Result(), nil)
	if e, ok := errors.AsType[*refusal](err); ok {
		e.deletion = deletion
	}

	var diags diag.Diagnostics
	r.report(&diags, diag.SeverityError, "", err)
	r.showWarnings(&diags, "", w.warnings)

	var out strings.Builder
	for _, d := range diags {
		fmt.Fprintln(&out, d.Detail())
	}
	return out.String()
}

func TestWarningAboutNewKeyIsShown(t *testing.T) {
	status, body := lastResponse(t, []string{`POST /tsig-keys {"name": "k", "grants": ["com A"], ` + tsigSecret + `}`})

	const want = "no zone here holds com"
	if got := shown("tsig_key", false, status, body); !strings.Contains(got, want) {
		t.Errorf("diagnostics = %q, want %q in them; the response was %s", got, want, body)
	}
}

// jsonText returns text as it stands within a string of the API.
func jsonText(text string) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.Encode(text)
	return b.Bytes()[1 : b.Len()-len("\"\n")]
}

func TestRemediesDoNotDependOnWording(t *testing.T) {
	covered := map[string]bool{}
	for _, c := range remedyCases {
		t.Run(c.code+"/"+c.resource, func(t *testing.T) {
			status, body := lastResponse(t, c.requests)
			deletion := strings.Contains(strings.ToLower(c.requests[len(c.requests)-1]), "delete")
			want := shown(c.resource, deletion, status, body)
			if !strings.Contains(want, c.want) {
				t.Errorf("want %q in:\n%s", c.want, want)
			}

			var response struct{ Sentences []api.Sentence }
			if err := json.Unmarshal(body, &response); err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(response.Sentences, func(s api.Sentence) bool { return s.Code == c.code }) {
				t.Fatalf("no sentence has the code %s: %s", c.code, body)
			}

			for _, s := range response.Sentences {
				covered[s.Code] = true
				reworded := bytes.ReplaceAll(body, jsonText(s.Text), []byte("other words"))
				got := shown(c.resource, deletion, status, reworded)
				if _, ok := remedies[s.Code]; !ok { // the node's words are passed on
					got = strings.ReplaceAll(got, "other words", s.Text)
				}

				if got != want {
					t.Errorf("with other words for %s, the user reads:\n%s\nwant:\n%s", s.Code, got, want)
				}
			}
		})
	}

	for code := range remedies {
		if !covered[code] {
			t.Errorf("no case has the code %s", code)
		}
	}
}

func TestOnlyKnownSentencesAreReworded(t *testing.T) {
	const detail = "pool/p is in use by service/www.example.com; see meridian zone list"
	for _, sentences := range []string{
		``,
		`, "sentences": []`,
		`, "sentences": [{"code": "of-a-later-version", "text": "see meridian zone list"}]`,
		`, "sentences": [{"code": "unknown-zone", "text": "see meridian zone list"}]`,
	} {
		body := fmt.Appendf(nil, `{"kind": "conflict", "detail": %q%s}`, detail, sentences)
		if got := shown("pool", true, http.StatusConflict, body); got != detail+"\n" {
			t.Errorf("for %s, the user reads %q, want the node's words", body, got)
		}
	}
}

func TestRefusalNamesOldNode(t *testing.T) {
	for request, want := range map[string]bool{
		`PUT /later/p {}`:                          true,
		`DELETE /pools/p?later=true {}`:            true,
		`PUT /pools/q {"name": "q", "later": 1}`:   true,
		`PUT /pools/q {"name": "q", "region": ""}`: false,
	} {
		status, body := lastResponse(t, []string{request})
		if got := shown("pool", false, status, body); status < 400 || strings.Contains(got, "too old") != want {
			t.Errorf("%s: status %d, and the user reads %q; want a refusal that blames the version: %t", request, status, got, want)
		}
	}
}

func TestOwnValidationIsInTerraformTerms(t *testing.T) {
	set := tfconfig.Object{"zone": "example.com", "name": "@", "type": "MX", "ttl": 60, "records": []any{"10 mx"}}
	err := tfconfig.Find("record_set").Validate(set)
	if want := `name "mx" is not a full host name`; err == nil || !strings.Contains(errorText(err), want) {
		t.Errorf("the error is %v, want one that becomes %q", err, want)
	}
}
