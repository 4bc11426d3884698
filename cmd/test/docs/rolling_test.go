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

// maintenanceLine returns the line of a page that drains us-east and then stops it.
func maintenanceLine(t *testing.T, page string) string {
	line := regexp.MustCompile(`(?m)^meridian drain .* && ssh us-east .*$`).FindString(harness.ReadRepoFile(t, page))
	if line == "" {
		t.Fatalf("%s does not stop us-east", page)
	}
	return line
}

// TestRollingDeployment runs the manual's scripts that stop servers, as an operator and under load. Each server stays away
// until it is found down, and no request may fail.
func TestRollingDeployment(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	harness.WriteFile(t, filepath.Join(dir, "rolling.sh"), rollingScript(t))
	harness.WriteFile(t, filepath.Join(dir, "deploy"), "#!/bin/sh\necho restart\nread -r done\n")

	const ttl = 3
	c := harness.NewCluster(t)
	c.StartAndConfigure("interval: 2s, timeout: 1900ms, confirm: 200ms, fall: 3, rise: 2", ttl)
	var token struct{ Token string }
	c.Must(c.CallAPI(0, http.MethodPost, "/tokens", "application/json", []byte(`{"name":"deploy","role":"operator"}`), &token))
	_, err := c.RunCLI(0, "drain", "region/"+c.Regions[0].Name, "--in", "2h", "--reason", "colleague")
	c.Must(err)

	defer startLoad(c, ttl)()
	run := func(command string, regions ...*harness.Region) string {
		return runRestarts(c, dir, token.Token, command, regions)
	}

	run(fmt.Sprintf("chmod +x deploy && sh rolling.sh %s %s", c.Regions[0].Name, c.Regions[1].Name), c.Regions[0], c.Regions[1])
	for _, page := range []string{"docs/traffic/drain.md", "docs/start/tasks.md"} {
		out := run("ssh() { ./deploy; }; "+maintenanceLine(t, page), c.Regions[0])
		run("meridian undrain " + regexp.MustCompile(`\bc\d+\b`).FindString(out) + " --wait")
	}

	for i := range c.Nodes {
		for _, r := range c.Regions {
			if got, err := c.QueryWWW(i, r.ClientSubnet); len(got) != 1 || got[0] != r.Host() {
				t.Errorf("node %d gives the clients of %s %v, %v", i, r.Name, got, err)
			}
		}
	}

	left, err := c.RunCLI(0, "get", "controls")
	if !strings.Contains(left, "colleague") || strings.Count(left, "region/") != 1 {
		t.Errorf("want only the colleague's drain, got the controls:\n%s%v", left, err)
	}
}

// runRestarts runs a command that must succeed, and returns its output. Whenever the command prints "restart", it restarts
// the next of some regions, and then sends the command a line.
func runRestarts(c *harness.Cluster, dir, token, command string, regions []*harness.Region) (output string) {
	ctx, cancel := context.WithTimeout(c.T.Context(), 3*time.Minute)
	defer cancel()

	cmd, err := harness.DocShell(ctx, dir, "exec 2>&1; "+command, "MERIDIAN_ADDR=http://"+c.Nodes[0].APIAddr, "MERIDIAN_TOKEN="+token)
	c.Must(err)
	in, err := cmd.StdinPipe()
	c.Must(err)
	out, err := cmd.StdoutPipe()
	c.Must(err)
	c.Must(cmd.Start())

	for lines := bufio.NewScanner(out); lines.Scan(); {
		c.T.Log(lines.Text())
		output += lines.Text() + "\n"
		if lines.Text() == "restart" {
			restartRegion(c, regions[0])
			regions = regions[1:]
			fmt.Fprintln(in)
		}
	}

	c.Must(cmd.Wait())
	if len(regions) > 0 {
		c.T.Errorf("%s did not restart %s", command, regions[0].Name)
	}
	return output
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
