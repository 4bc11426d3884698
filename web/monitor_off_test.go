package web_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestOffWaitsForItsLevel(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetFeature(feature.OffSettings - 1)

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
