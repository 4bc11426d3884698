package egress

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// dropEverything makes a connection discard all packets, like a machine that has lost its power.
func dropEverything(t *testing.T, conn net.Conn) {
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Error(err)
		return
	}

	filter := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	_ = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &filter)
	})
	if err != nil {
		t.Error(err)
	}
}

func TestVanishedReceiverIsNoticed(t *testing.T) {
	tier.Gate(t)

	for name, body := range map[string]string{"while it works": "{}", "during the request": strings.Repeat("x", 32<<20)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()

			var vanished atomic.Bool
			go func() {
				if conn, err := listener.Accept(); err == nil {
					_, _ = conn.Read(make([]byte, 4096))
					dropEverything(t, conn)
					vanished.Store(true)
					context.AfterFunc(t.Context(), func() { conn.Close() })
				}
			}()

			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()

			client := Client{Check: func(netip.AddrPort) error { return nil }, Plain: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}
			req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+listener.Addr().String(), strings.NewReader(body))
			_, err = client.RoundTrip(req)
			if !vanished.Load() {
				t.Fatalf("the request ended with %v before the receiver vanished", err)
			}

			// The kernel reports the timeout once. If a write and a read are both waiting, the other one finds the
			// connection closed, and either may be the first to return.
			closed := errors.Is(err, syscall.EPIPE) || errors.Is(err, io.EOF)
			if writing := len(body) > 4096; writing && closed {
				return
			}
			if !errors.Is(err, syscall.ETIMEDOUT) {
				t.Errorf("the request ended with %v, want %v", err, syscall.ETIMEDOUT)
			}
		})
	}
}
