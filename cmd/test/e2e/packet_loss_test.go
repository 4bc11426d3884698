package e2e

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// dropPackets drops a random 5% of the packets to and from the backends until the test ends.
func dropPackets(t *testing.T, list []*killableBackend, port string) {
	t.Helper()
	nft := harness.RequireProgram(t, "nft")
	table := fmt.Sprintf("meridian_test_%d", os.Getpid())

	var hosts []string
	for _, k := range list {
		hosts = append(hosts, k.host)
	}

	set := "{ " + strings.Join(hosts, ", ") + " }"
	rules := fmt.Sprintf(`table ip %s {
	chain in {
		type filter hook input priority 0;
		ip daddr %s tcp dport %s numgen random mod 100 < 5 counter drop
		ip saddr %s tcp sport %s numgen random mod 100 < 5 counter drop
	}
}
`, table, set, port, set, port)

	cmd := exec.Command(nft, "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Skipf("this user may not make packets get lost: %v, %s", err, out)
	}
	t.Cleanup(func() {
		out, _ := exec.Command(nft, "list", "table", "ip", table).Output()
		t.Logf("%s", regexp.MustCompile(`counter.*`).FindAll(out, -1))
		_ = exec.Command(nft, "delete", "table", "ip", table).Run()
	})
}

// No endpoint out of ten fails over with 5% packet loss in both directions. The test watches for three minutes, for 30 in
// `make e2e`, or for the time in MERIDIAN_E2E_LOSS.
func TestE2ELoss(t *testing.T) {
	tier.Long(t, "watches for false failovers for minutes")

	t.Parallel()
	c := harness.NewCluster(t)
	list, port := startBackends(t, numberedNames("k", 10))
	startWithBackends(c, list, port, harness.FastMonitor)
	last := time.Duration(repeatCount(30)) * time.Minute
	if d, err := time.ParseDuration(os.Getenv("MERIDIAN_E2E_LOSS")); err == nil {
		last = d
	}

	events := c.Events(0)
	dropPackets(t, list, port)
	began := time.Now()
	failed, total := countProbes(c)
	end := time.After(last)
	downs := 0
	for over := false; !over; {
		select {
		case e, ok := <-events:
			if !ok {
				t.Fatal("the stream of events has ended")
			}
			if e.Type == "verdict" && e.At.After(began) && strings.Contains(e.Text, "down") {
				downs++
				t.Errorf("a false failover: %s", e.Text)
			}
		case <-end:
			over = true
		}
	}

	failed2, total2 := countProbes(c)
	failed, total = failed2-failed, total2-total
	p := failed / total

	// A vantage's opinion turns down after a success and three failures in a row, and up after two successes in a row.
	// A failover needs two of the three down at once.
	rate := math.Pow(p, 3) * (1 - p) // of turning down, per second and vantage
	away := 2 / (1 - p) / (1 - p)    // seconds until it is up again, at most
	expected := last.Seconds() * float64(len(list)) * 6 * rate * rate * away
	t.Logf("5 %% loss both ways for %v, %d endpoints: %d false failovers; %.0f of %.0f probes failed (%.2f %%), by which %.2g are to be expected",
		last, len(list), downs, failed, total, 100*p, expected)
}

var sampleLine = regexp.MustCompile(`(?m)^meridian_probe_samples_total\{kind="http",result="(\w+)"\} (\S+)$`)

// countProbes returns how many HTTP probes have failed, and how many were made, on all nodes.
func countProbes(c *harness.Cluster) (failed, total float64) {
	c.T.Helper()
	for _, p := range c.Nodes {
		res, err := http.Get("http://" + p.APIAddr + "/metrics")
		c.Must(err)
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		c.Must(err)

		for _, m := range sampleLine.FindAllStringSubmatch(string(body), -1) {
			n, _ := strconv.ParseFloat(m[2], 64)
			total += n
			if m[1] == "failed" {
				failed += n
			}
		}
	}

	return failed, total
}
