package cli

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
)

// TestEditAfterAnotherWrite lets another command finish just before an edit's own write.
func TestEditAfterAnotherWrite(t *testing.T) {
	t.Parallel()
	for other, want := range map[string]string{
		"server add us-east=192.0.2.50 --service www.example.com":            "Applied 1 change",
		"server add us-east=192.0.2.12+192.0.2.50 --service www.example.com": "since the preview",
	} {
		handler := web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)})
		direct := httptest.NewServer(handler)
		t.Cleanup(direct.Close)

		interfere := sync.OnceFunc(func() {
			if out, code := runLine(t, direct.URL, other+" --no-probe", ""); code != 0 {
				t.Errorf("the competing command %q: exit code %d, want 0: %s", other, code, out)
			}
		})
		raced := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/api/v1/changes" {
				interfere()
			}
			handler.ServeHTTP(w, r)
		}))
		t.Cleanup(raced.Close)

		if out, _ := runLine(t, raced.URL, "server replace 192.0.2.12 192.0.2.20 --no-probe", ""); !strings.Contains(out, want) {
			t.Errorf("after %s: got %s, want %q", other, out, want)
		}
	}
}

func TestNoProbeIsAdvisedOnlyIfHarmless(t *testing.T) {
	later := []api.Effect{{Moved: 0.5, AtFirst: &api.FirstEffect{}}}
	for name, c := range map[string]struct {
		outline api.EditOutline
		plan    api.ConfigResult
		want    bool
	}{
		"a further server":   {api.EditOutline{Action: "addServer"}, api.ConfigResult{Effects: later}, true},
		"served at once":     {api.EditOutline{Action: "addServer"}, api.ConfigResult{Effects: []api.Effect{{Moved: 1}}}, false},
		"a new region":       {api.EditOutline{Action: "addServer"}, api.ConfigResult{Effects: later, Changes: []api.Edit{{Op: "add", Object: "pool/p"}}}, false},
		"a replaced address": {api.EditOutline{Action: "replaceServer"}, api.ConfigResult{Effects: later}, false},
		"a changed check":    {api.EditOutline{Action: "updateService"}, api.ConfigResult{}, false},
	} {
		e := serviceEdit{outline: c.outline, Plan: c.plan}
		if got := e.probeAdvice(); strings.Contains(got, "--no-probe") != c.want {
			t.Errorf("%s: got %q, want --no-probe in it: %v", name, got, c.want)
		}
	}
}
