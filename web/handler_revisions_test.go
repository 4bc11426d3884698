package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

const mediaYAML, mediaJSON = "application/yaml", "application/json"

func (r *rig) putConfig(doc string, headers ...string) response {
	return r.call("PUT", "/config?merge=true", doc, append([]string{"Content-Type", mediaYAML}, headers...)...)
}

// servedContent returns the configuration, the zone and some answers as text: everything that a rollback must restore.
func (r *rig) servedContent() string {
	r.t.Helper()
	all := string(r.call("GET", "/config", "", "Accept", mediaYAML).wantStatus(200).body) + string(r.call("GET", "/zones/example.com", "", "Accept", "text/dns").wantStatus(200).body)
	for _, client := range []string{"91.10.0.1", "8.8.8.8", "1.0.64.1"} {
		for _, name := range []string{"www.example.com", "n7.example.com"} {
			e := decode[api.Explanation](r.call("GET", "/explain?name="+name+"&type=A&client="+client, "").wantStatus(200))
			all += fmt.Sprintf("\n%s %s %+v %d %d", name, client, e.Distribution, e.Ttl, e.Scope)
		}
	}
	return all
}

func TestRollbackOf100ChangesIsExact(t *testing.T) {
	r := newLoadedRig(t)
	r.putConfig("regions: [{name: before, place: {iata: LHR}}]").wantStatus(200)
	rev := r.node.State().Revision
	before := r.servedContent()

	for i := range 100 {
		switch i % 5 {
		case 0:
			r.putConfig(fmt.Sprintf("regions: [{name: r%d, place: {iata: JFK}}]", i)).wantStatus(200)
		case 1:
			r.putConfig(fmt.Sprintf("services: [{name: www.example.com, ttl: %d, steer: {pool: web-eu}}]", 30+i)).wantStatus(200)
		case 2:
			r.call("PUT", fmt.Sprintf("/zones/example.com/rrsets/n%d.example.com/A", i), fmt.Sprintf(`{"ttl":60,"records":["192.0.2.%d"]}`, i), "Content-Type", mediaJSON).wantStatus(201)
		case 3:
			r.call("PUT", fmt.Sprintf("/zones/z%d.example", i), fmt.Sprintf("@ 60 SOA ns.z. h.z. 1 2 3 4 5\n@ 60 NS ns.z%d.example.\nns 60 A 192.0.2.1\n", i), "Content-Type", "text/dns").wantStatus(201)
		case 4:
			r.call("DELETE", fmt.Sprintf("/zones/z%d.example", i-1), "").wantStatus(200)
		}
	}

	if r.servedContent() == before {
		t.Fatal("nothing has changed")
	}

	plan := decode[api.ConfigResult](r.call("POST", fmt.Sprintf("/revisions/%d/rollback?dryRun=true&force=true", rev), "").wantStatus(200))
	if !plan.DryRun || len(plan.Changes) < 20 || len(plan.Effects) == 0 {
		t.Errorf("the plan: %+v", plan)
	}

	unforced := decode[api.ConfigResult](r.call("POST", fmt.Sprintf("/revisions/%d/rollback?dryRun=true", rev), "").wantStatus(200)) // a preview needs no force
	if len(unforced.Changes) != len(plan.Changes) || !strings.Contains(strings.Join(unforced.Warnings, "\n"), "this would delete") {
		t.Errorf("the plan without force: %+v", unforced)
	}

	r.call("POST", fmt.Sprintf("/revisions/%d/rollback", rev), "").wantProblem(409, "unsafe")
	r.call("POST", fmt.Sprintf("/revisions/%d/rollback?force=true", rev), "", "If-Match", `"3"`).wantProblem(412, "stale")
	done := decode[api.ConfigResult](r.call("POST", fmt.Sprintf("/revisions/%d/rollback?force=true", rev), "", "X-Reason", "back to before").wantStatus(200))
	if got := r.servedContent(); got != before {
		t.Errorf("after the rollback:\n%s\nwant\n%s", got, before)
	}
	if done.Revision != r.node.State().Revision || done.Revision < rev+100 {
		t.Errorf("it made revision %d", done.Revision)
	}

	page := decode[api.RevisionPage](r.call("GET", "/revisions?limit=2", "").wantStatus(200))
	if v := page.Items[0]; v.Kind != "revision.rollback" || v.Reason != "back to before" || v.ActorName != "bootstrap" || page.Next != page.Items[1].Revision {
		t.Errorf("the revisions are %+v, want bootstrap's rollback first, with its reason, and Next at the second",
			page)
	}
	if text := r.call("GET", fmt.Sprintf("/revisions/%d/config", rev), "", "Accept", mediaYAML).wantStatus(200).body; !strings.HasPrefix(before, string(text)) {
		t.Errorf("the document of revision %d:\n%s", rev, text)
	}
}

// A write based on a read from 40 changes ago is rejected (I-03).
func TestADelayedWriteIsRefused(t *testing.T) {
	r := newLoadedRig(t)
	read := r.call("GET", "/config", "", "Accept", mediaYAML).wantStatus(200)
	for i := range 40 {
		r.putConfig(fmt.Sprintf("services: [{name: www.example.com, ttl: %d, steer: {pool: web-eu}}]", 30+i)).wantStatus(200)
	}

	before := r.servedContent()
	r.call("PUT", "/config", string(read.body), "Content-Type", mediaYAML, "If-Match", read.header.Get("ETag")).wantProblem(412, "stale")
	if r.servedContent() != before {
		t.Error("the refused write changed something")
	}
}

func TestRevisionDiffs(t *testing.T) {
	r := newLoadedRig(t)
	first := r.node.State().Revision
	r.putConfig("services: [{name: www.example.com, ttl: 77, steer: {pool: web-eu}}]", "X-Reason", "slower").wantStatus(200)
	r.call("PUT", "/zones/example.com/rrsets/n7.example.com/A", `{"ttl":60,"records":["192.0.2.7","192.0.2.8"]}`, "Content-Type", mediaJSON).wantStatus(201)

	diff := decode[api.RevisionDiff](r.call("GET", fmt.Sprintf("/revisions/%d", first+1), "").wantStatus(200))
	if diff.Revision.Reason != "slower" || len(diff.Changes) == 0 || diff.Changes[0].Object != "service/www.example.com" {
		t.Errorf("the diff is %+v, want a change of service/www.example.com with the reason \"slower\"", diff)
	}

	diff = decode[api.RevisionDiff](r.call("GET", fmt.Sprintf("/revisions/%d", first+2), "").wantStatus(200))
	if want := (api.Edit{Op: "add", Object: "zone/example.com", Field: "n7.example.com A", New: "60 192.0.2.7 | 192.0.2.8"}); len(diff.Changes) != 1 || diff.Changes[0] != want {
		t.Errorf("the diff is %+v, want only the edit %+v", diff, want)
	}

	both := decode[api.RevisionDiff](r.call("GET", fmt.Sprintf("/revisions/%d?from=%d", first+2, first), "").wantStatus(200))
	if len(both.Changes) < 2 || both.From != first || both.To != first+2 {
		t.Errorf("the diff is %+v, want both changes, from revision %d to %d", both, first, first+2)
	}

	r.call("GET", "/revisions/9999", "").wantProblem(404, "not-found")
	r.call("GET", "/revisions/x", "").wantProblem(400, "bad-request")
	r.call("GET", "/revisions?limit=0x", "").wantProblem(400, "bad-request")
	r.call("GET", "/revisions?limit=5000", "").wantProblem(400, "bad-request")
}

// A plan counts the static records whose answers change, but not the SOA serial.
func TestPlansCountRecords(t *testing.T) {
	r := newLoadedRig(t)
	first := r.node.State().Revision
	for i, c := range []struct {
		method, body string
		records      int // changed by rolling back all edits so far
	}{
		{"PUT", `{"ttl":60,"records":["192.0.2.7","192.0.2.8"]}`, 2},
		{"PUT", `{"ttl":60,"records":["192.0.2.8","192.0.2.9","192.0.2.10"]}`, 3},
		{"DELETE", "", 0},
	} {
		r.call(c.method, "/zones/example.com/rrsets/n7.example.com/A", c.body, "Content-Type", mediaJSON)
		plan := decode[api.ConfigResult](r.call("POST", fmt.Sprintf("/revisions/%d/rollback?dryRun=true", first), "").wantStatus(200))
		if plan.Records != c.records || len(plan.Effects) > 0 {
			t.Errorf("after change %d: %d records, want %d; %d services", i+1, plan.Records, c.records, len(plan.Effects))
		}
	}
}

// On a canary node, a plan compares a change with the configuration, not with the draft being served.
func TestPlanOnCanaryNode(t *testing.T) {
	r := newLoadedRig(t)
	first := r.node.State()
	const elsewhere = `{"services":[{"name":"www.example.com","ttl":30,"steer":{"pool":"web-eu"}}]}`
	r.putConfig(elsewhere).wantStatus(200)
	r.node.Canary = r.node.State()
	r.call("POST", fmt.Sprintf("/revisions/%d/rollback", first.Revision), "").wantStatus(200)

	plan := decode[api.ConfigResult](r.call("PUT", "/config?merge=true&dryRun=true", elsewhere, "Content-Type", mediaYAML).wantStatus(200))
	if len(plan.Effects) != 1 || plan.Effects[0].Moved == 0 {
		t.Errorf("it says that nobody is sent elsewhere: %+v", plan.Effects)
	}

	r.call("POST", "/drafts", `{"title":"elsewhere","changes":[{"config":{"merge":true,"document":`+elsewhere+`}}]}`, "Content-Type", mediaJSON).wantStatus(201)
	for _, draft := range r.node.State().Drafts.All {
		reach := decode[api.Answers](r.call("GET", "/answers?service=www.example.com&draft="+draft.ID, "").wantStatus(200))
		if reach.Difference.Moved == 0 {
			t.Errorf("so does the draft: %+v", reach.Difference)
		}
	}
}

func TestHistoryMarksScheduledControls(t *testing.T) {
	for body, want := range map[string]bool{drainUSEast: false, strings.Replace(drainUSEast, "expiresIn", "startsIn", 1): true} {
		r := newLoadedRig(t)
		r.drain(body).wantStatus(201)
		for _, path := range []string{"/revisions", "/audit"} {
			if got := decode[api.RevisionPage](r.call("GET", path, "").wantStatus(200)).Items[0]; got.Scheduled != want {
				t.Errorf("%s after %s: %+v", path, body, got)
			}
		}
	}
}
