package faults

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// startRegions starts three nodes, each with its region's endpoint on the same machine. more is appended to each node's
// configuration file.
func (f *faultCluster) startRegions(more string) (endpoints []net.Listener) {
	f.T.Helper()
	var regions, pools, steer strings.Builder
	for i, r := range harness.TestRegions {
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf("join: [%q]", f.Nodes[0].ClusterAddr)
		}

		f.addMachine(how)
		f.appendConfig(i, "region: "+r.Name+"\n"+more)
		f.Nodes[i].NS.AddAddress(endpointOf(i), "lo")
		endpoints = append(endpoints, acceptAndClose(f.T, f.Nodes[i].NS, endpointOf(i)+":80"))
		fmt.Fprintf(&regions, "  - {name: %s, place: {iata: %s}}\n", r.Name, r.IATA)
		fmt.Fprintf(&pools, "  - {name: %s, region: %s, monitor: web, endpoints: [{name: a, address: %s}]}\n", r.Name, r.Name, endpointOf(i))
		fmt.Fprintf(&steer, "        - {pool: %s}\n", r.Name)
		f.Start(i)
	}

	harness.Eventually(f.T, 60*time.Second, "every node votes", func() error { return f.CheckVoters(3) })
	f.Must(f.CallAPI(0, http.MethodPut, "/zones/"+f.Zone, "text/dns", harness.DemoZone, nil))
	text := "regions:\n" + regions.String() + "monitors:\n  - {name: web, tcp: {port: 80}, " + harness.FastMonitor + "}\npools:\n" + pools.String() +
		"services:\n  - name: www.example.com\n    ttl: 5\n    steer:\n      nearest:\n" + steer.String()
	f.Must(f.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(text), nil))
	harness.Eventually(f.T, 60*time.Second, "every endpoint is up", func() error { return f.CheckEndpointsUp(3) })
	return endpoints
}

// endpointOf returns the address of a region's endpoint.
func endpointOf(region int) string { return fmt.Sprintf("45.33.%d.80", 11+region) }

// appendConfig appends text to node i's configuration file.
func (f *faultCluster) appendConfig(i int, text string) {
	f.T.Helper()
	old, err := os.ReadFile(f.Nodes[i].ConfigFile)
	f.Must(err)
	harness.WriteFile(f.T, f.Nodes[i].ConfigFile, string(old)+text)
}

// acceptAndClose listens in a namespace, and closes every connection at once.
func acceptAndClose(t *testing.T, ns *harness.Namespace, addr string) net.Listener {
	t.Helper()
	l, err := ns.Listen(addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })

	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			c.Close()
		}
	}()
	return l
}

// checkLocalAnswer returns nil if node i steers a region's clients to want. It queries from the node's own machine.
func (f *faultCluster) checkLocalAnswer(i, region int, want string) error {
	conn, err := f.Nodes[i].NS.Dial("udp", f.Nodes[i].DNSAddr)
	if err != nil {
		return err
	}
	defer conn.Close()

	m, _, err := (&dns.Client{Timeout: 2 * time.Second}).ExchangeWithConn(harness.WWWQuery(harness.TestRegions[region].Client), &dns.Conn{Conn: conn})
	if err != nil {
		return err
	}
	if got := harness.AnswerAddresses(m); !slices.Equal(got, []string{want}) {
		return fmt.Errorf("%s sends clients in %s to %v", f.Nodes[i].Name, harness.TestRegions[region].Name, got)
	}
	return nil
}

// checkClusterCheck runs `meridian cluster check` on node i's machine, and returns nil if it exits with code and prints
// want.
func (f *faultCluster) checkClusterCheck(i, code int, want string) error {
	text, err := f.RunCLI(i, "cluster", "check")
	got := 0
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		got = exit.ExitCode()
	}
	if got != code || !strings.Contains(text, want) {
		return fmt.Errorf("%v: %s", err, text)
	}
	return nil
}

// Three agents out of six vantages die at once, and then a region fails. The region leaves the answers once the agents
// are marked absent. The agents vote again when they return.
func TestFaultDeadAgents(t *testing.T) {
	f := newEmptyFaultCluster(t)
	endpoints := f.startRegions("")
	var agents []int
	for range 3 {
		i := f.addMachine("")
		p := f.Nodes[i]
		harness.WriteFile(t, p.ConfigFile, fmt.Sprintf("node: %s\nrole: agent\nregion: eu-central\ndataDir: %s\ncluster: {listen: %q, join: [%q]}\n", p.Name, p.DataDir, p.ClusterAddr, f.Nodes[0].ClusterAddr))
		f.Start(i)
		agents = append(agents, i)
	}

	f.Must(f.checkLocalAnswer(0, 0, endpointOf(0)))
	harness.Eventually(t, 30*time.Second, "six vantages vote", func() error { return f.checkClusterCheck(0, 0, "can lose 2 more probing nodes") })
	for _, i := range agents {
		f.Nodes[i].Kill()
	}

	began := time.Now()
	harness.Eventually(t, 30*time.Second, "an alarm reports that nothing fails over", func() error { return f.checkClusterCheck(1, 2, "critical: too few nodes and agents vote on health") })
	endpoints[0].Close()
	for i := range harness.TestRegions {
		harness.Eventually(t, 100*time.Second, "the region leaves the answers", func() error { return f.checkLocalAnswer(i, 0, endpointOf(1)) })
	}

	t.Logf("the region left the answers %v after the agents died", time.Since(began).Round(time.Second))
	harness.Eventually(t, 30*time.Second, "the agents are absent", func() error {
		return f.checkClusterCheck(1, 1, "are absent (no probe results for over a minute): other nodes and agents have taken over")
	})
	for _, i := range agents {
		f.Start(i)
	}
	harness.Eventually(t, 30*time.Second, "the agents count again", func() error { return f.checkClusterCheck(0, 0, "can lose 2 more probing nodes") })
}

// A node that is cut off together with its region keeps its answers, because it cannot reach the two reference targets
// either. When it reaches them but still no peer, it concludes that the other regions are dead, and steers all clients
// to its own.
func TestFaultCutOff(t *testing.T) {
	const outside1, outside2 = "45.33.97.1", "45.33.98.1"
	f := newEmptyFaultCluster(t)
	acceptAndClose(t, f.net.AddHost("outside1", outside1), outside1+":443")
	acceptAndClose(t, f.net.AddHost("outside2", outside2), outside2+":443")
	f.startRegions(fmt.Sprintf("probing: {reference: [%q, %q]}\n", "tcp://"+outside1+":443", "tcp://"+outside2+":443"))
	harness.Eventually(t, 30*time.Second, "no problems are reported", func() error { return f.checkClusterCheck(2, 0, "No problems found") })

	f.net.SetCable(f.Nodes[2].Name, false)
	inside := *f.Cluster // calls the API from the node's own machine
	inside.Client = &http.Client{Transport: &http.Transport{DialContext: f.Nodes[2].NS.DialContext}}
	harness.Eventually(t, 60*time.Second, "it has been without a leader for twice as long as it waits", func() error {
		var st struct{ StateAge string }
		err := inside.CallAPI(2, http.MethodGet, "/cluster", "", nil, &st)
		if age, _ := time.ParseDuration(st.StateAge); age < 20*time.Second {
			return fmt.Errorf("%v, %w", age, err)
		}
		return err
	})
	for region := range harness.TestRegions {
		f.Must(f.checkLocalAnswer(2, region, endpointOf(region)))
	}
	f.Must(f.checkClusterCheck(2, 2, "cannot reach any reference target"))

	f.setLink(0, false)
	f.setLink(1, false)
	f.net.SetCable(f.Nodes[2].Name, true)
	for region := range harness.TestRegions {
		harness.Eventually(t, 60*time.Second, "it goes by what it reaches", func() error { return f.checkLocalAnswer(2, region, endpointOf(2)) })
	}
}
