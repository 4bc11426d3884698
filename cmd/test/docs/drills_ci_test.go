package docs

import (
	"context"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// TestDrillsFromCI runs the script and the commands of docs/traffic/drills.md with the role that the page names.
func TestDrillsFromCI(t *testing.T) {
	tier.Long(t, "waits for several whole drills")
	t.Parallel()
	harness.RequireProgram(t, "curl")
	script := harness.ReadRepoFile(t, "deploy/examples/drill/drill.sh")
	dir := t.TempDir()
	harness.WriteFile(t, filepath.Join(dir, "drill.sh"), script)

	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.OutageMonitor, 2) // the TTL alone is longer than the target of the plan tight
	c.Must(c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml", []byte(`drillPlans:
  - {name: weekly, simulate: {outage: [region/us-east]}, hold: 1s, rto: 10m}
  - {name: tight, evacuate: [region/us-east], hold: 1s, rto: 1s}
  - {name: unmeasured, steps: [{name: rest, wait: 1s}], rto: 10m}
  - {name: blocked, evacuate: [region/us-east], rto: 10m, blocked: [{from: "00:00", to: "24:00"}]}
  - {name: aimless, evacuate: [region/us-east]}
`), nil))
	var token struct{ Token string }
	c.Must(c.CallAPI(0, http.MethodPost, "/tokens", "application/json", []byte(`{"name":"drills-ci","role":"operator"}`), &token))

	run := func(command string, code int, want string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()

		cmd, err := harness.DocShell(ctx, dir, command, "MERIDIAN_ADDR=http://"+c.Nodes[0].APIAddr, "MERIDIAN_TOKEN="+token.Token)
		c.Must(err)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code || !regexp.MustCompile(want).Match(out) {
			t.Fatalf("%s: %v, want exit code %d and %s:\n%s", command, err, code, want, out)
		}
		return string(out)
	}
	for _, want := range []struct {
		plan           string
		code, waitCode int
		script, cli    string
		junitFailure   string
	}{
		{"weekly", 0, 0, `Target: met. Recovery time: \d+(\.\d)?s\.`, `Recovery target met: .*\n(.*\n)*Traffic after cached answers expired was not measured`, ""},
		{"tight", 2, 2, `Target: missed. Recovery time: \d+(\.\d)?s\.`, "Recovery target missed", "new connections moved in"},
		{"unmeasured", 2, 0, "Target: not-measured", "was not measured", "the recovery time was not measured"},
		{"blocked", 1, 1, `ended as \w+: \w`, "blocked-window", "the drill did not complete"},
	} {
		id := regexp.MustCompile(`Started drill (d\d+)`).FindStringSubmatch(run("sh drill.sh "+want.plan, want.code, want.script))[1]
		junit := run("cat drill.xml", 0, `<testcase name="recovery target"`)
		if (want.junitFailure == "" && strings.Contains(junit, "<failure")) || (want.junitFailure != "" && !strings.Contains(junit, `<failure message="`+want.junitFailure)) {
			t.Errorf("%s: want the failure %q in\n%s", want.plan, want.junitFailure, junit)
		}
		run("meridian drill report "+id+" --as junit | cmp - drill.xml", 0, "")
		run("meridian drill show "+id+" --fail-on-missed-target", want.code, want.cli)
		run("meridian drill show "+id+" --wait", want.waitCode, want.cli)

		var r api.Drill
		c.Must(c.CallAPI(0, http.MethodGet, "/drills/"+id, "", nil, &r))
		if r.Met == nil || *r.Met != (want.code == 0) || r.Reason != "scheduled CI job" {
			t.Errorf("%s: the run is %+v", want.plan, r)
		}
	}
	run("meridian drill start --outage region/us-east", 1, "needs the role editor")
	run("sh drill.sh nothing", 1, "there is no drill plan")
	run("meridian drill start unmeasured --fail-on-missed-target -o json", 2, "was not measured")
	run("meridian drill start aimless --fail-on-missed-target", 1, "^Error: drill plan aimless has no recovery target")
	run("meridian drill start weekly --practice --fail-on-missed-target", 1, "^Error: a practice run")
}
