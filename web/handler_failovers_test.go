package web_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	realPlan  = `{"name":"leave","rto":"1m","steps":[{"name":"out","drain":["region/us-east"]},{"name":"promote","webhook":{"url":"https://ops.example.com/"}}]}`
	realStart = `{"plan":"leave","real":true,"reason":"outage"}`
)

// leadDrill commits changes as the leader would.
func leadDrill(r *rig, bodies ...change.Body) {
	for _, body := range bodies {
		if out, err := r.node.Propose(context.Background(), change.Change{Body: body}); err != nil || out.Refused != nil {
			panic(fmt.Sprint(err, out.Refused))
		}
	}
}

// pauseFailover starts the real failover d7, whose webhook fails.
func pauseFailover(r *rig) {
	r.send("PUT", "/drill-plans/leave", realPlan).wantStatus(201)
	r.send("POST", "/drills", realStart).wantStatus(201)
	leadDrill(r, change.StepDrill{ID: "d7"}, change.SettleDrill{ID: "d7"}, change.StepDrill{ID: "d7", Seq: 2})

	if run, _ := r.node.State().Drills.Get("d7"); run.Steps[1].Paused {
		panic(run.Steps[1].Problem)
	}
	leadDrill(r, change.StepDrill{ID: "d7", Seq: 3}, change.SettleDrill{ID: "d7", Step: 2, Problem: "the drill server failed"})
}

func TestFailoverNeedsUnscopedOperator(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/drill-plans/leave", realPlan).wantStatus(201)
	for token, status := range map[string]int{
		`{"name":"a","role":"viewer"}`:                               403,
		`{"name":"b","role":"operator","scopes":["region/us-east"]}`: 403,
		`{"name":"c","role":"operator"}`:                             201,
	} {
		made := decode[api.TokenMade](r.send("POST", "/tokens", token).wantStatus(201))
		r.send("POST", "/drills", realStart, "Authorization", "Bearer "+made.Token).wantStatus(status)
	}
}

func TestFailoverIsNoDrill(t *testing.T) {
	r := newLoadedRig(t)
	pauseFailover(r)
	r.send("GET", "/status", "").wantStatus(200).mentions("failover-paused", "meridian failover show d7")

	r.send("POST", "/drills/d7/abort", "").wantStatus(200)
	r.send("GET", "/drills/d7", "").wantStatus(200).mentions("meridian undrain region/us-east")

	run, _ := r.node.State().Drills.Get("d7")
	leadDrill(r, change.PutReport{Report: drill.RealReport(r.node.State(), &run, drill.Report(&run))})

	for path, want := range map[string]int{
		"/drills": 0, "/reports?kind=drill": 0, "/reports?plan=leave": 0, "/reports?latest=true": 0,
		"/drills?real=true": 1, "/reports": 1, "/reports?kind=failover": 1,
	} {
		if got := len(decode[struct{ Items []any }](r.send("GET", path, "").wantStatus(200)).Items); got != want {
			t.Errorf("%s has %d items, want %d", path, got, want)
		}
	}
}

func TestFailoverStatusWarnsOfOldData(t *testing.T) {
	r := newLoadedRig(t)
	pauseFailover(r)
	r.send("GET", "/status", "").wantStatus(200).mentions("only once it has current data", "failover#return-the-clients")
}

func TestFailoverKeepsQuotedText(t *testing.T) {
	r := newLoadedRig(t)
	pauseFailover(r)
	r.send("GET", "/drills/d7", "").wantStatus(200).mentions("promote failed: the drill server failed", "no time window blocks the failover")
}

func TestFailoverUnderWayWithoutLeader(t *testing.T) {
	r := newLoadedRig(t)
	pauseFailover(r)
	r.node.FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))

	for path, body := range map[string]string{"": realStart, "/d7/retry": "", "/d7/skip": "", "/d7/approve": ""} {
		r.send("POST", "/drills"+path, body).wantStatus(503).mentions("remaining steps by hand")
	}
}

func TestChangesNameAFailoverAndItsStarter(t *testing.T) {
	r := newLoadedRig(t)
	pauseFailover(r)
	r.send("POST", "/drills/d7/abort", "").wantStatus(200)

	run := decode[api.Drill](r.send("GET", "/drills/d7", "").wantStatus(200))
	drained := "failover d7 (leave) drained region/us-east; started by " + run.ActorName
	page := decode[api.RevisionPage](r.send("GET", "/revisions", "").wantStatus(200))
	if !slices.ContainsFunc(page.Items, func(v api.Revision) bool { return v.Summary == drained && v.Reason == "outage" }) {
		t.Errorf("revisions = %+v, want %q with the failover's reason", page.Items, drained)
	}
	r.send("GET", "/audit", "").wantStatus(200).mentions(drained, "started failover d7 (leave)", "failover d7 (leave) paused", "aborted failover d7 (leave)")
}

func TestRestOfAFailoverHasAPreview(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/drill-plans/leave", `{"name":"leave","approvals":1,"evacuate":["region/us-east"]}`).wantStatus(201)
	r.send("POST", "/drills", realStart).wantStatus(201)
	leadDrill(r, change.StepDrill{ID: "d7"})
	r.send("PUT", "/drill-plans/leave", `{"name":"leave","evacuate":["pool/web-eu"]}`).wantStatus(200)

	r.send("GET", "/drill-plans/leave/failover", "").wantStatus(409)
	r.send("GET", "/drill-plans/leave/failover?run=d6", "").wantStatus(404)
	r.send("GET", "/drill-plans/leave/failover?run=d7", "").wantStatus(200).mentions("region/us-east", "moves its clients at once", "no safety rule blocks")
	r.send("GET", "/drills/d7", "").wantStatus(200).mentions("waiting-approval", "waiting for an approval")
}

func TestPreviewNamesTheRefusingRule(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/drill-plans/leave", realPlan).wantStatus(201)
	r.send("PUT", "/safety-rules/keep-all", `{"name":"keep-all","atLeast":{"regions":2}}`).wantStatus(201)

	v := decode[api.Preflight](r.send("GET", "/drill-plans/leave/failover", "").wantStatus(200))
	if got := fmt.Sprint(v.Rules); v.Ok || got != "[keep-all]" {
		t.Errorf("the preview is ok: %v, with the rules %s, want it refused by keep-all", v.Ok, got)
	}
}

func TestIDOfAnotherKindNamesItsCommand(t *testing.T) {
	r := newLoadedRig(t)
	pauseFailover(r)
	leadDrill(r, change.PutReport{Report: policy.EvacuationReport{ID: "f3", Kind: "failover"}})

	r.send("GET", "/drafts/d7", "").wantStatus(404).mentions("d7 is a real failover, so use: meridian failover show d7")
	r.send("POST", "/drills/f3/abort", "").wantStatus(404).mentions("f3 is an automatic failover, so use: meridian failover report f3")
}
