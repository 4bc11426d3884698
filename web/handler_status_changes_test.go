package web_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestStatusNotesALossUntilItIsUndone(t *testing.T) {
	r := newStatusRig(t)
	r.call("PUT", "/config", "{}", "Content-Type", "application/yaml", "X-Override", "keep-names").wantStatus(200)
	revision := r.node.State().Revision

	got := r.status()
	if !got.Ok || len(got.Problems) != 2 || got.Problems[0].Command != fmt.Sprint("meridian undo ", revision) ||
		!strings.Contains(got.Problems[1].Command, "maxRemoved") {
		t.Fatalf("want a note of the loss and advice to add the rule, got %+v", got)
	}

	r.call("POST", fmt.Sprintf("/revisions/%d/undo", revision), "").wantStatus(200)
	if left := problemsOfKind(r.status(), "names-lost"); len(left) > 0 {
		t.Errorf("after the undo, the status still says %q", left)
	}
}

func TestStatusNamesTheChangeBeforeAnOutage(t *testing.T) {
	r := newStatusRig(t)
	r.merge("monitors: [{name: web, http: {port: 8080, path: /helthz}}]")
	state := r.node.State()
	r.merge("regions: [{name: unrelated}]")
	r.merge("services: [{name: www.example.com, steer: {failover: [{pool: web-eu}, {pool: web-us-east}]}}]")
	r.failAll()

	for _, p := range r.status().Problems[:2] {
		if p.Command != fmt.Sprint("meridian undo ", state.Revision) || !strings.Contains(p.Next, "changed monitor web") {
			t.Errorf("want revision %d to be named, got %+v", state.Revision, p)
		}
		if !strings.HasPrefix(p.Next, "Repair") && !strings.HasPrefix(p.Next, "Bring") {
			t.Errorf("got the advice %q, want the ordinary remedy first", p.Next)
		}
	}
}

// failAll marks every check as down from now.
func (r *rig) failAll() {
	for _, c := range r.node.State().Checks() {
		down := policy.Verdict{Check: c.ID, Status: policy.Down, Since: r.node.State().Clock, Ramp: 100}
		r.node.RecordVerdicts(policy.VerdictChange{Was: policy.Up, Verdict: down})
	}
}

func TestStatusDoesNotAdviseUndoingARepair(t *testing.T) {
	for verb, back := range map[string]uint64{"undo": 0, "rollback": 1} {
		r := newStatusRig(t)
		r.merge("monitors: [{name: web, http: {port: 8080, path: /helthz}}]")
		r.call("POST", fmt.Sprintf("/revisions/%d/%s", r.node.State().Revision-back, verb), "").wantStatus(200)
		r.failAll()

		if p := r.status().Problems[0]; p.Kind != "outage" || p.Revision != 0 {
			t.Errorf("after the %s, want an outage without a revision, got %+v", verb, p)
		}
	}
}

// The reason of such an undo is the draft's title, so only a field of the audit entry marks it.
func TestStatusDoesNotAdviseUndoingADraftedUndo(t *testing.T) {
	r := newStatusRig(t)
	r.merge("monitors: [{name: web, http: {port: 8080, path: /helthz}}]")

	body := fmt.Sprintf(`{"title": "back", "undo": %d}`, r.node.State().Revision)
	r.send("POST", "/drafts", body).wantStatus(201)
	for id := range r.node.State().Drafts.All {
		r.call("POST", "/drafts/"+id+"/publish", "").wantStatus(200)
	}
	r.failAll()

	if p := r.status().Problems[0]; p.Kind != "outage" || p.Revision != 0 {
		t.Errorf("want an outage without a revision, got %+v", p)
	}
}

// failIn marks the checks whose IDs have a prefix as down, from some time after the last change.
func (r *rig) failIn(d time.Duration, prefix string) {
	s := r.node.State()
	for _, c := range s.Checks() {
		if strings.HasPrefix(c.ID, prefix) {
			down := policy.Verdict{Check: c.ID, Status: policy.Down, Since: s.Clock + int64(d), Ramp: 100}
			r.node.RecordVerdicts(policy.VerdictChange{Was: policy.Up, Verdict: down, Host: c.Host})
		}
	}
}

// eastWith returns a document with the pool web-us-east, which has some settings, its endpoint a, and further ones.
func eastWith(settings, endpoints string) string {
	return "pools: [{name: web-us-east, region: us-east, " + settings + ", endpoints: [{name: a, address: 192.0.2.11}, " + endpoints + "]}]"
}

const eastB = "{name: b, address: 192.0.2.12}"

func TestPassedProbesClearAChange(t *testing.T) {
	for name, c := range map[string]struct {
		edit, fails string
		cleared     bool
	}{
		"path":          {"monitors: [{name: web, http: {port: 8080, path: /new}}]", "web-us", true},
		"slow monitor":  {"monitors: [{name: web, http: {port: 8080, path: /new}, interval: 30s}]", "web-us", false},
		"other monitor": {"monitors: [{name: tcp, tcp: {port: 81}}]\n" + eastWith("monitor: tcp", eastB), "web-us", true},
		"added server":  {eastWith("monitor: web", eastB+", {name: c, address: 192.0.2.13}"), "web-us-east/c", true},
		"new address":   {eastWith("monitor: web", "{name: b, address: 192.0.2.13}"), "web-us", false}, // the old one may work
	} {
		for after, want := range map[time.Duration]bool{3 * time.Second: true, 75 * time.Second: !c.cleared} {
			r := newStatusRig(t)
			r.merge(c.edit)
			r.failIn(after, c.fails)

			if p := r.status().Problems[0]; (p.Revision != 0) != want {
				t.Errorf("%s, down after %v: got %q, want an undo: %v", name, after, p.Next, want)
			}
		}
	}
}

func TestStatusNamesARemovalAfterTheFirstFailure(t *testing.T) {
	const onlyEast = "services: [{name: www.example.com, steer: {pool: web-us-east}}]"
	const eastBC = eastB + ", {name: c, address: 192.0.2.13}"

	for name, c := range map[string]struct {
		setup, dead, edit string
		want              bool
	}{
		"last of the service": {onlyEast, "web-us-east/a", eastWith("monitor: web", ""), true},
		"last of the pool":    {"{}", "web-us-east/a", eastWith("monitor: web", ""), true},
		"standby":             {"{}", "web-us-east", onlyEast, true},
		"dead server":         {onlyEast, "web-us-east", eastWith("monitor: web", ""), false},
		"spare server":        {eastWith("monitor: web", eastBC), "web-us-east/a", eastWith("monitor: web", eastB), false},
	} {
		r := newStatusRig(t)
		r.merge(c.setup)
		r.failIn(-time.Hour, c.dead)
		r.merge(c.edit)

		if p := r.status().Problems[0]; (p.Revision == r.node.State().Revision) != c.want {
			t.Errorf("%s: got %q, want an undo: %v", name, p.Next, c.want)
		}
	}
}

func TestHarmlessEditHidesNoBadOne(t *testing.T) {
	for _, edit := range []string{
		"monitors: [{name: web, http: {port: 8080, path: /bad}, rise: %d}]",
		eastWith("monitor: web", "{name: b, address: 192.0.2.13, labels: {build: v%d}}"),
		"services: [{name: www.example.com, steer: {pool: web-us-east}, ttl: 1%d}]",
	} {
		r := newStatusRig(t)
		r.merge(fmt.Sprintf(edit, 1))
		bad := r.node.State().Revision

		r.merge(fmt.Sprintf(edit, 3))
		r.failIn(0, "web-us-east")
		r.merge(fmt.Sprintf(edit, 4))

		want := fmt.Sprintf("in revision %d (edited again in revision %d)", bad, bad+2)
		if p := r.status().Problems[0]; p.Revision != bad || !strings.Contains(p.Next, want) {
			t.Errorf("%s: got %q, want %q", edit, p.Next, want)
		}
	}
}

func TestLaterRecordHidesNoBadDelegation(t *testing.T) {
	r := newStatusRig(t)
	r.send("PUT", "/zones/example.com/rrsets/www.example.com/NS", `{"ttl":300,"records":["ns.example.net."]}`)
	bad := r.node.State().Revision

	r.send("PUT", "/zones/example.com/rrsets/other.example.com/A", `{"ttl":300,"records":["192.0.2.9"]}`)
	if p := r.status().Problems[0]; p.Revision != bad {
		t.Errorf("got %+v, want revision %d", p, bad)
	}
}

func TestSpareServerIsNotMissedDaysLater(t *testing.T) {
	r := newStatusRig(t)
	r.merge(eastWith("monitor: web", eastB+", {name: c, address: 192.0.2.13}"))
	r.failIn(-time.Hour, "web-us-east/a")
	r.merge(eastWith("monitor: web", eastB))
	r.failIn(48*time.Hour, "web-us-east/b")

	if p := r.status().Problems[0]; p.Revision != 0 {
		t.Errorf("got %q, want no undo", p.Next)
	}
}
