package web_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestAnswersByCountry(t *testing.T) {
	r := newLoadedRig(t)
	for _, check := range []string{"web-eu/a@web", "web-us-east/a@web", "web-us-east/b@web"} {
		r.node.SetVerdict(check, policy.Up)
	}

	share := func(a api.Answers, region string) (p float64) {
		for _, g := range a.Regions {
			if g.Region == region {
				p += g.Probability
			}
		}
		return p
	}

	ask := func(query string) api.Answers {
		return decode[api.Answers](r.call("GET", "/answers"+query, "").wantStatus(200))
	}

	now := ask("?service=WWW.example.com.")
	if eu := share(now, "eu-central"); eu < 0.1 || eu > 0.9 || len(now.Countries) < 200 || now.Type != "A" || now.Difference.Moved != 0 {
		t.Errorf("now: %+v", now.Regions)
	}

	without := ask("?service=www.example.com&assume=down:region/eu-central")
	if share(without, "us-east") < 0.999 || without.Difference.Moved < share(now, "eu-central")-0.05 || len(without.Assumed) != 1 {
		t.Errorf("without eu-central: %+v, moved %v", without.Regions, without.Difference.Moved)
	}

	r.send("POST", "/drafts", `{"title":"t","changes":[{"deleteObject":{"object":"service/www.example.com"}},{"putObject":{"service":{"name":"api.example.com","steer":{"pool":"web-eu"}}}}]}`).wantStatus(201)
	var draft string
	for _, v := range r.node.State().Drafts.All {
		draft = v.ID
	}

	if next := ask("?service=api.example.com&draft=" + draft); share(next, "eu-central") < 0.999 || next.Difference.Moved < 0.999 || next.Draft != draft {
		t.Errorf("by the draft: %+v", next)
	}

	r.call("GET", "/answers?service=www.example.com&draft="+draft, "").wantProblem(404, "not-found")
	if all := ask("?draft=" + draft); all.Services != 1 || share(all, "eu-central") < 0.999 {
		t.Errorf("all by the draft: %+v", all.Regions)
	}
	if all := ask(""); all.Services != 1 || math.Abs(share(all, "us-east")-share(now, "us-east")) > 1e-9 || len(all.Endpoints) != 0 {
		t.Errorf("all: %+v", all.Regions)
	}

	r.send("DELETE", "/drafts/"+draft, "").wantStatus(200)
	r.call("GET", "/answers?draft="+draft, "").wantProblem(409, "conflict")
	r.call("GET", "/answers?draft=none", "").wantProblem(404, "not-found")
	r.call("GET", "/answers?service=api.example.com", "").wantProblem(404, "not-found")
	r.call("GET", "/answers?service=a..b", "").wantProblem(400, "bad-request")
	r.call("GET", "/answers?service=www.example.com&type=NONSENSE", "").wantProblem(400, "bad-request")
	r.call("GET", "/answers?service=www.example.com&type=MX", "").wantProblem(422, "invalid")
	r.call("GET", "/answers?service=www.example.com&assume=nonsense", "").wantProblem(422, "invalid")
	r.call("GET", "/answers?assume=down:region/us-east", "").wantProblem(400, "bad-request")
}

func TestAnswersUnderAssumptionsNameTheRegionsThatLoseTheirClients(t *testing.T) {
	r := newLoadedRig(t)
	r.putConfig(`
regions: [{name: us}, {name: eu}]
monitors: [{name: m, tcp: {port: 80}}]
pools:
  - {name: us, region: us, monitor: m, minAvailable: 2, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}
  - {name: eu, region: eu, endpoints: [{name: a, address: 192.0.2.3}]}
services:
  - {name: www.example.com, steer: {weighted: [{pool: us}, {pool: eu}]}}
`).wantStatus(200)
	r.node.SetVerdict("us/a@m", policy.Up)
	r.node.SetVerdict("us/b@m", policy.Up)

	for assume, want := range map[string]string{
		"down:endpoint/us/a":   "0.5 [{us down}] []",
		"drain:region/us":      "0.5 [{us drained}] []",
		"down:region/eu":       "0.0 [] [endpoint/eu/a]",
		"force-down:region/eu": "0.5 [{eu down}] []",
	} {
		a := decode[api.Answers](r.call("GET", "/answers?service=www.example.com&assume="+assume, "").wantStatus(200))
		if got := fmt.Sprintf("%.1f %v %v", a.Difference.Moved, a.Vacated, a.Unmonitored); got != want {
			t.Errorf("%s: got the moved share, vacated regions and unmonitored endpoints %s, want %s", assume, got, want)
		}
	}
}
