package bench

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// TestBenchIdle measures what nodes cost while they probe 10 healthy endpoints and nothing else happens. `make bench` runs it.
func TestBenchIdle(t *testing.T) {
	if os.Getenv("MERIDIAN_BENCH") == "" {
		t.Skip("set MERIDIAN_BENCH=1, or run make bench")
	}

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

// reportIdle logs each node's CPU use and disk writes over the given time.
func reportIdle(c *harness.Cluster, length time.Duration) {
	cpu, written := make([]time.Duration, len(c.Nodes)), make([]int64, len(c.Nodes))
	for i, p := range c.Nodes {
		cpu[i], written[i] = cpuTime(c.T, p.Cmd.Process.Pid), bytesWritten(c.T, p.Cmd.Process.Pid)
	}
	<-time.After(length)
	for i, p := range c.Nodes {
		used := cpuTime(c.T, p.Cmd.Process.Pid) - cpu[i]
		wrote := bytesWritten(c.T, p.Cmd.Process.Pid) - written[i]
		c.T.Logf("| node %d of %d | %.2f%% of a core | %.2f GB a day |", i+1, len(c.Nodes), 100*used.Seconds()/length.Seconds(), float64(wrote)*24/length.Hours()/1e9)
	}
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
