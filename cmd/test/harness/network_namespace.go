package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// Namespace is a Linux network namespace that is deleted when the test ends. Its name contains the process ID and a
// number, so that tests do not collide.
type Namespace struct {
	t    *testing.T
	Name string
}

// NamespaceDir is where iproute2 keeps named namespaces.
const NamespaceDir = "/run/netns"

var namespaceCount atomic.Int32

// NewNamespace creates a namespace with addrs on its loopback interface. It skips the test if that is not permitted.
func NewNamespace(t *testing.T, name string, addrs ...string) *Namespace {
	t.Helper()
	tier.NotQuick(t)
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("ip is not installed (Debian: apt-get install iproute2)")
	}

	removeStaleNamespaces()
	n := &Namespace{t, fmt.Sprintf("meridian-%d-%d-%s", os.Getpid(), namespaceCount.Add(1), name)}
	if out, err := exec.Command("ip", "netns", "add", n.Name).CombinedOutput(); err != nil {
		t.Skipf("no network namespace can be made: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "delete", n.Name).Run() })

	n.MustRun("ip", "link", "set", "lo", "up")
	for _, a := range addrs {
		n.AddAddress(a, "lo")
	}
	return n
}

// removeStaleNamespaces deletes the namespaces of test processes that were killed, and kills the daemons in them.
func removeStaleNamespaces() {
	list, _ := filepath.Glob(filepath.Join(NamespaceDir, "meridian-*"))
	for _, file := range list {
		name := filepath.Base(file)
		pid, err := strconv.Atoi(strings.Split(name, "-")[1])
		if err != nil || syscall.Kill(pid, 0) == nil {
			continue
		}

		out, _ := exec.Command("ip", "netns", "pids", name).Output()
		for p := range strings.FieldsSeq(string(out)) {
			if pid, err := strconv.Atoi(p); err == nil {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
		_ = exec.Command("ip", "netns", "delete", name).Run()
	}
}

// AddAddress assigns an IPv4 or IPv6 address to a device.
func (n *Namespace) AddAddress(addr, device string) {
	n.t.Helper()
	if strings.Contains(addr, ":") {
		n.MustRun("ip", "-6", "address", "add", addr+"/128", "dev", device, "nodad")
	} else {
		n.MustRun("ip", "address", "add", addr+"/32", "dev", device)
	}
}

// LAN is a set of hosts on one bridge. The bridge and each host have their own namespace, so the machine's own network
// is untouched.
type LAN struct {
	t   *testing.T
	Hub *Namespace
}

// NewLAN creates a bridge without hosts.
func NewLAN(t *testing.T) *LAN {
	t.Helper()
	l := &LAN{t, NewNamespace(t, "hub")}
	l.Hub.MustRun("ip", "link", "add", "bridge", "type", "bridge")
	l.Hub.MustRun("ip", "link", "set", "bridge", "up")
	return l
}

// SetCable connects or disconnects a host at the bridge.
func (l *LAN) SetCable(name string, connected bool) {
	l.t.Helper()
	state := "down"
	if connected {
		state = "up"
	}
	l.Hub.MustRun("ip", "link", "set", name, state)
}

// AddHost adds a host, which reaches every other host directly, whatever its address.
func (l *LAN) AddHost(name, addr string) *Namespace {
	l.t.Helper()
	n := NewNamespace(l.t, name)
	l.Hub.MustRun("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", n.Name)
	l.Hub.MustRun("ip", "link", "set", name, "master", "bridge", "up")
	n.AddAddress(addr, "eth0")
	n.MustRun("ip", "link", "set", "eth0", "up")
	n.MustRun("ip", "route", "add", "default", "dev", "eth0")
	return n
}

// Command returns a command that runs in the namespace, or in the test's own network if n is nil.
func (n *Namespace) Command(args ...string) *exec.Cmd {
	if n != nil {
		args = append([]string{"ip", "netns", "exec", n.Name}, args...)
	}
	return exec.Command(args[0], args[1:]...)
}

// MustRun runs a command in the namespace, and fails the test if it fails.
func (n *Namespace) MustRun(args ...string) {
	n.t.Helper()
	if out, err := n.Command(args...).CombinedOutput(); err != nil {
		n.t.Fatalf("running %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// Start runs a daemon in the namespace until the test ends. If it is Meridian, a crash fails the test.
func (n *Namespace) Start(env []string, args ...string) {
	n.t.Helper()
	cmd := n.Command(args...)
	log, err := os.Create(filepath.Join(n.t.TempDir(), "log"))
	if err != nil {
		n.t.Fatal(err)
	}

	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout = log
	cmd.Stderr = log

	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}

	n.t.Cleanup(func() {
		StopProcess(cmd)
		log.Close()

		if filepath.Base(args[0]) == "meridian" {
			if err := checkLog(log.Name(), false); err != nil {
				n.t.Errorf("%s: %v", n.Name, err)
			}
		}

		if n.t.Failed() {
			text, _ := os.ReadFile(log.Name())
			n.t.Logf("log of %s:\n%s", args[0], Tail(text, 2000))
		}
	})
}
