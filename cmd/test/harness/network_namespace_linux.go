package harness

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"
)

// enter runs fn in the namespace. Sockets that fn creates stay in the namespace.
func (n *Namespace) enter(fn func() error) error {
	runtime.LockOSThread()
	here, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer here.Close()

	there, err := os.Open(filepath.Join(NamespaceDir, n.Name))
	if err != nil {
		return err
	}
	defer there.Close()

	if err := unix.Setns(int(there.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}

	err = fn()
	if back := unix.Setns(int(here.Fd()), unix.CLONE_NEWNET); back != nil {
		return back // the thread stays locked, and so ends with the goroutine
	}

	runtime.UnlockOSThread()
	return err
}

// Do calls fn in the namespace. The processes that fn itself starts run there too.
func (n *Namespace) Do(fn func()) {
	n.t.Helper()
	err := n.enter(func() error {
		fn()
		return nil
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

// Dial connects to addr from inside the namespace.
func (n *Namespace) Dial(network, addr string) (conn net.Conn, err error) {
	err = n.enter(func() error {
		conn, err = net.Dial(network, addr)
		return err
	})
	return conn, err
}

// Listen opens a TCP listener inside the namespace.
func (n *Namespace) Listen(addr string) (l net.Listener, err error) {
	err = n.enter(func() error {
		l, err = net.Listen("tcp", addr)
		return err
	})
	return l, err
}

// DialContext dials from inside the namespace, for use in an http.Transport.
func (n *Namespace) DialContext(_ context.Context, network, addr string) (net.Conn, error) {
	return n.Dial(network, addr)
}
