package docs

import (
	"bufio"
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// TestRollingDeploymentLiftsItsDrain ends the script's wait for a long TTL window in each way that it can fail.
func TestRollingDeploymentLiftsItsDrain(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure("interval: 2s, timeout: 1900ms, confirm: 200ms, fall: 3, rise: 2", 3600)

	// Under nohup or in the background, the shell would inherit ignored signals, which it cannot trap. A signal that this
	// process catches has its default action in a child.
	caught := make(chan os.Signal, 1)
	defer signal.Stop(caught)
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(s) {
			signal.Notify(caught, s)
		}
	}

	for _, way := range []struct {
		shell, timeout string
		signal         syscall.Signal // for the script's process group; 0 for none
	}{
		{"sh", "1s", 0},
		{"sh", "10m", syscall.SIGINT},
		{"sh", "10m", syscall.SIGTERM},
		{"sh", "10m", syscall.SIGHUP},
		{"bash", "10m", syscall.SIGINT},
		{"bash", "10m", syscall.SIGTERM},
	} {
		dir := t.TempDir()
		harness.WriteFile(t, filepath.Join(dir, "rolling.sh"), strings.Replace(rollingScript(t), " -o yaml", " -o yaml --timeout "+way.timeout, 1))

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		command := "exec " + way.shell + " rolling.sh " + c.Regions[0].Name + " 2>&1"
		cmd, err := harness.DocShell(ctx, dir, command, "MERIDIAN_ADDR=http://"+c.Nodes[0].APIAddr, "MERIDIAN_TOKEN="+harness.AdminToken)
		c.Must(err)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		out, err := cmd.StdoutPipe()
		c.Must(err)
		c.Must(cmd.Start())

		var output string
		for lines := bufio.NewScanner(out); lines.Scan(); {
			output += lines.Text() + "\n"
			if way.signal != 0 && strings.HasPrefix(lines.Text(), "Waiting for the TTL window") {
				c.Must(syscall.Kill(-cmd.Process.Pid, way.signal))
			}
		}

		err = cmd.Wait()
		if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(output, "Undrained") {
			t.Errorf("%+v: got %v, want the drain lifted and exit code 1:\n%s", way, err, output)
		}
		if left, err := c.RunCLI(0, "get", "controls"); err != nil || strings.Contains(left, "deployment") {
			t.Fatalf("%+v: got these controls (%v), want none:\n%s", way, err, left)
		}
	}
}
