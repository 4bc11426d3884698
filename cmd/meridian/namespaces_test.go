package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// namespace is a Linux network namespace that is deleted when the test ends. Its name contains the process ID, so that
// test processes do not collide.
type namespace struct {
	t    *testing.T
	name string
}

// namespaceDir is where iproute2 keeps named namespaces.
const namespaceDir = "/run/netns"

// newNamespace creates a namespace with addrs on its loopback interface. It skips the test if that is not permitted.
func newNamespace(t *testing.T, name string, addrs ...string) *namespace {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("ip is not installed (Debian: apt-get install iproute2)")
	}
	removeStaleNamespaces()
	n := &namespace{t, fmt.Sprintf("meridian-%d-%s", os.Getpid(), name)}
	if out, err := exec.Command("ip", "netns", "add", n.name).CombinedOutput(); err != nil {
		t.Skipf("no network namespace can be made: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "delete", n.name).Run() })
	n.mustRun("ip", "link", "set", "lo", "up")
	for _, a := range addrs {
		n.addAddress(a, "lo")
	}
	return n
}

// removeStaleNamespaces deletes the namespaces of test processes that were killed, and kills the daemons in them.
func removeStaleNamespaces() {
	list, _ := filepath.Glob(filepath.Join(namespaceDir, "meridian-*"))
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

// addAddress assigns an IPv4 or IPv6 address to a device.
func (n *namespace) addAddress(addr, device string) {
	n.t.Helper()
	if strings.Contains(addr, ":") {
		n.mustRun("ip", "-6", "address", "add", addr+"/128", "dev", device, "nodad")
	} else {
		n.mustRun("ip", "address", "add", addr+"/32", "dev", device)
	}
}

// lan is a set of hosts on one bridge. The bridge and each host have their own namespace, so the machine's own network
// is untouched.
type lan struct {
	t   *testing.T
	hub *namespace
}

// newLAN creates a bridge without hosts.
func newLAN(t *testing.T) *lan {
	t.Helper()
	l := &lan{t, newNamespace(t, "hub")}
	l.hub.mustRun("ip", "link", "add", "bridge", "type", "bridge")
	l.hub.mustRun("ip", "link", "set", "bridge", "up")
	return l
}

// addHost adds a host, which reaches every other host directly, whatever its address.
func (l *lan) addHost(name, addr string) *namespace {
	l.t.Helper()
	n := newNamespace(l.t, name)
	l.hub.mustRun("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", n.name)
	l.hub.mustRun("ip", "link", "set", name, "master", "bridge", "up")
	n.addAddress(addr, "eth0")
	n.mustRun("ip", "link", "set", "eth0", "up")
	n.mustRun("ip", "route", "add", "default", "dev", "eth0")
	return n
}

// command returns a command that runs in the namespace, or in the test's own network if n is nil.
func (n *namespace) command(args ...string) *exec.Cmd {
	if n != nil {
		args = append([]string{"ip", "netns", "exec", n.name}, args...)
	}
	return exec.Command(args[0], args[1:]...)
}

// mustRun runs a command in the namespace, and fails the test if it fails.
func (n *namespace) mustRun(args ...string) {
	n.t.Helper()
	if out, err := n.command(args...).CombinedOutput(); err != nil {
		n.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// start runs a daemon in the namespace until the test ends.
func (n *namespace) start(env []string, args ...string) {
	n.t.Helper()
	cmd := n.command(args...)
	log, err := os.Create(filepath.Join(n.t.TempDir(), "log"))
	if err != nil {
		n.t.Fatal(err)
	}
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), log, log
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() {
		stopProcess(cmd)
		log.Close()
		if text, _ := os.ReadFile(log.Name()); n.t.Failed() {
			n.t.Logf("log of %s:\n%s", args[0], tail(text, 2000))
		}
	})
}
