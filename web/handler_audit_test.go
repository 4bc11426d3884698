package web_test

import (
	"strings"
	"testing"
	"time"

	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/url"

	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestBackupIsAudited(t *testing.T) {
	r := newLoadedRig(t)
	r.call("POST", "/backup", "", "X-Passphrase", "a long enough phrase", "X-Reason", "move").wantStatus(200)
	e := decode[api.AuditPage](r.send("GET", "/audit", "").wantStatus(200)).Items[0]
	if e.Kind != "backup.create" || e.Actor == "" || e.Reason != "move (credentials under a passphrase)" {
		t.Errorf("the newest entry is %+v", e)
	}
}

func TestStepDownIsAuditedOnce(t *testing.T) {
	r := newLoadedRig(t)
	for range 2 {
		r.call("POST", "/cluster/step-down?to=ns2", "", "Idempotency-Key", "one", "X-Reason", "maintenance").wantStatus(200)
	}
	r.call("POST", "/cluster/step-down?to=ns1", "").wantStatus(200) // it leads already

	list := decode[api.AuditPage](r.send("GET", "/audit", "").wantStatus(200)).Items
	if e := list[0]; e.Kind != "cluster.step-down" || e.Object != "member/ns2" || e.Actor == "" || e.Reason != "maintenance" || list[1].Kind == e.Kind {
		t.Errorf("the newest entries are %+v", list[:2])
	}
}

func TestOIDCAuditShowsTheMapping(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/secrets/oidc", `{"value":"s3cret"}`).wantStatus(201)
	r.send("PUT", "/access/oidc", oidcSettings("https://id.example.com")).wantStatus(200)
	r.send("PUT", "/access/oidc", oidcSettings("https://other.example.com")).wantStatus(200)
	r.send("DELETE", "/access/oidc", "").wantStatus(200)

	entries := decode[api.AuditPage](r.send("GET", "/audit?object=access/oidc", "").wantStatus(200)).Items
	if len(entries) != 3 {
		t.Fatalf("got %d entries, want 3", len(entries))
	}

	deleted := entries[0].Edits[0]
	changed := entries[1].Edits[0]
	added := entries[2].Edits[0]

	if !strings.Contains(deleted.Old, "other.example.com") || !strings.Contains(changed.Old, "id.example.com") || !strings.Contains(added.New, `"role":"admin"`) {
		t.Errorf("the edits are %+v, %+v and %+v", deleted, changed, added)
	}
}

func TestAuditFiltersAndHashChain(t *testing.T) {
	r := newLoadedRig(t)
	r.drain(`{"target":"region/us-east","action":"drain","reason":"maintenance"}`, "Idempotency-Key", "k1").wantStatus(201)
	r.call("DELETE", "/controls/c9999", "").wantProblem(404, "not-found")
	r.call("PUT", "/secrets/key", `{"value":"CANARY"}`, "Content-Type", mediaJSON).wantStatus(201)
	list := func(query string) []api.AuditEntry {
		t.Helper()
		return decode[api.AuditPage](r.call("GET", "/audit?"+query, "").wantStatus(200)).Items
	}

	e := list("request=k1")
	if len(e) != 1 || e[0].Kind != "control.put" || e[0].Object != "region/us-east" || e[0].Reason != "maintenance" || e[0].From != "127.0.0.1" || e[0].ActorName != "bootstrap" || e[0].Revision == 0 {
		t.Errorf("request k1 has the entries %+v, want only bootstrap's drain of us-east, with reason, address and revision",
			e)
	}
	if e := list("refused=true"); len(e) != 1 || e[0].Object != "control/c9999" || e[0].Refused == "" || e[0].Revision != 0 {
		t.Errorf("the refused entries are %+v, want only that for control/c9999, with a refusal and no revision", e)
	}

	for query, some := range map[string]bool{
		"object=control/": true, "object=pool/web-eu": true, "object=pool/none": false, "kind=secret.put": true, "actor=nobody": false, "since=2200-01-01T00:00:00Z": false,
		"until=2200-01-01T00:00:00Z": true, "before=1": false,
	} {
		if got := len(list(query)) > 0; got != some {
			t.Errorf("%s: some are found: %v", query, got)
		}
	}

	all := string(r.call("GET", "/audit", "", "Accept", "application/x-ndjson").wantStatus(200).body)
	if strings.Contains(all, "CANARY") {
		t.Error("a secret is in the audit")
	}

	prev, n := "", 0
	for text := range strings.Lines(all) {
		var line struct {
			Hash, Prev string
			Entry      json.RawMessage
		}
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatal(err)
		}

		sum := sha256.Sum256([]byte(prev + "\n" + string(line.Entry)))
		n++
		if line.Prev != prev || line.Hash != hex.EncodeToString(sum[:]) {
			t.Fatalf("line %d: %s", n, text)
		}
		prev = line.Hash
	}

	page := decode[api.AuditPage](r.call("GET", "/audit?limit=1", "").wantStatus(200))
	if page.Head.Hash != prev || int(page.Head.Seq) != n || page.Next == 0 {
		t.Errorf("%d entries with the head %s, and %+v", n, prev, page)
	}

	r.call("GET", "/audit?"+url.Values{"since": {"yesterday"}}.Encode(), "").wantProblem(400, "bad-request")
	r.call("GET", "/audit?refused=maybe", "").wantProblem(400, "bad-request")
}

// addUpdates appends n dynamic updates from the given time to the audit log.
func (r *rig) addUpdates(n int, at time.Time) {
	state := r.node.State().Clone()
	for range n {
		state.AppendAudit(auditlog.Entry{Actor: "tsig/dhcp", Kind: "zone.update", Clock: at.UnixNano()})
	}
	r.node.SetState(state)
}

func TestStatusNotesAuditFlood(t *testing.T) {
	r := newLoadedRig(t)
	check := func(when string, want bool) {
		t.Helper()
		advice := strings.Join(problemsOfKind(r.status(), "set-up"), "\n")
		if got := strings.Contains(advice, "reach back only 5 hours (most are by tsig/dhcp)"); got != want || strings.Contains(advice, "reach back") != want {
			t.Errorf("%s: got %q, want a note on the audit log: %v", when, advice, want)
		}
	}

	check("in a new cluster", false)
	r.addUpdates(auditlog.MaxEntries/5, webtest.Start.Add(-5*time.Hour))
	check("at a slow pace", false)
	r.addUpdates(auditlog.MaxEntries/5, webtest.Start.Add(-time.Hour))
	check("at a fast pace", true)
}

func TestChangesOutlastAuditFlood(t *testing.T) {
	const path = "/zones/example.com/rrsets/new.example.com/A"
	r := newLoadedRig(t)
	r.send("PUT", path, `{"ttl":60,"records":["192.0.2.1"]}`).wantStatus(201)
	r.send("PUT", path, `{"ttl":60,"records":["192.0.2.2"]}`, "X-Reason", "moved").wantStatus(200)
	r.addUpdates(2*auditlog.MaxEntries, webtest.Start)

	newest := func() api.AuditEntry {
		t.Helper()
		page := decode[api.AuditPage](r.send("GET", "/audit?object=zone/example.com&limit=1", "").wantStatus(200))
		if len(page.Items) != 1 || page.Items[0].Reason != "moved" || page.Next != page.Items[0].Seq || page.BeginsAt.IsZero() {
			t.Fatalf("got %+v, want the second change, a next page, and where the complete log begins", page)
		}
		return page.Items[0]
	}
	if edits := newest().Edits; !strings.Contains(edits[0].Old, "192.0.2.1") || !strings.Contains(edits[0].New, "192.0.2.2") {
		t.Errorf("got %+v, want the old and the new address", edits)
	}

	// The records have changed again, in an entry that is gone.
	before := r.node.State()
	r.send("DELETE", path, "").wantStatus(200)
	state := r.node.State().Clone()
	state.Audit, state.AuditHead = before.Audit, before.AuditHead
	r.node.SetState(state)
	if edits := newest().Edits; edits[0].Op != "change" || edits[0].New != "" {
		t.Errorf("got %+v, want a change without its new value", edits)
	}
}
