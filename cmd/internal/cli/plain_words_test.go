package cli

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestUndrainNamesLiftForOtherControls(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	wantOutput(t, addr, "share us-east 20 --reason r", 0)
	wantOutput(t, addr, "force up 198.51.100.1 --reason r", 0)

	wantOutput(t, addr, "undrain us-east", 1, "region/us-east is limited to a share; to end that, run meridian lift c")
	wantOutput(t, addr, "undrain region/us-east", 1, "meridian lift c")
	wantOutput(t, addr, "undrain 198.51.100.1", 1, "is forced up; to end that, run meridian lift c")

	wantOutput(t, addr, "drain us-east --reason r --no-wait", 0, "until undrained")
	wantOutput(t, addr, "undrain us-east", 0, "Undrained region/us-east")
	if n := node.State().Controls.Len(); n != 2 {
		t.Errorf("%d controls are left, want the share and the forced state", n)
	}
}

func TestWarningsAdviseUndrainOnlyForDrains(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{"drain --no-wait": "run meridian undrain c", "force down": "run meridian lift c"} {
		addr := apiServer(t, loadedNode(t)).URL
		wantOutput(t, addr, line+" 192.0.2.12 --reason r", 0)

		pool := "pools: [{name: other, region: us-east, endpoints: [{name: x, address: 192.0.2.12}]}]"
		expectLine(t, addr, "apply -f - --yes", pool, 0, want)
	}
}

func TestExplainLeavesTheDetailToVerbose(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	document := `templates: [{name: t, steer: {failover: [{pool: web-eu}, {pool: web-us-east}]}}]
services: [{name: deep.example.com, steer: {weighted: [{template: t}, {nearest: [{pool: web-eu}, {pool: web-us-east}]}]}}]`
	expectLine(t, addr, "apply -f - --yes", document, 0, "deep.example.com")

	for _, name := range []string{"www.example.com", "deep.example.com"} {
		plain, _ := runLine(t, addr, "explain "+name+" --client 8.8.8.8", "")
		verbose, _ := runLine(t, addr, "explain "+name+" --client 8.8.8.8 --verbose", "")
		for _, detail := range []string{"US, NA", "[0]", "ECS scope", "scope /", "state index"} {
			if strings.Contains(plain, detail) || !strings.Contains(verbose, detail) {
				t.Errorf("want %q only with --verbose, but got\n%s\nand with it\n%s", detail, plain, verbose)
			}
		}
	}

	wantOutput(t, addr, "explain www.example.com --client 8.8.8.8", 0, "United States", `the "nearest" branch uses pool web-us-east`)
	wantOutput(t, addr, "explain deep.example.com --client 8.8.8.8", 0, `the "failover" branch in choice 1 of the "weighted" branch uses pool web-eu`)
}

func TestIncidentListSaysThatADrainEndedOne(t *testing.T) {
	const ending = "A drain by ann ended the incident, with region sa still down."

	var out strings.Builder
	printIncidents(&out, api.IncidentList{Items: []api.Incident{{Title: "Region sa went down", Unrepaired: ending}}})
	if want := "Region sa went down. " + ending; !strings.Contains(out.String(), want) {
		t.Errorf("want %q in\n%s", want, &out)
	}
}
