package docs

import (
	"encoding/json"
	"log/slog"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/meridian-gtm/meridian/cmd/meridian/node"
	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const alertRules = "deploy/prometheus/alerts.yml"

// declaredMetrics returns every string literal in the source that could be a metric name, alone or after its file's
// prefix. Some metrics are exported only once their feature is in use.
func declaredMetrics(t *testing.T) map[string]bool {
	t.Helper()
	names, literal := map[string]bool{}, regexp.MustCompile(`"([a-z_]+)"`)
	prefix := regexp.MustCompile(`"(meridian_\w+_)" ?\+`)
	for _, text := range goSources(t, "cmd/meridian/node", "dnsserver") {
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

func TestAlertsHaveTestsAndRunbooks(t *testing.T) {
	runbook := harness.ReadRepoFile(t, "docs/alerts.md")
	tests := harness.ReadRepoFile(t, "deploy/prometheus/alerts_test.yml")
	rules := harness.ReadRepoFile(t, alertRules)
	alerts := regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(rules, -1)
	if n := strings.Count(runbook, "`Meridian"); n != len(alerts) || n == 0 {
		t.Errorf("docs/alerts.md lists %d alerts, but there are %d", n, len(alerts))
	}

	for _, m := range alerts {
		if strings.Count(rules, m[0]+"\n") > 1 {
			t.Errorf("several alerts are named %s", m[1])
		}

		if !strings.Contains(runbook, "`"+m[1]+"`") || !strings.Contains(tests, "- alertname: "+m[1]+"\n") {
			t.Errorf("%s needs a section in docs/alerts.md and a case in alerts_test.yml", m[1])
		}

		link := "/docs/alerts.md#" + strings.ToLower(m[1]) + "\n"
		if !strings.Contains(rules, link) || !strings.Contains(runbook, "\n### `"+m[1]+"`\n") {
			t.Errorf("%s needs a runbook_url that leads to its heading in docs/alerts.md", m[1])
		}

		_, rule, _ := strings.Cut(rules, m[0]+"\n")
		rule, _, _ = strings.Cut(rule, "- alert:")
		if strings.Contains(rule, "severity: critical") != strings.Contains(runbook, m[1]+"`\n\n**Critical.**") {
			t.Errorf("docs/alerts.md gives %s the wrong severity", m[1])
		}
	}
}

// Alert rules and dashboards use only documented metrics. TestDocsCommands checks that those exist.
func TestRulesAndDashboardsUseDocumentedMetrics(t *testing.T) {
	panels, annotations := dashboardQueries(t)
	reference := harness.ReadRepoFile(t, "docs/metrics.md")
	used := harness.ReadRepoFile(t, alertRules) + strings.Join(append(panels, annotations...), " ")
	for _, name := range metricPattern.FindAllString(used, -1) {
		if !strings.Contains(reference, "`"+strings.TrimSuffix(name, "_bucket")+"`") {
			t.Errorf("docs/metrics.md does not list %s", name)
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
			t.Fatal(file, err)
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

// The node's metric names follow Prometheus's conventions.
func TestMetricNamesPassLint(t *testing.T) {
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

	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	if err != nil {
		t.Fatal(err)
	}

	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "meridian_") {
			t.Errorf("%s: %s", p.Metric, p.Text)
		}
	}

	if len(families) < 10 {
		t.Errorf("only %d metrics were found", len(families))
	}
}
