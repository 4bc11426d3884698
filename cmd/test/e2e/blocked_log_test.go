package e2e

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A node whose output is a full or a broken pipe starts, elects itself and stops.
func TestUnwritableLog(t *testing.T) {
	t.Parallel()
	for _, broken := range []bool{false, true} {
		c := harness.NewCluster(t)
		p := c.Nodes[0]

		collector, pipe, err := os.Pipe()
		c.Must(err)
		defer collector.Close()
		defer pipe.Close()

		c.Must(pipe.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)))
		for err == nil {
			_, err = pipe.Write(make([]byte, 4096))
		}
		if broken {
			collector.Close()
		}

		p.Log = pipe
		c.Start(0)
		harness.Eventually(t, time.Minute, "the node leads", func() error { return c.CheckVoters(1) })

		c.Must(p.Cmd.Process.Signal(syscall.SIGTERM))
		harness.Eventually(t, time.Minute, "the node exits", func() error {
			select {
			case <-p.Exited:
				return nil
			default:
				return errors.New("it runs")
			}
		})
		if state := p.Cmd.ProcessState; !state.Success() {
			t.Errorf("broken pipe %v: the node ended with %v, want exit code 0", broken, state)
		}
	}
}
