package docs

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// pageShell runs the commands of a documentation page in a network namespace, where the page's fixed ports are free.
type pageShell struct {
	t        *testing.T
	network  *harness.Namespace
	dir      string
	env      []string
	commands []harness.DocCommand // not yet run
}

// monitoringPage returns the parts of the page about Prometheus and about dnstap.
func monitoringPage(t *testing.T) (prometheus, dnstap string) {
	prometheus, dnstap, _ = strings.Cut(harness.ReadRepoFile(t, "docs/operate/monitoring.md"), "\n## Log queries with dnstap\n")
	return prometheus, dnstap
}

func newPageShell(t *testing.T, name, text, dir string, peers ...string) *pageShell {
	t.Helper()
	for _, peer := range peers {
		peertest.Program(t, peer)
	}

	s := &pageShell{t: t, network: harness.NewNamespace(t, name), dir: dir, commands: harness.DocCommands(name, text)}
	shell, err := harness.DocShell(t.Context(), t.TempDir(), "", "MERIDIAN_ADDR=http://127.0.0.1:8080", "MERIDIAN_TOKEN="+harness.AdminToken, "TMPDIR="+t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	s.env = shell.Env
	t.Cleanup(func() {
		if len(s.commands) > 0 && !t.Failed() {
			t.Errorf("%s was not run", s.commands[0].Position)
		}
	})
	return s
}

// next removes and returns the page's next command.
func (s *pageShell) next() string {
	c := s.commands[0]
	s.commands = s.commands[1:]
	return strings.TrimSuffix(c.Command, "&")
}

func (s *pageShell) command(line string) *exec.Cmd {
	cmd := s.network.Command("sh", "-c", "exec "+line)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

func (s *pageShell) run(line string) string {
	s.t.Helper()
	return peertest.Run(s.t, s.command(line))
}

func (s *pageShell) get(url, bearer string) (string, error) {
	dial := func(_ context.Context, network, addr string) (net.Conn, error) { return s.network.Dial(network, addr) }
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	if bearer != "" {
		req.Header.Set("Authorization", "Bearer "+bearer)
	}

	res, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()

	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", res.Status, body)
	}
	return string(body), err
}

// awaitData waits until Prometheus returns a number for each query.
func (s *pageShell) awaitData(queries ...string) {
	s.t.Helper()
	for _, query := range queries {
		harness.Eventually(s.t, 3*time.Minute, query, func() error {
			body, err := s.get("http://127.0.0.1:9091/api/v1/query?query="+url.QueryEscape("("+query+") > -Inf"), "")
			var reply struct{ Data struct{ Result []any } }
			if err == nil && (json.Unmarshal([]byte(body), &reply) != nil || len(reply.Data.Result) == 0) {
				err = fmt.Errorf("no data: %s", body)
			}
			return err
		})
	}
}

const firstNodeMetrics = "http://127.0.0.1:8080/metrics"

// TestPrometheusWatchesTheDemo follows docs/operate/monitoring.md, with the rules and dashboards as they ship.
func TestPrometheusWatchesTheDemo(t *testing.T) {
	tier.Long(t, "waits most of a minute for real scrapes and alerts")
	t.Parallel()
	page, _ := monitoringPage(t)
	s := newPageShell(t, "prometheus", page, harness.Root, "prometheus", "promtool", "dig", "curl")
	harness.StartNode(t, s.command("meridian demo"), os.Interrupt)
	s.run(s.next())
	peertest.Start(t, s.command(s.next()), os.Interrupt)
	s.awaitData(`sum(meridian_endpoint_state{state="up"}) == 9`, `min(meridian_node_spare_voters) == 1`)

	const outage = `alertname=~"Meridian.*Down"` // a busy machine may rightly trigger other alerts
	s.run(s.next())
	s.awaitData(
		`ALERTS{alertstate="firing", alertname="MeridianRegionDown", region="us-east"}`,
		`ALERTS{alertstate="firing", alertname="MeridianPoolDown", pool="web-us-east"}`,
		`ALERTS{alertstate="firing", alertname="MeridianEndpointDown", pool="web-us-east", endpoint="a"}`,
		`count(ALERTS{`+outage+`}) == 3`,
		`min(meridian_service_failovers_total) >= 1`,
		`max(meridian_service_share_ratio{region="us-east"}) == 0`,
		`min(meridian_service_state{state="degraded"}) == 1`,
	)
	s.run(s.next())
	s.awaitData(`absent(ALERTS{`+outage+`})`, `sum(meridian_endpoint_state{state=~"up|degraded"}) == 9`)

	s.run("dig @127.0.0.1 -p 5301 www.example.com")
	panels, annotations := dashboardQueries(t)
	s.awaitData(regexp.MustCompile("(?s)```promql\n(.*?)```").FindStringSubmatch(page)[1])
	s.awaitData(panels...)

	s.run(`meridian apply -f - <<END
drillPlans: [{name: weekly, evacuate: [region/us-east], hold: 10m}]
services: [{name: api.example.com, ttl: 300, steer: {failover: [{pool: web-us-east}, {pool: web-eu-central}]}}]
END`)
	harness.Eventually(t, 3*time.Minute, "the drill may start", func() error { return s.command("meridian drill preflight weekly").Run() })
	s.run("meridian drill start weekly --reason test")
	s.awaitData(annotations...)
	s.awaitData(`meridian_service_ttl_window_remaining_seconds{service="api.example.com"} > 10 <= 302`,
		`meridian_endpoint_ttl_window_remaining_seconds{region="us-east"} > 10`)

	s.run(s.next())
	scrape, err := s.get(firstNodeMetrics, "")
	if problems, bad := promlint.New(strings.NewReader(scrape)).Lint(); err != nil || bad != nil || len(problems) > 0 {
		t.Error("promlint:", err, bad, problems)
	}
	if rules, err := s.get("http://127.0.0.1:9091/api/v1/rules", ""); err != nil || strings.Contains(rules, `"health":"err"`) {
		t.Errorf("a rule cannot be evaluated: %v\n%s", err, rules)
	}
}

// TestDnstapPage follows docs/operate/monitoring.md. The node starts before its collector, and requires a token for its metrics.
func TestDnstapPage(t *testing.T) {
	t.Parallel()
	_, page := monitoringPage(t)
	s := newPageShell(t, "dnstap", page, t.TempDir(), "fstrm_capture", "dnstap-read", "dig")
	config := findExamples("monitoring.md", page)[0].text + "metrics: {requireToken: true}\n"

	// The demo's servers do not run here. With their monitor, the answer would depend on which had been found down.
	unmonitored := strings.ReplaceAll(string(harness.DemoConfig), " monitor: web,", "")

	for name, text := range map[string]string{
		"node.yaml":        strings.Replace(config, "/var/lib/meridian", "data", 1),
		"example.com.zone": string(harness.DemoZone),
		"config.yaml":      unmonitored,
	} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	harness.StartNode(t, s.command("meridian serve --config node.yaml"), os.Interrupt)
	harness.Eventually(t, time.Minute, "the zone is imported", func() error { return s.command("meridian zone import example.com.zone").Run() })
	s.run("meridian apply -f config.yaml")
	if _, err := s.get(firstNodeMetrics, ""); err == nil || !strings.HasPrefix(err.Error(), "401") {
		t.Errorf("a scrape without a token: %v", err)
	}

	collector := s.command(s.next())
	stop := peertest.Start(t, collector, os.Interrupt)
	harness.Eventually(t, time.Minute, "the node connects", func() error {
		if scrape, err := s.get(firstNodeMetrics, harness.AdminToken); !strings.Contains(scrape, "\nmeridian_dnstap_connected 1") {
			return fmt.Errorf("not connected (%v)", err)
		}
		return nil
	})
	s.run(s.next())
	harness.Eventually(t, time.Minute, "the sample arrives", func() error {
		_ = collector.Process.Signal(syscall.SIGHUP) // flushes its file
		_, err := harness.ReadFileContaining(filepath.Join(s.dir, "queries.dnstap"), `"service"`)
		return err
	})
	stop()
	out := s.run(s.next()) + s.run(s.next())
	t.Log(out)
	for _, want := range []string{
		" AQ 127.0.0.1", " AR 127.0.0.1", "CLIENT-SUBNET: 91.10.0.0/24", "A\t127.0.2.1",
		`"subnet":"91.10.0.0/24","endpoints":["endpoint/web-eu-central/a"]`, "a nearer region is available",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing", want)
		}
	}
}
