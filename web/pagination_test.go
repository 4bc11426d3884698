package web_test

import (
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// listed returns the IDs in a list, followed by "..." if it has more.
func listed(r *rig, path string) string {
	list := decode[struct {
		Items []struct{ ID string }
		More  bool
	}](r.call("GET", path, "").wantStatus(200))

	var ids []string
	for _, v := range list.Items {
		ids = append(ids, v.ID)
	}
	if list.More {
		ids = append(ids, "...")
	}
	return strings.Join(ids, " ")
}

func TestDrillListsAreFiltered(t *testing.T) {
	r := newLoadedRig(t)
	for _, plan := range []string{"a", "b"} {
		r.send("PUT", "/drill-plans/"+plan, `{"name":"`+plan+`","evacuate":["pool/web-eu"]}`).wantStatus(201)
	}

	state := *r.node.State()
	state.Drills = state.Drills.Copy()
	state.Reports = state.Reports.Copy()
	state.Reports.Set("f1", policy.EvacuationReport{ID: "f1", Kind: "failover", Result: "recovered", Targets: []string{}})
	for i, v := range []struct {
		plan, phase string
		reached     units.Duration
	}{{"b", "done", 1e9}, {"a", "done", 1e9}, {"deleted", "done", 1e9}, {"a", "aborted", 0}, {"a", "holding", 0}} {
		at := int64(i + 1)
		run := policy.Drill{
			ID: fmt.Sprint("d", at), Plan: policy.DrillPlan{Name: v.plan}, Phase: v.phase, CreatedAt: at, ExpiresAt: at,
			Timeline: []policy.DrillNote{{At: at, Phase: v.phase, Text: "a note"}},
		}
		if v.phase != "holding" {
			run.EndedAt = at
			state.Reports.Set(run.ID, policy.EvacuationReport{
				ID: run.ID, Kind: "drill", Plan: v.plan, Result: v.phase, Reached: v.reached, Targets: []string{}, At: policy.EvacuationTimes{Ended: at},
			})
		}
		state.Drills.Set(run.ID, run)
	}
	r.node.SetState(&state)

	for path, want := range map[string]string{
		"/drills":                            "d5 d4 d3 d2 d1",
		"/drills?limit=0&open=false":         "d5 d4 d3 d2 d1",
		"/drills?open=true":                  "d5",
		"/drills?plan=a&limit=2":             "d5 d4 ...",
		"/drills?plan=a&limit=3":             "d5 d4 d2",
		"/drills?latest=true":                "d5 d1",
		"/reports":                           "d4 d3 d2 d1 f1",
		"/reports?kind=failover":             "f1",
		"/reports?latest=true&measured=true": "d2 d1",
		"/reports?from=d3&limit=2":           "d3 d2 ...",
		"/reports?from=gone":                 "",
	} {
		if got := listed(r, path); got != want {
			t.Errorf("%s lists %q, want %q", path, got, want)
		}
	}

	for path, want := range map[string]int{"/drills": 1, "/drills?brief=true": 0} {
		if got := decode[api.DrillList](r.call("GET", path, "")).Items[0].Timeline; len(got) != want {
			t.Errorf("%s has the timeline %v", path, got)
		}
	}

	r.unchecked = true
	for _, path := range []string{"/drills?limit=-1", "/drills?limit=x", "/drafts?open=maybe", "/reports?kind=x", "/windows?plan=a"} {
		r.call("GET", path, "").wantStatus(400)
	}
}

func TestOpenListsLeaveOutClosedItems(t *testing.T) {
	r := newLoadedRig(t)
	const draft = `{"title":"t","changes":[{"putObject":{"service":{"name":"api.example.com","steer":{"pool":"web-eu"}}}}]}`
	open := decode[api.DraftWritten](r.send("POST", "/drafts", draft).wantStatus(201)).Id
	closed := decode[api.DraftWritten](r.send("POST", "/drafts", draft).wantStatus(201)).Id
	r.call("DELETE", "/drafts/"+closed, "").wantStatus(200)
	if got := listed(r, "/drafts?open=true"); got != open {
		t.Errorf("the open drafts are %q, want %s", got, open)
	}

	r.drain(`{"target":"pool/web-eu","action":"drain","reason":"test"}`).wantStatus(201)
	windows := func(query string) int {
		return len(decode[api.DepartureList](r.call("GET", "/windows"+query, "")).Items)
	}
	if windows("?open=true") == 0 {
		t.Error("a new drain has no open window")
	}

	later := func() time.Time { return webtest.Start.Add(time.Hour) }
	server := httptest.NewServer(web.New(web.Config{Node: r.node, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry(), Now: later}))
	defer server.Close()

	r.url = server.URL
	if open, all := windows("?open=true"), windows(""); open > 0 || all == 0 {
		t.Errorf("after an hour, %d of %d windows are open", open, all)
	}
}
