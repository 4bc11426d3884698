package bench

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestBenchIdle measures what nodes cost while they probe 10 healthy endpoints and nothing else happens. `make bench` runs it.
func TestBenchIdle(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")

	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			c := harness.NewCluster(t)
			c.Nodes = c.Nodes[:nodes]
			for i := range c.Nodes {
				c.Start(i)
			}

			harness.Eventually(t, time.Minute, "the voters", func() error { return c.CheckVoters(nodes) })
			c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
			c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(tenEndpointConfig(c)), nil))
			<-time.After(20 * time.Second) // wait for the first verdicts, and for start-up memory to be released
			reportIdle(c, time.Minute)
		})
	}
}

// tenEndpointConfig returns the default configuration plus seven single-endpoint pools with monitors of their own.
func tenEndpointConfig(c *harness.Cluster) string {
	monitors, pools := "monitors:\n", "pools:\n"
	for i := range 7 {
		r := c.Regions[i%len(c.Regions)]
		monitors += fmt.Sprintf("  - {name: m%d, http: {port: %s, path: /healthz}}\n", i, strings.TrimPrefix(r.Addr, r.Host()+":"))
		pools += fmt.Sprintf("  - {name: p%d, region: %s, monitor: m%[1]d, endpoints: [{name: a, address: %[3]s}]}\n", i, r.Name, r.Host())
	}
	return strings.NewReplacer("monitors:\n", monitors, "pools:\n", pools).Replace(c.DefaultConfig("", 30))
}

// reportIdle logs each node's CPU use and disk writes, and the traffic between them, over the given time.
func reportIdle(c *harness.Cluster, length time.Duration) {
	cpu, written := make([]time.Duration, len(c.Nodes)), make([]int64, len(c.Nodes))
	for i, p := range c.Nodes {
		cpu[i], written[i] = cpuTime(c.T, p.Cmd.Process.Pid), bytesWritten(c.T, p.Cmd.Process.Pid)
	}

	sent := clusterBytes(c)
	<-time.After(length)
	if len(c.Nodes) > 1 {
		var sum float64
		for socket, n := range clusterBytes(c) {
			sum += n - sent[socket]
		}
		c.T.Logf("| between the nodes | %.1f KB/s | %.0f GB a month |", sum/length.Seconds()/1e3, sum*30*24/length.Hours()/1e9)
	}

	for i, p := range c.Nodes {
		used := cpuTime(c.T, p.Cmd.Process.Pid) - cpu[i]
		wrote := bytesWritten(c.T, p.Cmd.Process.Pid) - written[i]
		c.T.Logf("| node %d of %d | %.2f%% of a core | %.2f GB a day |", i+1, len(c.Nodes), 100*used.Seconds()/length.Seconds(), float64(wrote)*24/length.Hours()/1e9)
	}
}

// clusterBytes returns how many bytes each open socket between the nodes has sent, with the headers of IPv4 and TCP.
func clusterBytes(c *harness.Cluster) map[string]float64 {
	const headers = 52 // with TCP timestamps

	sent := map[string]float64{}
	for _, p := range c.Nodes {
		out, err := exec.Command(harness.RequireProgram(c.T, "ss"), "-HOtni", "src", p.ClusterAddr, "or", "dst", p.ClusterAddr).Output()
		c.Must(err)

		for line := range strings.Lines(string(out)) {
			counter := func(name string) (n float64) {
				_, rest, _ := strings.Cut(line, " "+name+":")
				_, _ = fmt.Sscan(rest, &n) // ss leaves out zeros
				return n
			}

			ends := strings.Join(strings.Fields(line)[3:5], " ")
			sent[ends] = counter("bytes_sent") + headers*counter("segs_out")
		}
	}
	return sent
}

// bytesWritten returns how many bytes a process has written to storage.
func bytesWritten(t *testing.T, pid int) (n int64) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err == nil {
		_, value, _ := strings.Cut(string(text), "\nwrite_bytes:")
		_, err = fmt.Sscan(value, &n)
	}
	if err != nil {
		t.Fatal(err)
	}
	return n
}
