package docs

import (
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

var (
	metricPattern  = regexp.MustCompile(`meridian_[a-z_]+`)
	linkPattern    = regexp.MustCompile(`\]\(([^):]+)\)`)
	headingPattern = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// forgetSources forgets the loads that a page has reported, because a later page's drain would wait for them.
func forgetSources(c *harness.Cluster) {
	var sources struct{ Items []struct{ ID string } }
	c.Must(c.CallAPI(0, http.MethodGet, "/sources", "", nil, &sources))
	for _, s := range sources.Items {
		if out, err := c.RunCLI(0, "source", "forget", s.ID); err != nil {
			c.T.Fatalf("forgetting %s: %v\n%s", s.ID, err, out)
		}
	}
}

// TestDocsCommands runs the commands of docs/ against three real nodes, page by page, and checks the list of metrics.
func TestDocsCommands(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 30)
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.SampleConfig(harness.SteadyMonitor)), nil))
	harness.Eventually(t, time.Minute, "every vantage sees every endpoint up", c.CheckUnanimouslyUp)
	ran, pages := 0, harness.DocFiles(t)
	for _, file := range slices.Sorted(maps.Keys(pages)) {
		if !pagesWithOwnTests[filepath.Base(file)] {
			ran += harness.RunPage(t, c, file, pages[file])
			forgetSources(c)
		}
	}
	if ran < 30 {
		t.Errorf("only %d commands were found; is the search broken?", ran)
	}
	harness.Eventually(t, time.Minute, "the pages have lifted their drains", c.CheckUnanimouslyUp)

	shown := harness.HTTPGet(t, "http://"+c.Nodes[0].APIAddr+"/metrics")
	declared := declaredMetrics(t)
	for file, text := range harness.DocFiles(t) {
		if strings.HasPrefix(filepath.Base(file), "terraform") { // resource types look like metrics
			continue
		}
		for _, name := range metricPattern.FindAllString(hclBlock.ReplaceAllString(text, ""), -1) {
			if !strings.Contains(shown, "# TYPE "+name+" ") && !declared[name] {
				t.Errorf("%s: there is no metric %s", file, name)
			}
		}
	}
	for _, m := range regexp.MustCompile(`# TYPE (meridian_\S+)`).FindAllStringSubmatch(shown, -1) {
		if !strings.Contains(harness.ReadRepoFile(t, "docs/reference/metrics.md"), "`"+m[1]+"`") {
			t.Errorf("docs/reference/metrics.md does not list the metric %s", m[1])
		}
	}
}

// hclBlock matches an example for Terraform.
var hclBlock = regexp.MustCompile("(?ms)^```hcl\n.*?^```")

// pagesWithOwnTests lists the pages that TestDocsCommands skips, because their commands need other servers or a cluster
// of their own.
var pagesWithOwnTests = map[string]bool{
	"dnssec.md": true, "dnssec-migration.md": true, "updates.md": true, "certificates.md": true,
	"transfers.md": true, "monitoring.md": true, "secondary.md": true, "catalogs.md": true, "backup.md": true,
	"quickstart.md": true,
}
