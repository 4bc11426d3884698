package dnsserver

import (
	"context"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"
)

// Servers replace each other on the same sockets without losing a query.
func TestSocketHandoverLosesNoQuery(t *testing.T) {
	sockets, err := Listen(Config{Listen: []string{"127.0.0.1:0"}})
	if err != nil {
		t.Fatal(err)
	}

	addr := sockets.Addrs()[0].String()
	run := func(sockets *Sockets, index uint64) (stop func()) {
		s, err := New(Config{}, sockets, slog.New(slog.NewTextHandler(io.Discard, nil)), nil)
		if err != nil {
			t.Fatal(err)
		}

		s.Publish(viewAt(t, exampleZone, index))
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan error, 1)
		go func() { done <- s.Run(ctx) }()
		return func() {
			cancel()
			<-done
		}
	}

	stop := run(sockets, 1)
	var asking sync.WaitGroup
	var over atomic.Bool
	var asked [2]atomic.Int64
	for i, network := range []string{"udp", "tcp"} {
		for range 4 {
			asking.Go(func() {
				client := dns.Client{Net: network, Timeout: testTimeout}
				for !over.Load() {
					if m, _, err := client.Exchange(query("www.example.test", dns.TypeA), addr); err != nil || len(m.Answer) != 1 {
						t.Errorf("over %s, after %d queries: %v", network, asked[i].Load(), err)
						return
					}
					asked[i].Add(1)
				}
			})
		}
	}

	for i := range 20 {
		files, err := sockets.Files()
		if err != nil {
			t.Fatal(err)
		}

		before := asked[0].Load()
		if sockets, err = Listen(Config{Listen: []string{addr}}, files...); err != nil {
			t.Fatal(err)
		}

		next := run(sockets, uint64(i+2))
		stop()
		stop = next
		eventually(t, "the next server answers", func() bool { return asked[0].Load() > before+10 })
	}

	over.Store(true)
	asking.Wait()
	stop()
	if _, err := net.DialTimeout("tcp", addr, time.Second); err == nil {
		t.Error("somebody still listens")
	}
	t.Logf("%d queries over UDP, %d over TCP", asked[0].Load(), asked[1].Load())
}

// Inherited sockets that match no configured address are closed.
func TestUnusedInheritedSocketsAreClosed(t *testing.T) {
	old, err := Listen(Config{Listen: []string{"127.0.0.1:0"}})
	if err != nil {
		t.Fatal(err)
	}

	files, err := old.Files()
	if err != nil {
		t.Fatal(err)
	}

	addr := old.Addrs()[0].String()
	old.Close()
	sockets, err := Listen(Config{Listen: []string{"127.0.0.2:0"}}, files...)
	if err != nil {
		t.Fatal(err)
	}
	defer sockets.Close()

	if c, err := net.Dial("tcp", addr); err == nil {
		c.Close()
		t.Error("a socket that nobody wants is open")
	}
}

// A socket opened by another user, such as systemd, is shared by all workers, because the kernel does not let a
// different user bind the same port.
func TestSocketsOfAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can be another user")
	}

	old, err := Listen(Config{Listen: []string{"127.0.0.1:0"}})
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()

	files, err := old.Files()
	if err != nil {
		t.Fatal(err)
	}

	addr := old.Addrs()[0].String()
	for _, c := range old.UDP[1:] { // keep one, as a .socket unit provides
		c.Close()
	}

	for i, f := range files {
		if i > 0 && i < len(old.UDP) {
			f.Close()
		}
	}

	files = slices.Delete(files, 1, len(old.UDP))
	for _, f := range files {
		if err := unix.Fchown(int(f.Fd()), 65534, -1); err != nil {
			t.Fatal(err)
		}
	}

	sockets, err := Listen(Config{Listen: []string{addr}}, files...)
	if err != nil {
		t.Fatal(err)
	}
	defer sockets.Close()

	if len(sockets.UDP) != len(old.UDP) {
		t.Errorf("%d workers, not %d", len(sockets.UDP), len(old.UDP))
	}
}
