package docs

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// rollingScript returns the rolling deployment of docs/traffic/drain.md.
func rollingScript(t *testing.T) string {
	script := regexp.MustCompile("(?s)```sh\n(#!/bin/sh\n# Usage: rolling.*?)```").FindStringSubmatch(harness.ReadRepoFile(t, "docs/traffic/drain.md"))
	if script == nil {
		t.Fatal("the page has no script")
	}
	return script[1]
}

// TestRollingDeployment runs the script of docs/traffic/drain.md as an operator. Each server stays away until it is found down.
func TestRollingDeployment(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	harness.WriteFile(t, filepath.Join(dir, "rolling.sh"), rollingScript(t))
	harness.WriteFile(t, filepath.Join(dir, "deploy"), "#!/bin/sh\necho restart\nread -r done\n")

	c := harness.NewCluster(t)
	c.StartAndConfigure("interval: 2s, timeout: 1900ms, confirm: 200ms, fall: 3, rise: 2", 1)
	var token struct{ Token string }
	c.Must(c.CallAPI(0, http.MethodPost, "/tokens", "application/json", []byte(`{"name":"deploy","role":"operator"}`), &token))
	_, err := c.RunCLI(0, "drain", "region/"+c.Regions[0].Name, "--in", "2h", "--reason", "colleague")
	c.Must(err)

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	command := fmt.Sprintf("chmod +x deploy && sh rolling.sh %s %s 2>&1", c.Regions[0].Name, c.Regions[1].Name)
	cmd, err := harness.DocShell(ctx, dir, command, "MERIDIAN_ADDR=http://"+c.Nodes[0].APIAddr, "MERIDIAN_TOKEN="+token.Token)
	c.Must(err)
	in, err := cmd.StdinPipe()
	c.Must(err)
	out, err := cmd.StdoutPipe()
	c.Must(err)
	c.Must(cmd.Start())

	restarted := 0
	for lines := bufio.NewScanner(out); lines.Scan(); {
		t.Log(lines.Text())
		if lines.Text() == "restart" {
			restartRegion(c, c.Regions[restarted])
			restarted++
			fmt.Fprintln(in)
		}
	}
	c.Must(cmd.Wait())

	for i := range c.Nodes {
		for _, r := range c.Regions {
			if got, err := c.QueryWWW(i, r.ClientSubnet); len(got) != 1 || got[0] != r.Host() {
				t.Errorf("node %d gives the clients of %s %v, %v", i, r.Name, got, err)
			}
		}
	}

	left, err := c.RunCLI(0, "get", "controls")
	if restarted != 2 || !strings.Contains(left, "colleague") || strings.Contains(left, "deployment") {
		t.Errorf("after %d restarts, the controls are:\n%s%v", restarted, left, err)
	}
}

// restartRegion stops a region's server until the cluster finds it down.
func restartRegion(c *harness.Cluster, r *harness.Region) {
	r.Fail(c.T)
	defer r.Heal(c.T)

	harness.Eventually(c.T, time.Minute, r.Name+" is down", func() error {
		var health struct{ Items []struct{ Measured string } }
		c.Must(c.CallAPI(0, http.MethodGet, "/health?region="+r.Name, "", nil, &health))
		if got := health.Items[0].Measured; got != "down" {
			return fmt.Errorf("it is %s", got)
		}
		return nil
	})
}
