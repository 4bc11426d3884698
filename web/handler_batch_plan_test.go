package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestPlanChangesPreviewsUnderAReviewRule(t *testing.T) {
	r := newLoadedRig(t)
	r.node.AddToken("reviewer", "second", "editor")
	r.putConfig("reviewRules: [{name: two, kinds: [service]}]").wantStatus(200)
	index := r.node.State().Index
	body := `{"changes":[` + zoneChange("example.org", 1, "") + "," + strings.Replace(serviceChange("www", 30), ".com", ".org", 1) + `]}`
	r.send("POST", "/changes/plan", body).wantStatus(200).mentions("zone/example.org", `"service": "www.example.org"`, "review rule")

	p := r.send("POST", "/changes/plan", strings.Replace(body, "web-eu", "missing", 1)).wantProblem(422, "invalid")
	if got := p.Problems[0].Pointer; got != "/changes/1/putObject/service/steer/pool" {
		t.Errorf("pointer %s", got)
	}
	if r.node.State().Index != index {
		t.Error("a preview was written to the log")
	}
	r.send("POST", "/changes", body).wantProblem(409, "unsafe")
}

func TestDraftHealthSeparatesUnknownFromDown(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetVerdict("web-eu/a@web", policy.Down)
	const service = `{"name":"www.example.com","steer":{"failover":[{"pool":"web-eu"},{"pool":"web-us-east"}]}}`
	id := decode[api.DraftWritten](r.send("POST", "/drafts", `{"title":"t","changes":[{"putObject":{"service":`+service+`}}]}`).wantStatus(201)).Id
	r.call("GET", "/drafts/"+id, "").wantStatus(200).mentions(`"draftDown": 1`, `"draftUnknown": 2`)
}
