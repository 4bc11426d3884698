package main

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A node that is killed again and again, as by the out-of-memory killer, pauses its probes and keeps the rest running.
func TestE2ECrashLoop(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startAndConfigure(fastMonitor, 5)
	crashing := c.nodes[0]
	alarmed := func(want bool) func() error {
		return func() error {
			out, _ := c.runCLI(0, "cluster", "check") // it exits nonzero when there are problems
			if err := c.checkVoters(3); err != nil {
				return err
			}
			if strings.Contains(out, "crashed 3 times in a row") != want {
				return fmt.Errorf("cluster check printed:\n%s", out)
			}
			return nil
		}
	}
	for crashes := 1; crashes <= 3; crashes++ {
		crashing.crash()
		c.start(0)
		eventually(t, time.Minute, "only the third crash raises the alarm", alarmed(crashes == 3))
	}

	endpoint := "web-" + c.regions[1].name + "/a"
	if out, err := c.runCLI(0, "probe", endpoint); err == nil || !strings.Contains(out+err.Error(), "paused until") {
		t.Errorf("a paused node sent a probe: %v\n%s", err, out)
	}
	eventually(t, time.Minute, "the paused node takes a write", func() error {
		return c.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.defaultConfig(fastMonitor, 6)), nil)
	})
	if out, err := c.runCLI(0, "dig", "www."+c.zone); err != nil || !strings.Contains(out, "NOERROR") {
		t.Errorf("the paused node does not answer: %v\n%s", err, out)
	}

	c.must(crashing.cmd.Process.Signal(syscall.SIGTERM))
	<-crashing.exited
	c.start(0)
	eventually(t, time.Minute, "a clean restart ends the pause", func() error {
		_, err := c.runCLI(0, "probe", endpoint)
		return err
	})
	eventually(t, time.Minute, "the alarm is gone", alarmed(false))
}
