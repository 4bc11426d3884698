package web_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestStatusAdvisesOnMonitorsOnce(t *testing.T) {
	r := newLoadedRig(t)
	advice := func() (lines []string) {
		report := decode[api.StatusReport](r.call("GET", "/status", "").wantStatus(http.StatusOK))
		for _, p := range report.Problems {
			if p.Advice && !p.Urgent && strings.Contains(p.Summary, "maxFailureRate") {
				lines = append(lines, p.Summary+". "+p.Next)
			}
		}
		return lines
	}

	r.send("PUT", "/monitors/api", `{"name": "api", "tcp": {"port": 1}}`).wantStatus(http.StatusCreated)
	if got := advice(); len(got) != 1 || !strings.HasPrefix(got[0], "Monitors api and web lack") || !strings.Contains(got[0], "the value off") {
		t.Errorf("got %q, want one line about both monitors", got)
	}

	r.send("PUT", "/monitors/api", `{"name": "api", "tcp": {"port": 1}, "confirm": "off", "maxFailureRate": "off"}`).wantStatus(http.StatusOK)
	r.send("PUT", "/monitors/web", `{"name": "web", "tcp": {"port": 1}, "confirm": "3s", "maxFailureRate": "50%"}`).wantStatus(http.StatusOK)
	if got := advice(); got != nil {
		t.Errorf("got %q after the choices were written out", got)
	}
}

func TestOffWaitsForItsLevel(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetFeature(feature.OffSettings - 1)
	if status := string(r.call("GET", "/status", "").body); !strings.Contains(status, "maxFailureRate") || strings.Contains(status, "value off") {
		t.Errorf("want the advice without off in %s", status)
	}

	const m = `{"name": "web", "tcp": {"port": 1}, "confirm": "off"}`
	for _, c := range [][3]string{
		{"PUT", "/monitors/web", m},
		{"PUT", "/config?merge=true", `{"monitors": [` + m + `]}`},
		{"PUT", "/config?merge=true&dryRun=true", `{"monitors": [` + m + `]}`},
		{"POST", "/changes/plan", `{"changes": [{"putObject": {"monitor": ` + m + `}}]}`},
		{"POST", "/drafts", `{"title": "off", "changes": [{"putObject": {"monitor": ` + m + `}}]}`},
	} {
		if p := r.send(c[0], c[1], c[2]).wantProblem(http.StatusConflict, "conflict"); !strings.Contains(p.Detail, "level 17") {
			t.Errorf("%s: %s", c[1], p.Detail)
		}
	}
}
