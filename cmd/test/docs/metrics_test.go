package docs

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const (
	alertRules  = "deploy/prometheus/alerts.yml"
	metricsPage = "docs/reference/metrics.md" // generated from the declarations
)

// declaredMetrics returns every string literal in the source that could be a metric name, alone or after its file's
// prefix. Some metrics are exported only once their feature is in use.
func declaredMetrics(t *testing.T) map[string]bool {
	t.Helper()
	names, literal := map[string]bool{}, regexp.MustCompile(`"([a-z_]+)"`)
	prefix := regexp.MustCompile(`"(meridian_\w+_)" ?\+`)
	for _, text := range goSources(t, "cmd/internal/node", "dnsserver") {
		shared := prefix.FindStringSubmatch(text)
		for _, m := range literal.FindAllStringSubmatch(text, -1) {
			names[m[1]] = true
			if shared != nil {
				names[shared[1]+m[1]] = true
			}
		}
	}

	return names
}

// goSources returns the text of the Go files in and below some directories of the repository, without tests and fakes.
func goSources(t *testing.T, dirs ...string) (texts []string) {
	t.Helper()
	for _, dir := range dirs {
		err := fs.WalkDir(os.DirFS(harness.Root), dir, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.Name() == "node_modules" || d.Name() == "webtest":
				return fs.SkipDir
			case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go"):
				texts = append(texts, harness.ReadRepoFile(t, path))
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	return texts
}

func TestAlertsHaveTestsAndRunbooks(t *testing.T) {
	tests := harness.ReadRepoFile(t, "deploy/prometheus/alerts_test.yml")
	rules := harness.ReadRepoFile(t, alertRules)
	alerts := regexp.MustCompile(`- alert: (\w+)\n`).FindAllStringSubmatch(rules, -1)
	if len(alerts) == 0 {
		t.Fatal("no alerts were found")
	}

	for _, m := range alerts {
		if strings.Count(rules, m[0]) > 1 {
			t.Errorf("several alerts are named %s", m[1])
		}
		if !strings.Contains(tests, "- alertname: "+m[1]+"\n") {
			t.Errorf("%s needs a case in alerts_test.yml", m[1])
		}
		if !strings.Contains(rules, "/docs/alerts.md#"+strings.ToLower(m[1])+"\n") {
			t.Errorf("%s needs a runbook_url that leads to its heading in docs/alerts.md", m[1])
		}
	}
}

// Alert rules and dashboards use only metrics that exist.
func TestRulesAndDashboardsUseDeclaredMetrics(t *testing.T) {
	panels, annotations := dashboardQueries(t)
	reference := harness.ReadRepoFile(t, metricsPage)
	used := harness.ReadRepoFile(t, alertRules) + strings.Join(append(panels, annotations...), " ")
	for _, name := range metricPattern.FindAllString(used, -1) {
		if !strings.Contains(reference, "`"+strings.TrimSuffix(name, "_bucket")+"`") {
			t.Errorf("%s does not list %s", metricsPage, name)
		}
	}
}

func TestPrometheusExample(t *testing.T) {
	file := filepath.Join(harness.Root, "deploy/prometheus/prometheus.yml")
	peertest.Run(t, exec.Command(peertest.Program(t, "promtool"), "check", "config", "--syntax-only", file))
}

// dashboardQueries returns the PromQL of all dashboards, with variables filled in as Grafana does for "All".
func dashboardQueries(t *testing.T) (panels, annotations []string) {
	t.Helper()
	fill := strings.NewReplacer("$job", "meridian", "$service", ".*", "$pool", ".*", "$instance", ".*",
		"$__rate_interval", "1m", "$__range", "1h").Replace
	labelValues := regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)
	files, _ := filepath.Glob(filepath.Join(harness.Root, "deploy/grafana/*.json"))
	for _, file := range files {
		type query struct{ Expr, Type, Query string }
		var d struct {
			Panels                  []struct{ Targets []query }
			Annotations, Templating struct{ List []query }
		}
		if err := json.Unmarshal([]byte(harness.ReadRepoFile(t, "deploy/grafana/"+filepath.Base(file))), &d); err != nil {
			t.Fatalf("decoding the dashboard %s: %v", file, err)
		}

		for _, p := range d.Panels {
			for _, q := range p.Targets {
				panels = append(panels, fill(q.Expr))
			}
		}

		for _, q := range d.Templating.List {
			if q.Type == "query" { // the series that have the label
				panels = append(panels, labelValues.ReplaceAllString(fill(q.Query), "$1 unless on ($2) vector(1)"))
			}
		}

		for _, q := range d.Annotations.List {
			annotations = append(annotations, fill(q.Expr))
		}
	}

	if len(panels) == 0 || len(annotations) == 0 {
		t.Fatal("no queries were found")
	}
	return panels, annotations
}

// gatherMetrics returns the metrics of a new node.
func gatherMetrics(t *testing.T) []*dto.MetricFamily {
	t.Helper()
	cfg := &node.Config{Node: "lint", DataDir: t.TempDir(), DNS: node.DNS{Listen: []string{harness.FreeAddr(t, "127.0.0.1")}},
		API: node.API{Listen: harness.FreeAddr(t, "127.0.0.1")}, Cluster: node.Cluster{Listen: harness.FreeAddr(t, "127.0.0.1"), Bootstrap: true}}
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}

	n, err := node.New(*cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}

	families, err := n.Gather()
	if err != nil {
		t.Fatal(err)
	}

	if len(families) < 10 {
		t.Fatalf("only %d metrics were found", len(families))
	}
	return families
}

// The node's metric names follow Prometheus's conventions.
func TestMetricNamesPassLint(t *testing.T) {
	problems, err := promlint.NewWithMetricFamilies(gatherMetrics(t)).Lint()
	if err != nil {
		t.Fatal(err)
	}

	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "meridian_") {
			t.Errorf("promlint objects to %s: %s", p.Metric, p.Text)
		}
	}
}

// The page is generated from the source code, so it could differ from what a node really exports.
func TestMetricsPageMatchesNode(t *testing.T) {
	page := harness.ReadRepoFile(t, metricsPage)
	label := regexp.MustCompile("`(\\w+)`")
	for _, family := range gatherMetrics(t) {
		if !strings.HasPrefix(family.GetName(), "meridian_") {
			continue
		}

		var want, got []string
		for _, l := range family.Metric[0].Label {
			want = append(want, l.GetName())
		}

		head := fmt.Sprintf("`%s`** (%s", family.GetName(), strings.ToLower(family.GetType().String()))
		_, rest, found := strings.Cut(page, head)
		labels, _, _ := strings.Cut(rest, ")")
		for _, m := range label.FindAllStringSubmatch(labels, -1) {
			got = append(got, m[1])
		}

		slices.Sort(got)
		slices.Sort(want)
		if !found || !slices.Equal(got, want) {
			t.Errorf("%s does not list %s as a %s with the labels %v", metricsPage, family.GetName(), family.GetType(), want)
		}
	}
}
