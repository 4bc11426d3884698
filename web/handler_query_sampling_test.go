package web_test

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestQueries(t *testing.T) {
	r := newLoadedRig(t)
	if q := decode[api.QuerySample](r.call("GET", "/queries?wait=20s", "").wantStatus(200)); q.Every != 0 || len(q.Items) != 0 {
		t.Errorf("nobody has turned it on: %+v", q)
	}

	r.node.AddToken("op", "operator-token", policy.RoleOperator)
	r.call("PUT", "/queries", `{"sample":"1/10"}`, "Content-Type", asJSON, "Authorization", "Bearer operator-token").wantProblem(403, "forbidden")
	if q := decode[api.QuerySample](r.send("PUT", "/queries", `{"sample":"1/10"}`).wantStatus(200)); q.Every != 10 || !q.Until.Equal(webtest.Start.Add(10*time.Minute)) {
		t.Errorf("turned on: %+v", q)
	}

	q := decode[api.QuerySample](r.call("GET", "/queries?limit=2&wait=20s", "").wantStatus(200))
	if len(q.Items) != 2 || q.Items[0].Client != "91.10.3.0/24" || q.Sampled != 3 { // sampled by the PUT, the first read and the read after the wait
		t.Errorf("the sample is %+v, want two of three sampled queries, the first from 91.10.3.0/24", q)
	}

	for body, at := range map[string]string{`{"sample":"1/0"}`: "/sample", `{"sample":"1/2000000"}`: "/sample", `{"sample":"10"}`: "/sample", `{"sample":"1/10","for":"2h"}`: "/for", `{}`: "/sample"} {
		if p := r.sendUnchecked("PUT", "/queries", body).wantProblem(422, "invalid"); len(p.Problems) != 1 || p.Problems[0].Pointer != at {
			t.Errorf("PUT /queries %s is refused with %+v, want one problem, at %s", body, p, at)
		}
	}

	for _, query := range []string{"limit=0x", "limit=1001", "limit=-1", "wait=1h", "wait=x"} {
		r.call("GET", "/queries?"+query, "").wantProblem(400, "bad-request")
	}

	if q := decode[api.QuerySample](r.send("PUT", "/queries", `{"sample":"off"}`).wantStatus(200)); q.Every != 0 {
		t.Errorf("turned off: %+v", q)
	}
}
