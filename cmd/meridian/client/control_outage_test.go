package client

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestDrainOfLastHealthyRegion(t *testing.T) {
	node := loadedNode(t)
	node.SetVerdict("web-eu/a@web", policy.Down)
	addr := apiServer(t, node).URL
	run := func(line, input string, wantCode int, want string) {
		t.Helper()
		if out, code := runLine(t, addr, line, input); code != wantCode || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", line, code, wantCode, want, out)
		}
	}
	const warning = "warning: service www.example.com has no working endpoint in service; region/us-east has healthy endpoints"
	run("drain region/us-east --reason x --dry-run", "", 0, warning+", which this drain would take out")
	run("drain region/us-east --reason x --in 1h --dry-run", "", 0, warning)
	run("drain region/us-east --reason x --over 10m", "", 0, warning)
	run("undrain region/us-east", "", 0, "")
	run("drain region/us-east --reason x --wait", "", 1, "do not power off region/us-east")
	run("get controls", "", 0, "service down")
	run("explain www.example.com A", "", 0, "last resort")
	run("undrain region/us-east", "", 0, "")

	run("drain region/us-east --reason x --give-way --wait", "", 1, "gives way")
	run("explain www.example.com A", "", 0, "their drain gives way")
	run("get controls", "", 0, "gave way")
	node.SetVerdict("web-eu/a@web", policy.Up)
	if out, _ := runLine(t, addr, "explain www.example.com A", ""); strings.Contains(out, "gives way") || !strings.Contains(out, "198.51.100.1") {
		t.Errorf("the drain still gives way:\n%s", out)
	}
	run("undrain region/us-east", "", 0, "--give-way")
	for _, format := range []string{"table", "json"} {
		run("drain region/us-east --reason x --give-way --wait -o "+format, "", 0, "Before you power it off, drain it without --give-way")
		run("drain region/us-east --reason x --wait", "", 0, "drained:")
		run("undrain region/us-east", "", 0, "")
	}

	node.SetVerdict("web-eu/a@web", policy.Down)
	node.SetVerdict("web-us-east/a@web", policy.Up)
	run("apply -f -", "safetyRules: [{name: keep, atLeast: {healthy: true}}]", 1, "needs a minimum to count")
	run("apply -f -", "safetyRules: [{name: keep, atLeast: {regions: 1, healthy: true}}]", 0, "")
	run("drain region/us-east --reason x", "", 1, "--override keep")
	run("drain region/eu-central --reason x --wait", "", 0, "drained:")
}
