package cli

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestApplyPresentsTheTrial(t *testing.T) {
	t.Parallel()
	const (
		change  = "monitors: [{name: web, http: {path: /typo}}]"
		refusal = `{"total":1,"summary":"Tried","refusal":"it would break"}`
		warning = `{"total":1,"summary":"Tried","warnings":["one fails"]}`
	)
	deletion := strings.Replace(webtest.Document, "      - {name: b, address: 192.0.2.12, az: b}\n", "", 1)

	for name, c := range map[string]struct {
		line, document string
		trial          string // the node's response, or "" if it must not be asked
		colleague      string // a document that somebody applies during the trial
		want           string
		applied        bool
	}{
		"a refusal":            {"apply", change, refusal, "", "because it would break", false},
		"a refusal in JSON":    {"apply -o json", change, refusal, "", `"refusal": "it would break"`, false},
		"--yes":                {"apply --yes", change, refusal, "", "--no-probe", false},
		"--no-probe":           {"apply --no-probe", change, "", "", "Applied", true},
		"a warning":            {"apply", change, warning, "", "warning: one fails", true},
		"--probe":              {"apply --probe", change, warning, "", "did not pass", false},
		"an old node":          {"apply", change, `{"total":1,"summary":"Tried"}`, "", "too old", true},
		"a trial that fails":   {"apply", change, "nonsense", "", "were not tried", true},
		"a dry run":            {"apply --dry-run", change, "", "", "Nothing was changed", false},
		"a deletion":           {"apply --prune --yes", deletion, "", "", "Applied", true},
		"an unrelated change":  {"apply", change, warning, "regions: [{name: new}]", "Applied", true},
		"a conflicting change": {"apply", change, warning, "monitors: [{name: web, http: {path: /theirs}}]", "revision", false},
	} {
		t.Run(name, func(t *testing.T) {
			node := loadedNode(t)
			direct := apiServer(t, node)

			var asked atomic.Bool
			var revision atomic.Uint64
			revision.Store(node.State().Revision)
			addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasSuffix(r.URL.Path, "/changes/probe") {
					direct.Config.Handler.ServeHTTP(w, r)
					return
				}

				asked.Store(true)
				if c.colleague != "" {
					runLine(t, direct.URL, "apply --no-probe -f -", c.colleague)
					revision.Add(1)
				}
				fmt.Fprint(w, c.trial)
			})

			out, code := runLine(t, addr, c.line+" -f -", c.document)
			applied, fails := node.State().Revision != revision.Load(), c.trial != "" && !c.applied
			if !strings.Contains(out, c.want) || applied != c.applied || (code != 0) != fails || asked.Load() != (c.trial != "") {
				t.Errorf("tried: %v, applied: %v, exit code %d; want %+v:\n%s", asked.Load(), applied, code, c, out)
			}
		})
	}
}
