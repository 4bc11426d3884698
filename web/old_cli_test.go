package web_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestOldCLICannotDelete(t *testing.T) {
	t.Parallel()
	r := newLoadedRig(t)
	marshaled, err := json.Marshal(r.node.State().Config())
	if err != nil {
		t.Fatal(err)
	}

	const oldTypes = `{"services":[],"regions":[]}` // not what this version would marshal
	copied := string(marshaled)
	for name, c := range map[string]struct {
		agent, query, body string
		atRevision         bool
		refused            bool
	}{
		"the preview of delete":   {"meridian", "?dryRun=true", copied, true, true},
		"that of an earlier one":  {"meridian", "?dryRun=true", oldTypes, true, true},
		"the write of delete":     {"meridian", "", copied, true, true},
		"a file":                  {"meridian", "", webtest.Document, true, false},
		"the preview of a file":   {"meridian", "?dryRun=true", webtest.Document, true, false},
		"a file with a line feed": {"meridian", "", copied + "\n", true, false},
		"a compact file":          {"meridian", "", `{"safetyRules":[],` + copied[1:], true, false},
		"the preview of that":     {"meridian", "?dryRun=true", copied, false, false},
		"a merge":                 {"meridian", "?merge=true", copied, true, false},
		"0.8.0 and 0.9.0":         {"meridian-cli", "", copied, true, false},
		"this version":            {"meridian-cli/v0.10.0", "", copied, true, false},
	} {
		headers := []string{"Content-Type", "application/yaml", "User-Agent", c.agent}
		if c.atRevision {
			headers = append(headers, "If-Match", fmt.Sprintf(`"%d"`, r.node.State().ConfigRevision))
		}

		got := r.call("PUT", "/config"+c.query, c.body, headers...)
		refused := got.status == 409 && strings.Contains(string(got.body), "0.7.0 or earlier")
		if refused != c.refused || (!refused && got.status != 200) {
			t.Errorf("%s: status %d, want a refusal: %t\n%s", name, got.status, c.refused, got.body)
		}
	}

	r.drain(drainUSEast, "User-Agent", "meridian").wantStatus(201)
}

func TestOldExternalDNSDropsNoSetting(t *testing.T) {
	t.Parallel()
	const (
		pool     = `{"pools": [{"name": "p", %s, "endpoints": [{%s "name": "a", "address": "192.0.2.9"}]}]}`
		service  = `{"services": [{%s "name": "app.example.com", "steer": {"pool": "web-eu"}}]}`
		web      = `"monitor": "web"`
		database = `"monitor": "db"`
		owner    = `"owner": "them",`
	)

	plainPool, plainService := fmt.Sprintf(pool, web, ""), fmt.Sprintf(service, "")
	expiring := fmt.Sprintf(pool, web, `"removeAfter": "10m",`)
	for name, c := range map[string]struct{ agent, reason, stored, sent, dropped string }{
		"an endpoint's setting": {"meridian", "ExternalDNS", expiring, plainPool, "pool/p without its setting removeAfter"},
		"a pool's setting": {
			"meridian", "ExternalDNS", fmt.Sprintf(pool, `"unconfirmed": "refuse",`+database, ""), fmt.Sprintf(pool, database, ""), "unconfirmed",
		},
		"a service's setting": {
			"meridian", "ExternalDNS", fmt.Sprintf(service, `"inside": {"sources": ["10.0.0.0/8"], "steer": {"pool": "web-us-east"}},`), plainService, "inside",
		},
		"a known setting":    {"meridian", "ExternalDNS", expiring, expiring, ""},
		"a removed endpoint": {"meridian", "ExternalDNS", expiring, strings.Replace(plainPool, `"a"`, `"b"`, 1), ""},
		"an owner":           {"meridian", "ExternalDNS", fmt.Sprintf(pool, owner+web, owner), plainPool, ""},
		"another command":    {"meridian", "Edit a pool", expiring, plainPool, ""},
		"a later provider":   {"meridian-cli", "ExternalDNS", expiring, plainPool, ""},
	} {
		r := newLoadedRig(t)
		r.send("PUT", "/monitors/db", `{"name": "db", "redis": {"role": "observe"}}`).wantStatus(201)
		r.send("PUT", "/config?merge=true", c.stored).wantStatus(200)

		batch := fmt.Sprintf(`{"reason": %q, "changes": [{"config": {"merge": true, "document": %s}}]}`, c.reason, c.sent)
		for _, path := range []string{"/changes/plan", "/changes"} {
			got := r.send("POST", path, batch, "User-Agent", c.agent)
			if (got.status == 200) != (c.dropped == "") || !strings.Contains(string(got.body), c.dropped) {
				t.Errorf("%s, at %s: status %d, want a refusal only for a dropped setting (%q)\n%s", name, path, got.status, c.dropped, got.body)
			}
		}
	}
}
