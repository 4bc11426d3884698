package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

func TestMain(m *testing.M) { harness.Main(m) }

// patience bounds every wait.
const patience = 5 * time.Minute

// require leaves the test to the long tier, and skips it if an API server or one of the programs cannot be run.
func require(t *testing.T, programs ...string) {
	t.Helper()
	tier.Long(t, "needs a real API server, and versions of ExternalDNS that take minutes to build")
	for _, name := range append(programs, "etcd", "kube-apiserver") {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed (see make kubernetes in make help)", name)
		}
	}
}

// daemon is a program that runs in the background until it is stopped or the test ends.
type daemon struct {
	cmd     *exec.Cmd
	logFile string
	exited  chan struct{}
}

func startDaemon(t *testing.T, cmd *exec.Cmd) *daemon {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	d := &daemon{cmd, log.Name(), make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the log says why
		close(d.exited)
	}()
	t.Cleanup(func() {
		d.kill()
		if t.Failed() {
			t.Logf("log of %s:\n%s", cmd.Args[0], harness.Tail([]byte(d.log()), 1500))
		}
	})
	return d
}

func (d *daemon) kill() {
	_ = d.cmd.Process.Kill() // it may have exited
	<-d.exited
}

func (d *daemon) log() string {
	text, _ := os.ReadFile(d.logFile)
	return string(text)
}

// await polls until check returns nil. It fails the test at once if the program exits first.
func (d *daemon) await(t *testing.T, what string, check func() error) {
	t.Helper()
	harness.Eventually(t, patience, what, func() error {
		err := check()
		if err != nil {
			select {
			case <-d.exited:
				t.Fatalf("%s: %s has exited: %v", what, d.cmd.Args[0], err)
			case <-time.After(200 * time.Millisecond):
			}
		}
		return err
	})
}

// awaitLog waits until the program has logged text n more times.
func (d *daemon) awaitLog(t *testing.T, text string, n int) {
	t.Helper()
	n += strings.Count(d.log(), text)
	d.await(t, "the log says "+text, func() error {
		if strings.Count(d.log(), text) < n {
			return os.ErrNotExist
		}
		return nil
	})
}
