package web_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// signalStatuses returns the name and status of each signal in l.
func signalStatuses(l api.SignalList) (list []string) {
	for _, v := range l.Items {
		list = append(list, v.Name+" "+string(v.Status))
	}
	return list
}

func TestSignalRoundTrip(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State()
	const body = `{"status":"down","maxAge":"5m","reason":" error budget is spent "}`
	w := decode[api.SignalWritten](r.send("PUT", "/signals/billing-ok", body, "Idempotency-Key", "k").wantStatus(200))
	v, _ := r.node.State().Signals.Get("billing-ok")
	if w.Revision != before.Revision || r.node.State().Revision != before.Revision || r.node.State().ConfigRevision != before.ConfigRevision || w.StaleAt.UnixNano() != v.At+int64(5*time.Minute) {
		t.Errorf("it is answered with %+v after revision %d", w, before.Revision)
	}
	if len(w.Warnings) != 1 || !strings.Contains(w.Warnings[0], "no monitor uses signal billing-ok yet") {
		t.Errorf("warnings %q", w.Warnings)
	}
	if again := decode[api.SignalWritten](r.send("PUT", "/signals/billing-ok", body, "Idempotency-Key", "k").wantStatus(200)); !again.Replayed || again.Index != w.Index {
		t.Errorf("the retry gave %+v", again)
	}

	got := decode[api.Signal](r.call("GET", "/signals/billing-ok", "").wantStatus(200))
	if got.Name != "billing-ok" || got.Status != "down" || got.Reason != "error budget is spent" || got.Actor == "" || got.MaxAge != "5m0s" || got.StaleAt.Sub(got.At) != 5*time.Minute {
		t.Errorf("the signal is %+v, want billing-ok down, with its reason and actor, and stale after 5m", got)
	}

	w = decode[api.SignalWritten](r.send("PUT", "/signals/a", `{"status":"up"}`).wantStatus(200))
	if v, _ := r.node.State().Signals.Get("a"); v.MaxAge != policy.DefaultSignalAge || w.StaleAt.UnixNano() != v.StaleAt() {
		t.Errorf("without a maximum age it is %+v", v)
	}
	if got := signalStatuses(decode[api.SignalList](r.call("GET", "/signals", "").wantStatus(200))); !slices.Equal(got, []string{"a up", "billing-ok down"}) {
		t.Errorf("the list is %q", got)
	}

	r.call("DELETE", "/signals/a", "").wantStatus(200)
	r.call("DELETE", "/signals/a", "").wantProblem(404, "not-found")
	r.call("GET", "/signals/a", "").wantProblem(404, "not-found")
	if got := signalStatuses(decode[api.SignalList](r.call("GET", "/signals", "").wantStatus(200))); !slices.Equal(got, []string{"billing-ok down"}) {
		t.Errorf("the list is %q", got)
	}
}

func TestInvalidSignalsAreRefused(t *testing.T) {
	r := newLoadedRig(t)
	p := r.send("PUT", "/signals/a", `{"status":"unknown",
"maxAge":"1ms","reason":"a\nb"}`).wantProblem(422, "invalid")
	if want := []string{"/status", "/reason", "/maxAge"}; !slices.Equal(pointersOf(p), want) || p.Problems[2].Line != 2 {
		t.Errorf("the mistakes are at %q, want %q: %+v", pointersOf(p), want, p.Problems)
	}

	for _, body := range []string{`{}`, `{"status":"sideways"}`, `{"status":"up","since":1}`, `{"status":"up","maxAge":"721h"}`, fmt.Sprintf(`{"status":"up","reason":%q}`, strings.Repeat("x", 201))} {
		r.send("PUT", "/signals/a", body).wantProblem(422, "invalid")
	}

	r.send("PUT", "/signals/a%20b", `{"status":"up"}`).wantProblem(422, "invalid")
	r.send("PUT", "/signals/"+strings.Repeat("x", 64), `{"status":"up"}`).wantProblem(422, "invalid")
	r.call("PUT", "/signals/a", `x`, "Content-Type", "text/plain").wantProblem(415, "unsupported-media")

	for _, call := range []string{"GET /signals", "GET /signals/a", "PUT /signals/a", "DELETE /signals/a"} {
		method, path, _ := strings.Cut(call, " ")
		r.callRaw(method, "/api/v1"+path, `{"status":"up"}`, "Content-Type", asJSON).wantProblem(401, "unauthenticated")
	}

	if n := r.node.State().Signals.Len(); n != 0 {
		t.Errorf("%d signals after refusals", n)
	}
}

// Health shows a signal in place of the vantages' reports, and a signal that was never set causes a warning.
func TestSignalInHealth(t *testing.T) {
	r := newLoadedRig(t)
	doc := `{"monitors":[{"name":"billing","signal":{"name":"billing-ok","whenStale":"down"}}],"pools":[{"name":"web-eu","region":"eu-central","monitor":"billing","endpoints":[{"name":"a","address":"198.51.100.1"}]}]}`
	c := decode[api.ConfigResult](r.send("PUT", "/config?merge=true", doc).wantStatus(200))
	if !slices.ContainsFunc(c.Warnings, func(w string) bool {
		return strings.HasPrefix(w, "monitor billing: signal billing-ok has never been set, so its servers follow whenStale: down")
	}) {
		t.Errorf("warnings %q", c.Warnings)
	}

	check := func() api.CheckHealth {
		h := decode[api.EndpointHealth](r.call("GET", "/health/web-eu/a", "").wantStatus(200))
		if len(h.Checks) != 1 || len(h.Checks[0].Reports) != 1 {
			t.Fatalf("the health of web-eu/a is %+v, want one check with one report", h)
		}
		return h.Checks[0]
	}
	if v := check().Reports[0]; v.Vantage != "signal/billing-ok" || v.Status != "unknown" || v.Fresh || v.Error != "never given; whenStale: down" {
		t.Errorf("the report of a signal that was never given is %+v, want it unknown and stale, and saying so", v)
	}

	r.send("PUT", "/signals/billing-ok", `{"status":"up","reason":"all paid"}`).wantStatus(200)
	r.node.RecordVerdicts(policy.VerdictChange{Check: "web-eu/a@billing", Status: policy.Up, Ballots: []policy.Ballot{{Vantage: "signal/billing-ok", Status: policy.Up, Error: "all paid"}}, Ramp: 100})
	c2 := check()
	if v := c2.Reports[0]; v.Status != "up" || !v.Fresh || v.Error != "all paid" {
		t.Errorf("the signal's report is %+v, want it up and fresh, with the reason \"all paid\"", v)
	}
	if v := c2.Verdict; v.Status != "up" || len(v.Ballots) != 1 || v.Ballots[0].Vantage != "signal/billing-ok" || v.Ballots[0].Error != "all paid" {
		t.Errorf("the verdict is %+v, want it up by the signal's ballot alone, with the reason \"all paid\"", v)
	}
}
