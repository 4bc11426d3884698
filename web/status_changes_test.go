package web_test

import (
	"fmt"
	"strings"
	"testing"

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
