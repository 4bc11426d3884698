package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// getAsync sends an authenticated GET in the background and returns a channel for its response.
func getAsync(s *server, path string) <-chan *httptest.ResponseRecorder {
	r := httptest.NewRequest("GET", basePath+path, nil)
	r.Header.Set("Authorization", "Bearer "+webtest.Token)
	done := make(chan *httptest.ResponseRecorder, 1)
	go func() { done <- serve(s, r) }()
	return done
}

// mustApply applies a change, bypassing the API.
func mustApply(t *testing.T, s *server, b change.Body) {
	t.Helper()
	if out, err := s.cfg.Node.Propose(t.Context(), change.Change{Body: b}); err != nil || out.Refused != nil {
		t.Fatalf("proposing %T: error %v, refusal %v", b, err, out.Refused)
	}
}

func putRegion(name string) change.PutConfig {
	return change.PutConfig{Config: policy.Config{Regions: []policy.Region{{Name: name}}}, Merge: true}
}

// expectResponse checks that a response with the given status has arrived or, for status 0, that none has.
func expectResponse(t *testing.T, what string, ch <-chan *httptest.ResponseRecorder, status int) {
	t.Helper()
	synctest.Wait()
	select {
	case w := <-ch:
		if w.Code != status {
			t.Errorf("%s: %d %s, want %d", what, w.Code, w.Body, status)
		}
	default:
		if status != 0 {
			t.Errorf("%s: no answer", what)
		}
	}
}

func TestLongPollWaitsForChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer()
		s.cfg.Registry = nil // each request builds a router, which would register its metrics again
		query := func() string { return fmt.Sprintf("?wait=30s&index=%d", s.cfg.Node.State().Index) }
		config, tokens := getAsync(s, "/config"+query()), getAsync(s, "/tokens"+query())
		expectResponse(t, "nothing happened", config, 0)
		grantToken(t, s, "another", policy.RoleViewer, 0)
		expectResponse(t, "another part of the state changed", config, 0)
		expectResponse(t, "a token was made", tokens, 200)
		mustApply(t, s, putRegion("a"))
		expectResponse(t, "the configuration changed", config, 200)

		late := getAsync(s, "/config"+query())
		time.Sleep(29 * time.Second)
		expectResponse(t, "before the time is over", late, 0)
		time.Sleep(time.Second)
		expectResponse(t, "after the time is over", late, 200)

		expectResponse(t, "an index of before", getAsync(s, fmt.Sprintf("/config?wait=30s&index=%d", s.cfg.Node.State().Index-1)), 200)
		ahead := getAsync(s, fmt.Sprintf("/config?wait=30s&index=%d", s.cfg.Node.State().Index+1)) // an index from a node that is ahead
		mustApply(t, s, putRegion("b"))
		expectResponse(t, "the index that was seen elsewhere", ahead, 0)
		mustApply(t, s, putRegion("c"))
		expectResponse(t, "a later one", ahead, 200)

		// A poll whose token is revoked while it waits gets no data.
		grantToken(t, s, "admin", policy.RoleAdmin, 0)
		waits := getAsync(s, "/config"+query())
		synctest.Wait()
		mustApply(t, s, change.DeleteToken{ID: "testtoke"})
		mustApply(t, s, putRegion("d"))
		expectResponse(t, "with a token that was revoked", waits, 401)
		if n := s.longPolls.Load(); n != 0 {
			t.Errorf("%d calls still wait", n)
		}
	})
}

func TestLongPollUntilDrillHasFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer()
		s.cfg.Registry = nil // each request builds a router, which would register its metrics again
		plan := policy.DrillPlan{Name: "rest", Approvals: 1, Steps: []policy.DrillStep{{Name: "rest", Window: true}}}
		mustApply(t, s, change.PutConfig{Config: policy.Config{DrillPlans: []policy.DrillPlan{plan}}, Merge: true})
		next := s.cfg.Node.State().Index + 1
		id := fmt.Sprint("d", next)
		path := "/drills/" + id + "?until=finished"
		expectResponse(t, "an unknown run", getAsync(s, path), 404)
		ahead := getAsync(s, fmt.Sprint(path, "&index=", next))
		expectResponse(t, "a run that another node knows", ahead, 0)

		mustApply(t, s, change.StartDrill{Plan: "rest"})
		if w := <-getAsync(s, path+"&wait=30s"); w.Code != 200 || !strings.Contains(w.Body.String(), `"finished": false`) || strings.Contains(w.Body.String(), "targetResult") {
			t.Errorf("at the end of the wait: %d %s", w.Code, w.Body)
		}
		mustApply(t, s, change.AbortDrill{ID: id})
		expectResponse(t, "before the report", ahead, 0)
		run, _ := s.cfg.Node.State().Drills.Get(id)
		mustApply(t, s, change.PutReport{Report: drill.Report(&run)})
		expectResponse(t, "after the report", ahead, 200)
		expectResponse(t, "a finished run", getAsync(s, path), 200)
		for _, bad := range []string{"/drills/" + id + "?until=done", path + "&wait=6m", path + "&index=x", "/drills?until=finished"} {
			expectResponse(t, bad, getAsync(s, bad), 400)
		}
	})
}

func TestLongPollLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer()
		s.cfg.Registry = nil // each request builds a router, which would register its metrics again
		for _, c := range []struct {
			query, text string
		}{
			{"?wait=30s", "needs index"}, {"?index=7", "a duration of at most 5m0s"}, {"?wait=301s&index=7", "a duration of at most 5m0s"},
			{"?wait=-1s&index=7", "a duration"}, {"?wait=soon&index=7", "a duration"}, {"?wait=1s&index=-7", "needs index"}, {"?wait=1s&wait=2s&index=7", "2 times"},
		} {
			w := <-getAsync(s, "/config"+c.query)
			if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), c.text) {
				t.Errorf("GET /config%s: status %d, want a 400 that mentions %q: %s", c.query, w.Code, c.text, w.Body)
			}
		}

		for _, route := range []string{"/explain?name=a.&wait=1s&index=1", "/events?wait=1s&index=1"} { // routes that show no part of the state
			if w := <-getAsync(s, route); w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "unknown parameter") {
				t.Errorf("GET %s: status %d, want 400 for an unknown parameter: %s", route, w.Code, w.Body)
			}
		}

		s.longPolls.Store(maxLongPolls)
		if w := <-getAsync(s, "/config?wait=30s&index=99"); w.Code != http.StatusServiceUnavailable || s.longPolls.Load() != maxLongPolls {
			t.Errorf("one too many: %d, and %d wait", w.Code, s.longPolls.Load())
		}
	})
}
