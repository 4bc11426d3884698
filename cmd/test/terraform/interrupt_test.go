package terraform

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// Ctrl-C arrives while three creations are committed, but their responses are still on the way.
func TestInterruptLosesNothing(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(zoneHCL)
	s.apply()

	committed := make(chan struct{}, 3)
	released := make(chan struct{})
	front := proxy(t, c.Nodes[0].APIAddr, func(res *http.Response) bool {
		if strings.HasSuffix(res.Request.URL.Path, "/changes") {
			committed <- struct{}{}
			<-released
		}
		return true
	})
	release := sync.OnceFunc(func() { close(released) })
	defer release()

	s.write(zoneHCL + recordHCL("a", "a", "A", `"192.0.2.1"`) + recordHCL("b", "b", "A", `"192.0.2.1"`) + recordHCL("c", "c", "A", `"192.0.2.1"`))
	log := filepath.Join(s.dir, "trace.log")
	cmd := s.command("apply", "-auto-approve")
	cmd.Env = append(cmd.Env, "MERIDIAN_ADDR="+front, "TF_LOG=trace", "TF_LOG_PATH="+log)

	defer s.watch()()
	c.Must(cmd.Start())
	defer cmd.Process.Kill()

	for range cap(committed) {
		select {
		case <-committed:
		case <-time.After(2 * time.Minute):
			t.Fatal("the apply sends three writes: not within 2m")
		}
	}

	c.Must(cmd.Process.Signal(os.Interrupt))
	harness.Eventually(t, time.Minute, "the provider has been told to stop", func() error {
		text, err := os.ReadFile(log)
		if err == nil && !stopServed.Match(text) {
			err = os.ErrNotExist
		}
		return err
	})

	release()
	_ = cmd.Wait() // an interrupted run fails
	s.planIsEmpty()

	t.Log("The log has each request, and no token.")
	contains(t, strings.Join(requestLine.FindAllString(s.file("trace.log"), -1), "\n"), "/api/v1/changes", "method=POST", "status=200")
	if strings.Contains(s.file("trace.log"), harness.AdminToken) {
		t.Error("the log has the token")
	}
}

// Lines of the provider in the log.
var (
	stopServed  = regexp.MustCompile(`Served request.*tf_rpc=StopProvider`)
	requestLine = regexp.MustCompile(`Meridian API request.*`)
)
