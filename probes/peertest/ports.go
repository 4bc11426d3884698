package peertest

import (
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"testing"
)

// Ports come from below the kernel's ephemeral range, so neither an outgoing connection nor a listener on port 0 can
// take one before its server starts or while that server restarts.
const firstPort, portCount = 10_000, 22_000

// Port returns a port of Host that is free and reserved until the test ends.
func Port(t testing.TB) int {
	t.Helper()
	return CommonPort(t, []string{Host})
}

// Addr is like Port, but returns host:port for the given host.
func Addr(t testing.TB, host string) string {
	t.Helper()
	return net.JoinHostPort(host, strconv.Itoa(CommonPort(t, []string{host})))
}

// CommonPort returns a port that is free for TCP and UDP on all of hosts, and reserved until the test ends.
func CommonPort(t testing.TB, hosts []string) int {
	t.Helper()
	var err error
	for range 1000 {
		port := firstPort + rand.N(portCount)
		if !reserve(t, port) {
			continue
		}
		if err = tryPort(hosts, port); err == nil {
			return port
		}
	}

	t.Fatalf("no port is free on %v: %v", hosts, err)
	return 0
}

// reservedPorts holds this process's reservations on systems other than Linux.
var reservedPorts sync.Map

// reserve reports whether no other test holds port, and holds it if so. go test runs packages as parallel processes,
// so on Linux the reservation is an abstract socket, which they all see and which ends with its process.
func reserve(t testing.TB, port int) bool {
	if runtime.GOOS != "linux" {
		_, taken := reservedPorts.LoadOrStore(port, true)
		return !taken
	}

	lock, err := net.ListenPacket("unixgram", "@meridian-test-port-"+strconv.Itoa(port))
	if err != nil {
		return false
	}
	t.Cleanup(func() { lock.Close() })
	return true
}

// initPidfd makes package os check for pidfd support now. That check forks once without syscall.ForkLock, and would
// otherwise happen when a parallel test starts its first process.
var initPidfd = sync.OnceFunc(func() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Release()
	}
})

// tryPort binds port on each host and releases it again.
func tryPort(hosts []string, port int) error {
	if runtime.GOOS == "linux" { // elsewhere, package net takes this lock itself
		initPidfd()

		// A child that another test forks now would hold these sockets until it calls exec.
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}

	for _, host := range hosts {
		addr := net.JoinHostPort(host, strconv.Itoa(port))
		tcp, err := net.Listen("tcp", addr)
		if err != nil {
			return err
		}

		tcp.Close()
		udp, err := net.ListenPacket("udp", addr)
		if err != nil {
			return err
		}
		udp.Close()
	}

	return nil
}
