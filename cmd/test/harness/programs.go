package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// RequireProgram returns the path of a program. It skips the test in the quick suite, or if the program is not
// installed.
func RequireProgram(t *testing.T, name string) string {
	t.Helper()
	tier.NotQuick(t)

	file, ok := FindProgram(name)
	if !ok {
		t.Skipf("%s is not installed; .ci/install names the packages", name)
	}
	return file
}

// FindProgram looks for a program in PATH and in the sbin directories.
func FindProgram(name string) (file string, ok bool) {
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin", "/usr/local/sbin") {
		file := filepath.Join(dir, name)
		if st, err := os.Stat(file); err == nil && st.Mode()&0o111 != 0 && !st.IsDir() {
			return file, true
		}
	}
	return "", false
}

// StartDNSServer runs cmd until the test ends, and waits until the server at addr has an address for the name ready.
func StartDNSServer(t *testing.T, name, addr, ready string, cmd *exec.Cmd) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}

	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		StopProcess(cmd)
		log.Close()
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("log of %s:\n%s", name, Tail(text, 1500))
		}
	})
	AwaitAddress(t, name, addr, ready)
}

// StopProcess sends SIGTERM, so that NSD can end its children, and kills the process if it still runs after ten
// seconds.
func StopProcess(cmd *exec.Cmd) {
	_ = cmd.Process.Signal(syscall.SIGTERM)
	timer := time.AfterFunc(10*time.Second, func() { _ = cmd.Process.Kill() })
	_ = cmd.Wait()
	timer.Stop()
}
