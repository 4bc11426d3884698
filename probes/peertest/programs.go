// Package peertest starts real databases, proxies and nameservers for tests, and stops them when the test ends. Each
// has its own directory, and most listen on a loopback address that no client uses as its source. A test is skipped if
// the program is not installed.
//
// The package knows nothing of Meridian itself. Start reading at programs.go, which runs programs; the other files each
// cover one product or helper.
package peertest

import (
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// Host is the default address on which servers listen.
const Host = "127.69.7.1"

// Program returns the path of a program. It searches the directories in CurrentEnv, the glob patterns in more, and the
// system's directories, including /usr/sbin. It skips the test if the program is missing, and in the quick suite.
func Program(t testing.TB, name string, more ...string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("long tier: starts a node or another server, or is slow; run go test without -short")
	}

	for _, dir := range slices.Concat(currentDirs(), more, []string{"/usr/sbin", "/usr/bin", "/usr/local/bin"}) {
		if list, _ := filepath.Glob(filepath.Join(dir, name)); len(list) > 0 {
			return list[len(list)-1]
		}
	}
	t.Skipf("%s is not installed", name)
	return ""
}

// Dir returns a temporary directory that belongs to the system user owner. If owner is empty or the test is not root,
// it belongs to the current user.
func Dir(t testing.TB, owner string) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "peer")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })

	if uid, gid, ok := lookupUser(t, owner); ok {
		if err := os.Chown(dir, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// PrivateFile writes text to a temporary file that only the system user owner can read, and returns its path.
func PrivateFile(t testing.TB, owner, text string) string {
	t.Helper()
	file := filepath.Join(Dir(t, owner), "file")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	if uid, gid, ok := lookupUser(t, owner); ok {
		if err := os.Chown(file, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	return file
}

// lookupUser returns the IDs of a system user. ok is false if name is empty or the test is not root.
func lookupUser(t testing.TB, name string) (uid, gid int, ok bool) {
	t.Helper()
	if os.Getuid() != 0 || name == "" {
		return 0, 0, false
	}

	u, err := user.Lookup(name)
	if err != nil {
		t.Skipf("the server of the user %s is not installed", name)
	}

	uid, _ = strconv.Atoi(u.Uid)
	gid, _ = strconv.Atoi(u.Gid)
	return uid, gid, true
}

// Command returns a command that runs in dir as the given system user, or as the current user if the test is not root.
func Command(t testing.TB, username, dir, program string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	if uid, gid, ok := lookupUser(t, username); ok {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	return cmd
}

// Run runs cmd to completion and returns its output. An error fails the test.
func Run(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("running %v: %v\n%s", cmd.Args, err, out)
	}
	return string(out)
}

// Start runs a server until the test ends or stop is called, then sends it signal and waits for it. The server's output
// is logged if the test fails.
func Start(t testing.TB, cmd *exec.Cmd, signal os.Signal) (stop func()) {
	t.Helper()
	log, err := os.CreateTemp("", "peer")
	if err != nil {
		t.Fatal(err)
	}

	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	done := false
	stop = func() {
		if done {
			return
		}
		done = true
		_ = cmd.Process.Signal(signal)
		hung := time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() })
		_ = cmd.Wait()
		hung.Stop()
	}
	t.Cleanup(func() {
		stop()
		if text, err := os.ReadFile(log.Name()); err == nil && t.Failed() {
			t.Logf("last output of %v:\n%s", cmd.Args, text[max(0, len(text)-8000):])
		}
		log.Close()
		os.Remove(log.Name())
	})
	return stop
}

// Await polls condition until it returns nil, and fails the test after two minutes.
func Await(t testing.TB, what string, condition func() error) {
	t.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()

	const limit = 2 * time.Minute
	deadline := time.Now().Add(limit)
	for {
		err := condition()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %v: %v", what, limit, err)
		}
		<-tick.C
	}
}

// AwaitPort waits until a TCP port of Host accepts connections.
func AwaitPort(t testing.TB, port int) {
	t.Helper()
	Await(t, "waiting for port "+strconv.Itoa(port), func() error {
		c, err := net.DialTimeout("tcp", net.JoinHostPort(Host, strconv.Itoa(port)), time.Second)
		if err != nil {
			return err
		}
		return c.Close()
	})
}
