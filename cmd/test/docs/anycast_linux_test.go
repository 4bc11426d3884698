package docs

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// systemd restarts a crashed node only after the anycast checker has exited, so the checker must skip its grace period.
func TestAnycastCheckerDoesNotWaitForADeadNode(t *testing.T) {
	t.Parallel()
	peertest.Program(t, "dig")
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	checker := harness.NewNamespace(t, "anycast", "203.0.113.53").Command("sh", filepath.Join(harness.Root, "deploy/anycast/meridian-anycast"))
	checker.Env = append(os.Environ(), "ANYCAST_ADDRESSES=203.0.113.53/24", "ANYCAST_NAME=check.example.com", "ANYCAST_TEXT=ok", "ANYCAST_GRACE=90")
	checker.Stdout, checker.Stderr = log, log
	if err := checker.Start(); err != nil {
		t.Fatal(err)
	}
	defer harness.StopProcess(checker)

	await := func(text string) {
		harness.Eventually(t, time.Minute, "the checker's log", func() error {
			_, err := harness.ReadFileContaining(log.Name(), text)
			return err
		})
	}
	await("Not renewing")
	if err := checker.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	await("Not waiting")
}
