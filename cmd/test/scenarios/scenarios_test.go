package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// scenarioDir holds the scripts, whose format the package comment describes.
var scenarioDir = harness.Root + "/policy/testdata/scenarios"

// scenarioGroups defines all scenario IDs: GROUP-1 to GROUP-N for each group.
var scenarioGroups = []struct {
	id, system string
	n          int
}{
	{"R53", "Route 53", 14}, {"ARC", "Amazon Application Recovery Controller", 7}, {"CF", "Cloudflare", 9}, {"NS1", "NS1", 5},
	{"AK", "Akamai GTM", 8}, {"F5", "F5 BIG-IP DNS", 8}, {"ATM", "Azure Traffic Manager", 7}, {"GCP", "Google Cloud DNS", 2},
	{"NS", "NetScaler GSLB", 4}, {"OCI", "OCI Traffic Management", 2}, {"GD", "gdnsd", 14},
	{"better", "Where others are known to hurt", 12}, {"domain", "Failure domains and panic", 3},
	{"health", "Health: losses, cuts, flapping, recovery", 11},
	{"signal", "External signals", 1}, {"safety", "Safety rules", 4}, {"control", "Controls of every kind", 2},
	{"beacon", "Latency from beacons", 2},
}

// inapplicable lists the IDs that have no script, each with the reason.
var inapplicable = map[string]string{}

func scenarioIDs() (ids []string) {
	for _, g := range scenarioGroups {
		for i := range g.n {
			ids = append(ids, scenarioID(g.id, i+1))
		}
	}
	return ids
}

func scenarioID(group string, n int) string {
	if group == "better" {
		return fmt.Sprintf("better-%02d", n)
	}
	return fmt.Sprintf("%s-%d", group, n)
}

// scenarioScript is a parsed scenario file.
type scenarioScript struct {
	id, theirs, ours string // the ID, what the other system does, and what Meridian does
	files            map[string]string
}

func readScript(t *testing.T, id string) scenarioScript {
	t.Helper()
	a, err := txtar.ParseFile(filepath.Join(scenarioDir, id+".txtar"))
	if err != nil {
		t.Fatal(err)
	}

	s := scenarioScript{id: id, files: map[string]string{}}
	there, here, ok := strings.Cut(string(a.Comment), "Meridian:")
	s.theirs, s.ours = toSentence(there), toSentence(here)
	if id != "world" && (!ok || s.theirs == "" || s.ours == "") {
		t.Fatalf("%s: the comment says what others do, and after \"Meridian:\" what Meridian does", id)
	}

	for _, f := range a.Files {
		s.files[f.Name] = string(f.Data)
	}
	return s
}

// toSentence collapses white space and capitalizes the first letter.
func toSentence(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if text == "" {
		return ""
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

func haveScript(id string) bool {
	_, err := os.Stat(filepath.Join(scenarioDir, id+".txtar"))
	return err == nil
}

func TestScenarios(t *testing.T) {
	world := readScript(t, "world")
	for _, id := range scenarioIDs() {
		if !haveScript(id) {
			if inapplicable[id] == "" {
				t.Errorf("%s has neither a script nor a reason not to have one", id)
			}
			continue
		}

		group, _, _ := strings.Cut(id, "-")
		for _, by := range variants(group) {
			t.Run(id+"/"+by, func(t *testing.T) {
				t.Parallel()
				runScenario(t, world, readScript(t, id), strings.HasPrefix(by, "udp"), strings.HasSuffix(by, "leaders"))
			})
		}
	}
}

// Every script has a known ID, and no ID with a script is listed as inapplicable.
func TestScenarioFiles(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(scenarioDir, "*"))
	if err != nil {
		t.Fatal(err)
	}

	ids := scenarioIDs()
	for _, f := range files {
		if id := strings.TrimSuffix(filepath.Base(f), ".txtar"); id != "world" && !slices.Contains(ids, id) {
			t.Errorf("%s is no id", f)
		}
	}

	if len(inapplicable) > 5 {
		t.Errorf("%d ids are marked inapplicable; at most 5 may be", len(inapplicable))
	}

	for id := range inapplicable {
		if haveScript(id) || !slices.Contains(ids, id) {
			t.Errorf("%s is marked inapplicable, but it has a script or is no id", id)
		}
	}
}

// Every difference in docs/zones/migrate.md cites a scenario.
func TestScenariosOfTheComparison(t *testing.T) {
	_, section, _ := strings.Cut(harness.ReadRepoFile(t, "docs/zones/migrate.md"), "## Differences after migrating")
	_, rows, _ := strings.Cut(section, "---|\n")
	rows, _, _ = strings.Cut(rows, "\n\n")
	cited := regexp.MustCompile(`^\| [^|]+ \((\S+)\) \|`)
	for row := range strings.SplitSeq(strings.TrimSpace(rows), "\n") {
		if m := cited.FindStringSubmatch(row); m == nil || !haveScript(m[1]) {
			t.Errorf("this row cites no scenario: %s", row)
		}
	}
}
