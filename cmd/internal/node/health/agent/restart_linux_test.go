package agent

import (
	"io"
	"net"
	"os"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
)

// An agent hands its ports over to a new process, and returns an error if that process fails.
func TestAgentGracefulRestart(t *testing.T) {
	for name, works := range map[string]bool{"it works": true, "it ends before": false} {
		t.Run(name, func(t *testing.T) {
			cfg := nodetest.AgentConfig(t, "probe", nodetest.FreeAddr(t))
			if err := cfg.Complete(); err != nil {
				t.Fatal(err)
			}

			wanted := make(chan os.Signal, 1)
			wanted <- nil
			successor := make(chan error, 1)

			a, err := New(cfg, Options{Token: nodetest.Token, Log: nodetest.DiscardLog(), Succession: restart.Config{Wanted: wanted, Start: func([]*os.File) (io.ReadWriteCloser, error) {
				mine, theirs := net.Pipe()
				go func() {
					defer theirs.Close()

					next, err := New(cfg, Options{Token: nodetest.Token, Log: nodetest.DiscardLog(), Before: theirs})
					if err == nil && works {
						next.oldProcess.Dismiss()
						<-next.oldProcess.Done()
					}
					if err == nil {
						next.close()
					}
					successor <- err
				}()
				return mine, nil
			}}})
			if err != nil {
				t.Fatal(err)
			}
			if err := a.Run(t.Context()); (err == nil) != works {
				t.Errorf("the agent ends with %v", err)
			}
			if err := <-successor; err != nil {
				t.Errorf("its successor: %v", err)
			}
		})
	}
}
