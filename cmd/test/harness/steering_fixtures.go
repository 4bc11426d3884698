package harness

import (
	"fmt"
	"net"
	"strings"
)

// FastMonitor is the monitor timing of most tests.
const FastMonitor = "interval: 1s, timeout: 500ms, fall: 3, rise: 2"

// SteadyMonitor is a monitor's timing that keeps endpoints up however slow the machine is.
const SteadyMonitor = "interval: 1s, timeout: 1s, fall: 100, rise: 1"

// OutageMonitor detects a simulated outage within seconds, but rides out the pauses of an overloaded machine.
const OutageMonitor = "interval: 2s, timeout: 1900ms, fall: 4, rise: 1"

// DefaultConfig returns a configuration in which www.example.com steers to the nearest region's backend. monitor holds
// the monitor's timing, such as [FastMonitor].
func (c *Cluster) DefaultConfig(monitor string, ttl int) string {
	var b strings.Builder
	_, port, _ := net.SplitHostPort(c.Regions[0].Addr)
	fmt.Fprintf(&b, "regions:\n")
	for _, r := range c.Regions {
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}}\n", r.Name, r.IATA)
	}

	fmt.Fprintf(&b, "monitors:\n  - {name: web, http: {port: %s, path: /healthz}, %s}\npools:\n", port, monitor)
	for _, r := range c.Regions {
		fmt.Fprintf(&b, "  - {name: web-%s, region: %s, monitor: web, endpoints: [{name: a, address: %s}]}\n", r.Name, r.Name, r.Host())
	}

	fmt.Fprintf(&b, "services:\n  - name: www.example.com\n    ttl: %d\n    steer:\n      nearest:\n", ttl)
	for _, r := range c.Regions {
		fmt.Fprintf(&b, "        - {pool: web-%s}\n", r.Name)
	}
	return b.String()
}

// SampleConfig returns the configuration that scripts and documentation samples expect. Its endpoints have
// documentation addresses, and are probed at the regions' backends.
func (c *Cluster) SampleConfig(monitor string) string {
	addresses := []string{"192.0.2.10", "198.51.100.10", "203.0.113.10"}
	providers := []string{"aws, azs: [a, b]", "gcp", "azure"}
	_, port, _ := net.SplitHostPort(c.Regions[0].Addr)

	var regions, pools, steer strings.Builder
	for i, r := range c.Regions {
		fmt.Fprintf(&regions, "  - {name: %s, place: {iata: %s}, provider: %s}\n", r.Name, r.IATA, providers[i])
		fmt.Fprintf(&pools, "  - {name: web-%s, region: %s, monitor: web, endpoints: [{name: a, address: %s, probe: {address: %s}}]}\n", r.Name, r.Name, addresses[i], r.Host())
		fmt.Fprintf(&steer, "        - {pool: web-%s}\n", r.Name)
	}

	return "regions:\n" + regions.String() +
		"monitors:\n  - {name: web, http: {port: " + port + ", path: /healthz}, " + monitor + "}\n" +
		"pools:\n" + pools.String() + "services:\n  - name: www.example.com\n    ttl: 30\n    steer:\n      nearest:\n" + steer.String()
}
