package probes

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	dto "github.com/prometheus/client_model/go"
	"golang.org/x/net/http2"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const distantTimeout = 500 * time.Millisecond

// respondAfter returns an HTTP server that works on a request for some time. Only the path /primary fails.
func respondAfter(work time.Duration) func(net.Conn) {
	return func(c net.Conn) {
		req, err := http.ReadRequest(bufio.NewReader(c))
		if err != nil {
			return
		}

		<-time.After(work)
		status := http.StatusOK
		if req.URL.Path == "/primary" {
			status = http.StatusServiceUnavailable
		}
		fmt.Fprintf(c, "HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n", status)
	}
}

// overTLS12 wraps a server in TLS 1.2, whose handshake takes two round trips.
func overTLS12(t *testing.T, serve func(net.Conn)) func(net.Conn) {
	cert, _ := newCertificate(t, time.Hour)
	return func(c net.Conn) {
		secure := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{cert}, MaxVersion: tls.VersionTLS12, NextProtos: []string{"h2"}})
		if secure.Handshake() == nil {
			serve(secure)
		}
	}
}

// trickle returns a server that sends head, and then repeats text until the client leaves.
func trickle(head, text string) func(net.Conn) {
	return func(c net.Conn) {
		go waitClosed(c)

		_, err := io.WriteString(c, head)
		for err == nil {
			<-time.After(20 * time.Millisecond)
			_, err = io.WriteString(c, text)
		}
	}
}

func echo(c net.Conn) { _, _ = io.Copy(c, c) }

// slowStart sends 60 kB in the three windows that TCP needs for them.
func slowStart(c net.Conn) {
	skipRequest(c)
	fmt.Fprint(c, "HTTP/1.1 200 OK\r\nContent-Length: 60003\r\n\r\n")
	for _, window := range []int{14_000, 28_000} {
		fmt.Fprint(c, strings.Repeat(" ", window))
		<-time.After(farthest)
	}
	fmt.Fprint(c, strings.Repeat(" ", 18_000)+"end")
}

// respondHTTP2 answers each request with status 200.
func respondHTTP2(c net.Conn) {
	const status200 = 0x88 // from HPACK's static table

	_, _ = io.CopyN(io.Discard, c, int64(len(http2.ClientPreface)))
	framer := http2.NewFramer(c, c)
	_ = framer.WriteSettings()

	for {
		frame, err := framer.ReadFrame()
		if err != nil {
			return
		}

		if h := frame.Header(); h.Type == http2.FrameHeaders {
			_ = framer.WriteHeaders(http2.HeadersFrameParam{StreamID: h.StreamID, BlockFragment: []byte{status200}, EndHeaders: true, EndStream: true})
		}
	}
}

func TestDistantServersPass(t *testing.T) {
	database := &monitor.DatabaseCheck{User: "probe", TLS: monitor.TLSDisable}

	for name, c := range map[string]struct {
		monitor monitor.Monitor
		serve   func(net.Conn)
	}{
		"http":      {defaultHTTPMonitor, respondAfter(distantTimeout - farthest - time.Millisecond)},
		"https":     {monitor.Monitor{HTTPS: &monitor.HTTPCheck{Insecure: true}}, overTLS12(t, respondAfter(0))},
		"http/2":    {monitor.Monitor{HTTPS: &monitor.HTTPCheck{Insecure: true, Version: "2"}}, overTLS12(t, respondHTTP2)},
		"long body": {monitor.Monitor{HTTP: &monitor.HTTPCheck{Body: &monitor.BodyCheck{Contains: "end"}}}, slowStart},
		"replica":   {monitor.Monitor{HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: "/replica"}}}, respondAfter(0)},
		"tls":       {monitor.Monitor{TLS: &monitor.TLSCheck{Insecure: true}}, overTLS12(t, waitClosed)},
		"postgres":  {monitor.Monitor{Postgres: database}, postgresMock(func(string) [][]string { return [][]string{{"1"}} })},
		"mysql":     {monitor.Monitor{MySQL: database}, mysqlMock(0, "", map[string][][]string{"SELECT 1": {{"1"}, {"1"}}})},
		"cassandra": {monitor.Monitor{Cassandra: &monitor.CassandraCheck{TLS: monitor.TLSDisable}}, cassandraMock("", 0, make(chan string, 1))},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.monitor.Timeout = units.Duration(distantTimeout)
				s := link{rtt: farthest, serve: c.serve}.probe(t, c.monitor)
				wantOK(t, s)

				if p := s.Phases; name != "long body" && p.Connect+p.TLS+p.Login+p.FirstByte != s.Took {
					t.Errorf("got the phases %+v, want them to add up to %v", p, s.Took)
				}
			})
		})
	}
}

func TestCreditForRoundTrips(t *testing.T) {
	const (
		settings = "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
		ping     = "\x00\x00\x08\x06\x00\x00\x00\x00\x0012345678"
		timeout  = 2 * time.Second
	)

	for name, c := range map[string]struct {
		monitor monitor.Monitor
		link    link
		credit  time.Duration
	}{
		"hangs":           {defaultHTTPMonitor, link{serve: waitClosed}, farthest},
		"works too long":  {defaultHTTPMonitor, link{serve: respondAfter(timeout - farthest + time.Millisecond)}, farthest},
		"hangs after TLS": {monitor.Monitor{HTTPS: &monitor.HTTPCheck{Insecure: true}}, link{serve: overTLS12(t, waitClosed)}, 3 * farthest},
		"trickles":        {defaultHTTPMonitor, link{serve: trickle("HTTP/1.1 200 OK\r\nX: ", "x")}, farthest},
		"only pings":      {monitor.Monitor{HTTP: &monitor.HTTPCheck{Version: "2"}}, link{serve: trickle(settings, ping)}, farthest},
		"lost SYN":        {defaultHTTPMonitor, link{serve: waitClosed, lostSYN: time.Second}, 0},
		"endless":         {defaultHTTPMonitor, link{serve: echo, kind: pingPong(1000)}, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.monitor.Timeout = units.Duration(timeout)
				c.link.rtt = farthest

				s := c.link.probe(t, c.monitor)
				wantError(t, s, "timeout after 2s")
				if got := time.Duration(s.Took) - timeout; got != c.credit {
					t.Errorf("the probe outlasted its timeout by %v, want %v", got, c.credit)
				}
			})
		})
	}
}

func TestDistantSentinelConfirmsNearbyPrimary(t *testing.T) {
	replies := map[string]string{
		"PING":        "+PONG",
		"replication": "+role:master",
		"server":      "+run_id:7",
		"MASTER":      "*4\r\n+runid\r\n+7\r\n+config-epoch\r\n+3",
	}
	serve := func(c net.Conn) {
		for lines := bufio.NewScanner(c); lines.Scan(); {
			if reply, ok := replies[lines.Text()]; ok {
				fmt.Fprint(c, reply+"\r\n")
			}
		}
	}

	synctest.Test(t, func(t *testing.T) {
		sentinels := &monitor.Sentinels{Master: "m", Addresses: []string{"192.0.2.2"}}
		m := monitor.Monitor{
			Redis:   &monitor.RedisCheck{TLS: monitor.TLSDisable, Role: monitor.RoleObserve, Sentinels: sentinels},
			Timeout: units.Duration(distantTimeout),
		}

		s := link{rtt: farthest, nearby: 6379, serve: serve}.probe(t, m)
		wantReplication(t, s, policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: 3, Cluster: clusterID("sentinel m")})
	})
}

func TestMaxLatencyIncludesDistance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := monitor.Monitor{HTTP: &monitor.HTTPCheck{MaxLatency: units.Duration(100 * time.Millisecond)}}
		l := link{rtt: farthest, serve: respondAfter(0)}
		wantError(t, l.probe(t, m), "responded after 560ms; the limit is 100ms")

		l.standIn = true
		wantOK(t, l.probe(t, m))

		l.serve = respondAfter(150 * time.Millisecond)
		wantError(t, l.probe(t, m), "responded after 150ms; the limit is 100ms")
	})
}

// A probe that outlasts its interval neither overlaps the next nor counts as late, which would raise an alert.
func TestLongProbesSkipTheirTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var servers sync.WaitGroup
		defer servers.Wait()

		w := newTestProber(t, Config{Rand: fixedRand(0)})
		w.cfg.Kinds["http"] = func(ctx context.Context, to Target) policy.Sample {
			w.probe(ctx, to) // records the start
			to.connect = func(port int) net.Conn { return link{rtt: farthest, serve: echo}.connect(port, &servers) }
			return pingPong(8)(ctx, to)
		}

		check := makeChecks(1)[0]
		check.Port = 80
		check.Monitor.TCP = nil
		check.Monitor.HTTP = &monitor.HTTPCheck{}
		w.SetChecks([]policy.Check{check})
		w.run(8 * time.Second)

		if got, want := fmt.Sprint(w.starts[check.ID]), "[0s 3s 6s]"; got != want {
			t.Errorf("probes started at %s, want %s", got, want)
		}

		var late dto.Metric
		if err := w.metrics.skipped.Write(&late); err != nil || late.Counter.GetValue() != 0 {
			t.Errorf("%v probes count as late (error %v), want none", late.Counter.GetValue(), err)
		}
	})
}
