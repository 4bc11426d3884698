package web_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/api"
)

// register adds the server i-N to the pool web-eu.
func (r *rig) register(n int) {
	body := fmt.Sprintf(`{"name": "i-%d", "owner": "scaler", "address": "198.51.100.%d"}`, n, 200+n)
	r.call("PUT", fmt.Sprint("/pools/web-eu/endpoints/i-", n), body, "Content-Type", "application/json").wantStatus(201)
}

func TestAuditShowsARegistrationAsThePools(t *testing.T) {
	r := newLoadedRig(t)
	r.register(1)
	r.call("POST", "/changes", `{"changes": [{"deleteEndpoint": {"pool": "web-eu", "name": "i-1"}}]}`, "Content-Type", "application/json").wantStatus(200)

	var got []string
	for _, entry := range decode[api.AuditPage](r.call("GET", "/audit?object=pool/web-eu&limit=2", "").wantStatus(200)).Items {
		for _, e := range entry.Edits {
			got = append(got, fmt.Sprint(e.Op, " ", e.Object, " ", e.Field))
		}
	}
	if want := "remove pool/web-eu endpoints[i-1], add pool/web-eu endpoints[i-1]"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestAuditOfOneEndpoint(t *testing.T) {
	r := newLoadedRig(t)
	r.register(1)
	r.call("DELETE", "/pools/web-eu/endpoints/a", "").wantStatus(200)

	got := decode[api.AuditPage](r.call("GET", "/audit?object=endpoint/web-eu/a", "").wantStatus(200)).Items
	if len(got) != 2 || got[0].Kind != "endpoint.delete" || got[1].Kind != "config.put" {
		t.Errorf("want its deletion and its creation, got %+v", got)
	}
}

func TestAuditSaysWhereItBegins(t *testing.T) {
	r := newLoadedRig(t)
	begins := func(query string) time.Time {
		return decode[api.AuditPage](r.call("GET", "/audit?object=pool/web-eu"+query, "").wantStatus(200)).BeginsAt
	}
	if at := begins(""); !at.IsZero() {
		t.Errorf("a complete log begins at %v", at)
	}

	first := time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)
	for range auditlog.MaxEntries {
		r.node.State().AppendAudit(auditlog.Entry{Kind: "backup.create", Clock: first.UnixNano()})
	}

	for query, want := range map[string]time.Time{"": first, "&since=2030-01-01T00:00:00Z": first, "&since=2030-01-03T00:00:00Z": {}} {
		if got := begins(query); !got.Equal(want) {
			t.Errorf("%q: got %v, want %v", query, got, want)
		}
	}
}

func TestRegistrationsHideNoBadEdit(t *testing.T) {
	for _, edit := range []string{
		"monitors: [{name: web, http: {port: 8080, path: /helthz}}]",
		"pools: [{name: web-eu, monitor: wrong, endpoints: [{name: a, address: 198.51.100.1}]}]",
	} {
		r := newStatusRig(t)
		r.merge("monitors: [{name: wrong, tcp: {port: 81}}]\nservices: [{name: www.example.com, steer: {pool: web-eu}}]")
		r.merge(edit)
		want := fmt.Sprint("meridian undo ", r.node.State().Revision)

		r.register(1)
		r.register(2)
		r.call("DELETE", "/pools/web-eu/endpoints/i-1", "").wantStatus(200)
		r.failAll()
		if p := r.status().Problems[0]; p.Command != want {
			t.Errorf("after %s, want %s, got %+v", edit, want, p)
		}
	}
}
