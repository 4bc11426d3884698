package terraform

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// runCLI runs a command against the first node, and returns its output.
func runCLI(c *harness.Cluster, args ...string) string {
	c.T.Helper()
	out, err := c.RunCLI(0, args...)
	if err != nil {
		c.T.Fatalf("meridian %s: %v\n%s", args[0], err, out)
	}
	return string(out)
}

func TestMonitorSettingsCanBeOff(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(`
resource "meridian_monitor" "bare" {
  name = "bare"
  tcp  = { port = 1 }
}
resource "meridian_monitor" "chosen" {
  name             = "chosen"
  tcp              = { port = 3 }
  interval         = "5s"
  confirm          = "off"
  max_failure_rate = false
}`)
	contains(t, s.apply(), "2 added", "!Warning")
	s.planIsEmpty()

	call(c, http.MethodDelete, "/safety-rules/keep-names", "") // its import would be a change
	s.write(runCLI(c, "get", "config", "-o", "hcl"))
	contains(t, s.file("main.tf"), `confirm = "off"`, `max_failure_rate = "off"`)
	contains(t, s.apply(), "0 changed")
}

func TestWhatCommandsMade(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	for _, name := range []string{"a", "b"} {
		runCLI(c, "notify", "add", "webhook", name, "--url", "https://127.0.0.1:1/"+name, "--no-test")
	}

	s := newStack(t, c)
	s.write(runCLI(c, "get", "config", "-o", "hcl"))
	contains(t, s.apply(), "3 imported", "!Another owner")

	t.Log("Neither receiver is the last one on its own.")
	contains(t, s.must("plan", "-destroy"), "this leaves no receiver of pages", "this removes the safety rule keep-names")
	contains(t, s.must("plan", "-destroy", "-target=meridian_notification.a"), "!no receiver")

	t.Log("Once Terraform has written a receiver, only its owner protects it.")
	call(c, http.MethodPut, "/notifications/a", `{"name":"a","owner":"","webhook":{"url":"https://127.0.0.1:1/a"}}`)
	file := filepath.Join(s.dir, "empty.yaml")
	harness.WriteFile(t, file, "{}")
	if out := runCLI(c, "apply", "--prune", "--yes", "-f", file); !strings.Contains(out, "- notification/a") {
		t.Errorf("the receiver was not pruned:\n%s", out)
	}
}
