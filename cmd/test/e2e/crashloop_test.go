package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A node that is killed again and again, as by the out-of-memory killer, pauses its probes and keeps the rest running.
func TestE2ECrashLoop(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)
	crashing := c.Nodes[0]
	alarmed := func(want bool) func() error {
		return func() error {
			out, _ := c.RunCLI(0, "cluster", "check") // it exits nonzero when there are problems
			if err := c.CheckVoters(3); err != nil {
				return err
			}
			if strings.Contains(out, "crashed 3 times in a row") != want {
				return fmt.Errorf("cluster check printed:\n%s", out)
			}
			return nil
		}
	}
	for crashes := 1; crashes <= 3; crashes++ {
		crashing.Crash()
		c.Start(0)
		harness.Eventually(t, time.Minute, "only the third crash raises the alarm", alarmed(crashes == 3))
	}

	endpoint := "web-" + c.Regions[1].Name + "/a"
	if out, err := c.RunCLI(0, "probe", endpoint); err == nil || !strings.Contains(out+err.Error(), "paused until") {
		t.Errorf("a paused node sent a probe: %v\n%s", err, out)
	}
	harness.Eventually(t, time.Minute, "the paused node takes a write", func() error {
		return c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig(harness.FastMonitor, 6)), nil)
	})
	harness.AwaitAddress(t, "the paused node", crashing.DNSAddr, "www."+c.Zone)
	harness.Eventually(t, time.Minute, "the node is still paused", alarmed(true))

	c.Must(crashing.Cmd.Process.Signal(syscall.SIGTERM))
	<-crashing.Exited
	c.Start(0)
	harness.Eventually(t, time.Minute, "a clean restart ends the pause", func() error {
		_, err := c.RunCLI(0, "probe", endpoint)
		return err
	})
	harness.Eventually(t, time.Minute, "the alarm is gone", alarmed(false))
}
