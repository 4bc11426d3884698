package egress

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/tier"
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
	tier.NotQuick(t)

	for name, body := range map[string]string{"while it works": "{}", "during the request": strings.Repeat("x", 32<<20)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()

			go func() {
				if conn, err := listener.Accept(); err == nil {
					_, _ = conn.Read(make([]byte, 4096))
					dropEverything(t, conn)
					context.AfterFunc(t.Context(), func() { conn.Close() })
				}
			}()

			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()

			client := Client{Check: func(netip.AddrPort) error { return nil }, Plain: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}
			req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+listener.Addr().String(), strings.NewReader(body))
			if _, err := client.RoundTrip(req); !errors.Is(err, syscall.ETIMEDOUT) {
				t.Errorf("the request ended with %v, want %v", err, syscall.ETIMEDOUT)
			}
		})
	}
}
