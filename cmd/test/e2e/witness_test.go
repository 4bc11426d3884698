package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// Two sites get a witness, which leads while one of them is drained and switched off, and then dies itself.
func TestE2EWitnessAndStoppedNode(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	site, witness := c.Nodes[1], c.Nodes[2]

	// await repeats a command on the first node until it prints want.
	await := func(line, want string) (out string) {
		t.Helper()
		harness.Eventually(t, time.Minute, line+" prints "+want, func() (err error) {
			if out, err = c.RunCLI(0, strings.Fields(line)...); !strings.Contains(out, want) {
				return fmt.Errorf("error %v:\n%s", err, out)
			}
			return nil
		})
		return out
	}
	mustLack := func(out, unwanted string) {
		t.Helper()
		if strings.Contains(out, unwanted) {
			t.Errorf("want no %q in:\n%s", unwanted, out)
		}
	}

	c.Start(0)
	c.Start(1)
	await("status", "each hold half of the voters")

	_, apiPort, _ := net.SplitHostPort(witness.APIAddr)
	_, clusterPort, _ := net.SplitHostPort(witness.ClusterAddr)
	binary, err := harness.Binary()
	c.Must(err)
	c.Must(os.Remove(witness.ConfigFile))

	join := witness.NS.Command(binary, "join", "--witness", "--name", "third", "--region", "office", "--address", "127.0.0.1",
		"--api-port", apiPort, "--cluster-port", clusterPort, "--allow", "127.0.0.0/8", "--peer", c.Nodes[0].ClusterAddr,
		"--config", witness.ConfigFile, "--data-dir", witness.DataDir, "--token", harness.AdminToken)
	join.Env = append(os.Environ(), "MERIDIAN_CONFIG="+c.Dir+"/contexts.yaml")
	if out, err := join.CombinedOutput(); err != nil || strings.Contains(string(out), "nameservers") {
		t.Fatalf("meridian join --witness: error %v, want success and no advice on nameservers:\n%s", err, out)
	}

	c.Start(2)
	harness.Eventually(t, time.Minute, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(2, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig(harness.FastMonitor, 1)), nil))
	harness.Eventually(t, time.Minute, "every endpoint is up", c.CheckHealthy)

	mustLack(await("status", "3 "), "of the voters")
	mustLack(await("dig www.example.com", site.Name), "third")
	await("zone nameservers example.com --add third --dry-run", "that serves DNS")
	await("cluster confirm-stopped --yes "+site.Name, "still answers")
	await("cluster step-down --to third", "meridian cluster step-down")

	// A clean shutdown settles the drain that the node has published, and no later one.
	await("drain --reason test --wait region/"+site.Name, "\ndrained: ")
	first := getJSON[api.ControlList](t, c, 0, "/controls").Items[0].Id
	c.Must(site.Cmd.Process.Signal(syscall.SIGTERM))
	<-site.Exited
	mustLack(await("drain --wait "+first, "honours TTLs; "+site.Name+" reported at"), "incomplete")

	later := "drain --reason test --wait --timeout 1s region/" + c.Regions[2].Name
	await(later, "run meridian cluster confirm-stopped "+site.Name)
	await("cluster confirm-stopped --yes "+site.Name, "Confirmed as stopped")
	await(later, "honours TTLs; bootstrap confirmed at")
	mustLack(await("get windows", "bootstrap confirmed at"), "not confirmed")
	await("audit -o json", "member.confirm-stopped")

	c.Start(1)
	await("audit -o json", "member.return")

	witness.Kill()
	await("status", "a witness only votes and probes")
	mustLack(await("get control "+first, "\ndrained: "), "third")
}
