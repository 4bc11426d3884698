package dnsserver

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// countOpenFiles returns the number of descriptors that this process has open.
func countOpenFiles(t *testing.T) int {
	t.Helper()
	list, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skipf("needs /proc: %v", err)
	}
	return len(list)
}

// S-06: 1,500 clients that trickle bytes over TCP, in a TLS handshake or over TLS do not lock out new clients.
// Descriptors and goroutines stay bounded.
func TestSlowClients(t *testing.T) {
	const all, each, slow = 1000, 30, 1500
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Cur < 2*slow {
		t.Skipf("needs %d open files, may have %d (%v)", 2*slow, limit.Cur, err)
	}

	s := serveExampleZone(t, withTLS(Config{Listen: []string{"127.0.0.1:0"}, TCP: TCPConfig{MaxConns: all, MaxConnsPerClient: each, IdleTimeout: units.Duration(time.Hour)}}))
	files, goroutines := countOpenFiles(t), runtime.NumGoroutine()
	conns := make(chan net.Conn, slow)
	var wg sync.WaitGroup
	for worker := range 4 {
		wg.Go(func() {
			for i := worker; i < slow; i += 4 {
				from := netip.AddrFrom4([4]byte{127, 2, byte(i / each >> 4), byte(1 + i/each&15)}).String()
				switch i % 3 {
				case 0:
					conns <- dial(t, s.Addrs()[0], from)
				case 1:
					conns <- dial(t, s.TLSAddrs()[0], from)
				case 2:
					conn := tls.Client(dial(t, s.TLSAddrs()[0], from), clientTLSConfig(testCertificate()))
					if err := conn.Handshake(); err != nil {
						t.Errorf("the handshake of client %d: %v", i, err)
					}
					conns <- conn
				}
			}
		})
	}

	wg.Wait()
	close(conns)
	stop := make(chan struct{})
	wg.Go(func() {
		var open []net.Conn
		for conn := range conns {
			open = append(open, conn)
		}

		record := []byte{0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3} // the start of a ClientHello
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()

		for n := 0; ; n++ {
			for i, conn := range open {
				oneByte := []byte{0} // part of a long message
				if _, ok := conn.(*net.TCPConn); ok && i%2 == 0 && n < len(record) {
					oneByte[0] = record[n]
				}
				conn.Write(oneByte) // fails on evicted connections
			}

			select {
			case <-stop:
				return
			case <-tick.C:
			}
		}
	})
	defer wg.Wait()
	defer close(stop)

	eventually(t, "the server is full", func() bool { return s.metric(t, "meridian_dns_tcp_connections", "") == all })
	for range 20 {
		q := query("www.example.test", dns.TypeA)
		exchange(t, "udp", s.addr("udp"), q)
		exchange(t, "tcp", s.addr("tcp"), q)
		exchange(t, "tcp-tls", s.addr("tcp-tls"), q)
	}

	if n := s.metric(t, "meridian_dns_tcp_connections", ""); n > all {
		t.Errorf("%v connections are open, more than %d", n, all)
	}

	// This process also holds the clients' descriptors, which have no goroutines.
	if n := countOpenFiles(t) - files; n > slow+all+50 {
		t.Errorf("%d files were opened, more than %d of clients and %d", n, slow, all)
	}
	if n := runtime.NumGoroutine() - goroutines; n > all+50 {
		t.Errorf("%d goroutines were started, for at most %d connections", n, all)
	}
	if n := s.metric(t, "meridian_dns_tcp_closed_early_total", "idle"); n < slow-all {
		t.Errorf("%v connections made room, want at least %d", n, slow-all)
	}
}

// Incomplete large queries share a memory budget, which queries of ordinary size do not need.
func TestUnfinishedLargeQueries(t *testing.T) {
	s := serveExampleZone(t, Config{Listen: []string{"127.0.0.1:0"}, TCP: TCPConfig{IdleTimeout: units.Duration(time.Hour), MaxConnsPerClient: 1000}})
	part := binary.BigEndian.AppendUint16(nil, 65535)
	part = append(part, make([]byte, 65000)...)
	var conns []net.Conn
	for range maxTotalGrowth/(maxReadBuffer-initialReadBuffer) + 20 {
		conn := dial(t, s.Addrs()[0], "")
		conn.Write(part) // fails if the server closed the connection
		conns = append(conns, conn)
	}

	eventually(t, "the budget is used up", func() bool { return s.metric(t, "meridian_dns_tcp_closed_early_total", "buffer") > 0 })
	if n := s.tcp.totalGrowth.Load(); n > maxTotalGrowth {
		t.Errorf("%d bytes are held", n)
	}
	if !isAnswered(t, dial(t, s.Addrs()[0], "127.0.0.2"), "www.example.test") {
		t.Error("a query of usual size is not answered")
	}

	for _, conn := range conns {
		conn.Close()
	}

	eventually(t, "all of it is given back", func() bool { return s.tcp.totalGrowth.Load() == 0 })
	large := query("www.example.test", dns.TypeA)
	large.SetEdns0(1232, false)
	large.IsEdns0().Option = append(large.IsEdns0().Option, &dns.EDNS0_LOCAL{Code: 65001, Data: make([]byte, 60000)})
	conn := dial(t, s.Addrs()[0], "")
	conn.Write(frame(large))

	if m, err := receive(conn); err != nil || len(m.Answer) != 1 {
		t.Fatalf("large query after the memory is freed: error %v, want one answer:\n%v", err, m)
	}
	eventually(t, "a large query that was answered holds nothing", func() bool { return s.tcp.totalGrowth.Load() == 0 })
}

// A client that half-closes still gets its responses. A connection that is reset is removed at once.
func TestHalfClosedAndReset(t *testing.T) {
	overTCPAndTLS(t, TCPConfig{IdleTimeout: units.Duration(time.Hour)}, func(t *testing.T, s *testServer, dial func(from string) net.Conn) {
		conn := dial("")
		packet := frame(query("www.example.test", dns.TypeA))
		if _, err := conn.Write(append(packet, packet...)); err != nil {
			t.Fatal(err)
		}
		if err := conn.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
			t.Fatal(err)
		}

		for range 2 {
			if m, err := receive(conn); err != nil || len(m.Answer) != 1 {
				t.Fatalf("reading after a half close: error %v, want one answer:\n%v", err, m)
			}
		}

		if n, err := conn.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("the end is %d, %v", n, err)
		}

		for range 10 {
			conn := dial("")
			if !isAnswered(t, conn, "www.example.test") {
				t.Fatal("not served")
			}
			socketOf(conn).SetLinger(0)
			socketOf(conn).Close()
		}
		eventually(t, "no connection is open", func() bool { return s.metric(t, "meridian_dns_tcp_connections", "") == 0 })
	})
}

// A client that does not read its pipelined responses holds the view for only one write. Later responses come from the
// new view.
func TestSlowReaderAndNewView(t *testing.T) {
	s := serveExampleZone(t, Config{Listen: []string{"127.0.0.1:0"}, TCP: TCPConfig{WriteTimeout: units.Duration(30 * time.Second)}})
	conn := dial(t, s.Addrs()[0], "")
	conn.SetReadBuffer(64 << 10)
	large := query("www.example.test", dns.TypeA) // grows the buffer, so the rest is read at once
	large.SetEdns0(1232, false)
	large.IsEdns0().Option = append(large.IsEdns0().Option, &dns.EDNS0_LOCAL{Code: 65001, Data: make([]byte, 34000)})
	const n = 600 // answers of 13 KiB
	all := frame(large)
	for range n {
		all = append(all, frame(query("huge.example.test", dns.TypeTXT))...)
	}

	if _, err := conn.Write(all); err != nil {
		t.Fatal(err)
	}

	var busy *tcpConn
	eventually(t, "the server is stuck writing", func() bool {
		s.tcp.each(func(c *tcpConn) { busy = c })
		return busy != nil && isBlockedInView(s, busy)
	})
	const smaller = 100

	left, ok := s.Publish(viewAt(t, strings.Replace(exampleZone, "1-200", "1-100", 1), 2))
	if !ok || isClosed(left) {
		t.Fatalf("published %v, left %v", ok, isClosed(left))
	}

	old := 0
	for range 1 + n {
		m, err := receive(conn)
		if err != nil {
			t.Fatal(err)
		}

		if len(m.Answer) == 200 {
			old++
		} else if len(m.Answer) == smaller {
			if !isClosed(left) {
				<-left // left is closed asynchronously
			}
			break
		}
	}

	if old == n {
		t.Error("every answer is of the old view")
	}
}
