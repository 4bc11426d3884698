package dnsserver

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/cookie"
)

// cookieQuery returns a query with a COOKIE option. If name is empty, the query has no question.
func cookieQuery(name, cookie string) *dns.Msg {
	q := query(name, dns.TypeA)
	if name == "" {
		q.Question = nil
	}
	q.SetEdns0(1232, false)
	q.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_COOKIE{Code: dns.EDNS0COOKIE, Cookie: cookie}}
	return q
}

// queryFrom sends q from the given source address and returns the response.
func (s *testServer) queryFrom(t testing.TB, network, from string, q *dns.Msg) *dns.Msg {
	t.Helper()
	c := dns.Client{Net: network, Timeout: testTimeout, UDPSize: 4096, Dialer: &net.Dialer{Timeout: testTimeout, LocalAddr: &net.UDPAddr{IP: net.ParseIP(from)}}}
	if network == "tcp" {
		c.Dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(from)}
	}

	m, _, err := c.Exchange(q, s.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// fetchCookie returns the client and server cookie that the server issues to an address.
func (s *testServer) fetchCookie(t testing.TB, from string) string {
	t.Helper()
	m := s.queryFrom(t, "tcp", from, cookieQuery("", "0102030405060708"))
	if o := m.IsEdns0(); o != nil && len(o.Option) == 1 {
		return o.Option[0].(*dns.EDNS0_COOKIE).Cookie
	}
	t.Fatalf("no cookie in\n%v", m)
	return ""
}

// Each server starts with a random key. Servers that are given the same key accept each other's cookies.
func TestSharedCookies(t *testing.T) {
	config := Config{Listen: []string{"127.0.0.1:0"}}
	a, b := serveExampleZone(t, config), serveExampleZone(t, config)
	accepts := func(s *testServer, cookie string, want int) {
		t.Helper()
		for _, network := range []string{"udp", "tcp"} {
			if m := s.queryFrom(t, network, "127.0.0.1", cookieQuery("", cookie)); m.Rcode != want {
				t.Errorf("over %s the cookie is answered %s, want %s", network, dns.RcodeToString[m.Rcode], dns.RcodeToString[want])
			}
		}
	}

	own := a.fetchCookie(t, "127.0.0.1")
	accepts(a, own, dns.RcodeSuccess)
	accepts(b, own, dns.RcodeBadCookie)
	before, after := cookie.Key{1}, cookie.Key{2}
	a.SetCookieKeys(cookie.NewKeys(before))
	b.SetCookieKeys(cookie.NewKeys(after, before))
	accepts(a, own, dns.RcodeBadCookie)
	accepts(b, a.fetchCookie(t, "127.0.0.1"), dns.RcodeSuccess)
	accepts(a, b.fetchCookie(t, "127.0.0.1"), dns.RcodeBadCookie) // a lacks b's signing key, so keys must be distributed before they sign
	a.SetCookieKeys(cookie.NewKeys(before, after))
	accepts(a, b.fetchCookie(t, "127.0.0.1"), dns.RcodeSuccess)
	eventually(t, "good cookies are counted", func() bool { return a.metric(t, "meridian_dns_cookies_verified_total", "") == 4 })
}

// flood sends packets from an address without waiting for responses. It returns the bytes sent, the bytes received and
// the number of responses.
func (s *testServer) flood(t testing.TB, from string, packets [][]byte) (in, out, responses int) {
	t.Helper()
	to := s.Addrs()[0].(*net.TCPAddr)
	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: net.ParseIP(from)}, &net.UDPAddr{IP: to.IP, Port: to.Port})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	asked := s.metric(t, "meridian_dns_queries_total", "udp")
	for i, p := range packets {
		if _, err := conn.Write(p); err != nil {
			t.Fatal(err)
		}
		in += len(p)
		if i%50 == 49 { // let the server catch up, so that no packet is lost
			eventually(t, "the queries are taken in", func() bool { return s.metric(t, "meridian_dns_queries_total", "udp") >= asked+float64(i+1) })
		}
	}

	for b := make([]byte, 4096); ; responses++ {
		conn.SetReadDeadline(time.Now().Add(100 * time.Millisecond)) // all responses have arrived: the server counts after sending
		n, err := conn.Read(b)
		if err != nil {
			return in, out, responses
		}
		out += n
	}
}

// packQueries returns n packed queries, built by calling a function with each index.
func packQueries(t testing.TB, n int, build func(i int) *dns.Msg) (packets [][]byte) {
	t.Helper()
	for i := range n {
		b, err := build(i).Pack()
		if err != nil {
			t.Fatal(err)
		}
		packets = append(packets, b)
	}
	return packets
}

// startRateLimited starts a server whose rate limit is so low that the test's duration hardly affects the counts.
func startRateLimited(t testing.TB, change func(r *RateLimit)) *testServer {
	r := RateLimit{ResponsesPerSecond: new(1), Exempt: []netip.Prefix{}}
	change(&r)
	return serveExampleZone(t, Config{Listen: []string{"127.0.0.1:0"}, RateLimit: r})
}

// S-01: whatever the query, a flood from a spoofed address is not amplified towards the victim. Clients with a cookie,
// over TCP or in other networks are answered as usual.
func TestSpoofedFloodIsRateLimited(t *testing.T) {
	for _, c := range []struct {
		what string
		ask  func(i int) *dns.Msg
	}{
		{"answers", func(int) *dns.Msg { return query("www.example.test", dns.TypeA) }},
		{"other names, no data", func(i int) *dns.Msg { return query([]string{"ns1", "ns2", "www"}[i%3]+".example.test", dns.TypeMX) }},
		{"random names", func(i int) *dns.Msg { return query(fmt.Sprintf("r%d.example.test", i), dns.TypeA) }},
		{"big sets", func(int) *dns.Msg {
			q := query("huge.example.test", dns.TypeTXT)
			q.SetEdns0(1232, true)
			return q
		}},
		{"ANY", func(int) *dns.Msg {
			q := query("big.example.test", dns.TypeANY)
			q.SetEdns0(1232, true)
			return q
		}},
		{"client's cookies", func(int) *dns.Msg { return cookieQuery("www.example.test", "0102030405060708") }},
		{"bad cookies", func(int) *dns.Msg {
			return cookieQuery("www.example.test", "0102030405060708010000006b0710ee208c04221a932fd2")
		}},
		{"REFUSED", func(i int) *dns.Msg { return query(fmt.Sprintf("r%d.example.org", i), dns.TypeA) }},
		{"cookies only", func(int) *dns.Msg { return cookieQuery("", "0102030405060708") }},
	} {
		t.Run(c.what, func(t *testing.T) {
			s := startRateLimited(t, func(r *RateLimit) { r.Slip = new(2) })
			const n = 300
			in, out, responses := s.flood(t, "127.1.2.3", packQueries(t, n, c.ask))
			if ratio := float64(out) / float64(in); ratio >= 1.2 || responses < n/2-10 || responses > n*3/4 {
				t.Errorf("%d responses to %d queries; %d bytes for %d: %.2f", responses, n, out, in, float64(out)/float64(in))
			}

			// By default every query gets a response, which can outgrow it by the server's cookie.
			const few = 200 // the client's socket holds that many responses
			sent, received, all := startRateLimited(t, func(*RateLimit) {}).flood(t, "127.1.2.3", packQueries(t, few, c.ask))
			if all != few || received > sent+20*few {
				t.Errorf("with the default slip: %d responses to %d queries; %d bytes for %d", all, few, received, sent)
			}

			dropped := s.metric(t, "meridian_dns_dropped_total", "limit")
			slipped := s.metric(t, "meridian_dns_slipped_total", "")
			if int(dropped) != n-responses || slipped < dropped-2 || slipped > dropped+2 {
				t.Errorf("%v dropped and %v slipped are counted", dropped, slipped)
			}
			if m := s.queryFrom(t, "tcp", "127.1.2.3", query("www.example.test", dns.TypeA)); len(m.Answer) != 1 {
				t.Errorf("over TCP:\n%v", m)
			}
			if m := s.queryFrom(t, "udp", "127.1.3.3", query("ns1.example.test", dns.TypeA)); len(m.Answer) != 1 || m.Truncated {
				t.Errorf("to another network:\n%v", m)
			}

			cookie := s.fetchCookie(t, "127.1.2.3")
			for range 50 {
				if m := s.queryFrom(t, "udp", "127.1.2.3", cookieQuery("www.example.test", cookie)); len(m.Answer) != 1 || m.Truncated {
					t.Fatalf("with a good cookie:\n%v", m)
				}
			}
		})
	}
}

// Covers exempt networks, a disabled limit, and the extreme values of slip.
func TestRateLimitSettings(t *testing.T) {
	packets := packQueries(t, 100, func(int) *dns.Msg { return query("www.example.test", dns.TypeA) })
	for _, c := range []struct {
		what        string
		change      func(r *RateLimit)
		least, most int
	}{
		{"loopback is exempt by default", func(r *RateLimit) { r.Exempt = nil }, 100, 100},
		{"exempt", func(r *RateLimit) { r.Exempt = []netip.Prefix{netip.MustParsePrefix("127.1.0.0/16")} }, 100, 100},
		{"another is exempt", func(r *RateLimit) { r.Exempt = []netip.Prefix{netip.MustParsePrefix("127.2.0.0/16")} }, 40, 80},
		{"no limit", func(r *RateLimit) { r.ResponsesPerSecond = new(0) }, 100, 100},
		{"slip all by default", func(r *RateLimit) { r.Slip = nil }, 100, 100},
		{"slip none", func(r *RateLimit) { r.Slip = new(0) }, 1, 60},
	} {
		s := startRateLimited(t, func(r *RateLimit) {
			r.Slip = new(2) // so that limited responses are missing
			c.change(r)
		})
		if _, _, responses := s.flood(t, "127.1.2.3", packets); responses < c.least || responses > c.most {
			t.Errorf("%s: %d responses to 100 queries, want %d to %d", c.what, responses, c.least, c.most)
		}
	}
}

// newTestWorker returns a UDP worker of a server that is not running, for calling respond directly.
func newTestWorker(t testing.TB, r RateLimit) *worker {
	t.Helper()
	sockets, err := Listen(Config{Listen: []string{"127.0.0.1:0"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sockets.Close)

	s, err := New(Config{RateLimit: r}, sockets, slog.New(slog.NewTextHandler(io.Discard, nil)), nil)
	if err != nil {
		t.Fatal(err)
	}

	w := s.newWorker(udp)
	w.refresh()
	return w
}

// S-03: queries for random subdomains from random networks do not grow the heap.
func TestRandomNamesDoNotGrowHeap(t *testing.T) {
	w := newTestWorker(t, RateLimit{})
	view := viewAt(t, exampleZone+"*.wild IN A 192.0.2.1\n", 1)
	buf := make([]byte, 0, 4096)
	packet, err := query("r00000000.example.test", dns.TypeA).Pack()
	if err != nil {
		t.Fatal(err)
	}

	wild, err := query("r00000000.wild.example.test", dns.TypeA).Pack()
	if err != nil {
		t.Fatal(err)
	}

	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}

	answered := 0
	flood := func(from, n int) {
		for i := from; i < from+n; i++ {
			p := packet
			if i%2 == 0 {
				p = wild
			}
			copy(p[12+2:], fmt.Sprintf("%08x", i))
			if len(w.respond(view, buf, p, netip.AddrFrom4([4]byte{byte(i * 7), byte(i >> 16), byte(i >> 8), byte(i)}))) > 0 {
				answered++
			}
		}
	}

	flood(0, 1000)
	before := heap()
	const names = 500_000
	flood(1000, names)
	if after := heap(); after > before+256<<10 {
		t.Errorf("the heap grew from %d to %d bytes over %d names", before, after, names)
	}
	if answered < names/2 {
		t.Errorf("only %d were answered", answered)
	}
}

// Neither limits nor cookies make a worker allocate.
func TestWorkerNoAllocation(t *testing.T) {
	view := viewAt(t, exampleZone, 1)
	buf := make([]byte, 0, 4096)
	for what, q := range map[string]*dns.Msg{
		"plain": query("www.example.test", dns.TypeA), "cookie": cookieQuery("www.example.test", "0102030405060708"),
		"large":   query("big.example.test", dns.TypeA).SetEdns0(1232, false),
		"refused": query("example.org", dns.TypeA), "no question": cookieQuery("", "0102030405060708"),
	} {
		w := newTestWorker(t, RateLimit{ResponsesPerSecond: new(1), Slip: new(2)})
		packet, err := q.Pack()
		if err != nil {
			t.Fatal(err)
		}

		client := netip.MustParseAddr("2001:db8::1")
		if n := testing.AllocsPerRun(100, func() {
			w.refresh()
			w.respond(view, buf, packet, client)
		}); n != 0 {
			t.Errorf("%s: %v allocations a query", what, n)
		}

		if w.tally.limited == 0 || w.tally.slipped == 0 {
			t.Errorf("%s: nothing was limited: %+v", what, w.tally)
		}
	}
}
