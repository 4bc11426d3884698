package main

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"
)

// TestBenchIdle measures what nodes cost while they probe 10 healthy endpoints and nothing else happens. `make bench` runs it.
func TestBenchIdle(t *testing.T) {
	if os.Getenv("MERIDIAN_BENCH") == "" {
		t.Skip("set MERIDIAN_BENCH=1, or run make bench")
	}
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			c := newCluster(t)
			c.nodes = c.nodes[:nodes]
			for i := range c.nodes {
				c.start(i)
			}
			eventually(t, time.Minute, "the voters", func() error { return c.checkVoters(nodes) })
			c.must(c.callAPI(0, http.MethodPut, "/zones/"+c.zone, "text/dns", demoZone, nil))
			c.must(c.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.tenEndpointConfig()), nil))
			<-time.After(20 * time.Second) // wait for the first verdicts, and for start-up memory to be released
			c.reportIdle(time.Minute)
		})
	}
}

// tenEndpointConfig returns the default configuration plus seven single-endpoint pools with monitors of their own.
func (c *cluster) tenEndpointConfig() string {
	monitors, pools := "monitors:\n", "pools:\n"
	for i := range 7 {
		r := c.regions[i%len(c.regions)]
		monitors += fmt.Sprintf("  - {name: m%d, http: {port: %s, path: /healthz}}\n", i, strings.TrimPrefix(r.addr, r.host()+":"))
		pools += fmt.Sprintf("  - {name: p%d, region: %s, monitor: m%[1]d, endpoints: [{name: a, address: %[3]s}]}\n", i, r.name, r.host())
	}
	return strings.NewReplacer("monitors:\n", monitors, "pools:\n", pools).Replace(c.defaultConfig("", 30))
}

// reportIdle logs each node's CPU use and disk writes over the given time.
func (c *cluster) reportIdle(length time.Duration) {
	cpu, written := make([]time.Duration, len(c.nodes)), make([]int64, len(c.nodes))
	for i, p := range c.nodes {
		cpu[i], written[i] = cpuTime(c.t, p.cmd.Process.Pid), bytesWritten(c.t, p.cmd.Process.Pid)
	}
	<-time.After(length)
	for i, p := range c.nodes {
		used, wrote := cpuTime(c.t, p.cmd.Process.Pid)-cpu[i], bytesWritten(c.t, p.cmd.Process.Pid)-written[i]
		c.t.Logf("| node %d of %d | %.2f%% of a core | %.2f GB a day |", i+1, len(c.nodes), 100*used.Seconds()/length.Seconds(), float64(wrote)*24/length.Hours()/1e9)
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
