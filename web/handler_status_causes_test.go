package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

func TestHeadlineCountsEveryKindOfOutage(t *testing.T) {
	r := newStatusRig(t)
	r.merge("services: [{name: new.example.com, steer: {pool: web-eu}, lastResort: nodata}]")
	r.failAll()

	if got := r.status(); got.Services.Down != 2 || !strings.HasSuffix(got.Headline, "2 services are down") {
		t.Errorf("want both services in the headline, got %+v", got)
	}
}

func TestStatusOfAnExclusivePool(t *testing.T) {
	r := newStatusRig(t)
	r.merge(`
monitors: [{name: web, tcp: {port: 80}, exclusive: true}]
services: [{name: www.example.com, steer: {pool: web-us-east}}]`)
	down := policy.Verdict{Check: "web-us-east/b@web", Status: policy.Down, Since: 1}
	r.node.RecordVerdicts(policy.VerdictChange{Verdict: down})
	if p := r.status().Problems[0]; p.Kind != "down" || !p.Since.IsZero() {
		t.Errorf("want a dead standby without a time, got %+v", p)
	}

	r.fail("web-us-east/a")
	r.node.HoldVerdict("web-us-east/a@web", policy.WaitsForRival, "endpoint/web-us-east/b")
	r.node.HoldVerdict("web-us-east/b@web", policy.WaitsForRival, "endpoint/web-us-east/a")
	got := r.status().Problems
	if !strings.Contains(got[0].Cause, "exclusive") || !strings.HasPrefix(got[1].Next, assess.TieRemedy) {
		t.Errorf("want the tie and its remedy, got %+v", got)
	}
}

func TestStatusSaysWhyDrainedServersAreDown(t *testing.T) {
	r := newStatusRig(t)
	r.drain(`{"target":"region/us-east","action":"drain","reason":"new switches"}`).wantStatus(201)
	if got, want := r.status().Problems[0].Cause, "new switches; set by "; !strings.HasPrefix(got, want) {
		t.Errorf("while the servers work, the cause is %q, want it to begin with %q", got, want)
	}

	r.fail("web-us-east/b")
	if got, want := r.status().Problems[0].Cause, "connection refused; new switches; set by "; !strings.HasPrefix(got, want) {
		t.Errorf("after a failure, the cause is %q, want it to begin with %q", got, want)
	}
}

func TestDrainNotesADepletedDestination(t *testing.T) {
	r := newStatusRig(t)
	r.merge(`
pools: [{name: few, monitor: web, endpoints: [{name: a, address: 192.0.2.21}, {name: b, address: 192.0.2.22}, {name: c, address: 192.0.2.23}]}]
services: [{name: www.example.com, steer: {failover: [{pool: web-eu}, {pool: few}]}}]`)
	r.node.SetVerdict("few/a@web", policy.Up)
	r.drain(`{"target":"pool/web-eu","action":"drain","reason":"r"}`).wantStatus(201)
	r.fail("few/b", "few/c")

	snap, err := r.node.Snapshot()
	if err != nil {
		t.Fatal(err)
	}

	var facts tail.Facts
	assess.Of(snap, 0).AddDrainFacts(&facts, []string{"endpoint/web-eu/a"})
	if len(facts.Notes) != 1 || !strings.Contains(facts.Notes[0], "pool few") || facts.Obstacles != nil || facts.Caveats != nil {
		t.Errorf("want only a note about pool few, got %+v", facts)
	}
}
