package probes

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/websocket"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestHTTPStatus(t *testing.T) {
	at := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		n, _ := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/"))
		w.WriteHeader(n)
	})
	for _, c := range []struct {
		path string
		want []int
		err  string
	}{
		{"/200", nil, ""},
		{"/204", []int{200, 204}, ""},
		{"/503", nil, "status 503, expected 200"},
		{"/200", []int{204, 206}, "status 200, expected 204 or 206"},
		{"/401", []int{401}, ""},
	} {
		s := probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &monitor.HTTPCheck{Path: c.path, Status: monitor.HTTPStatuses(c.want...)}}))
		if c.err == "" {
			wantOK(t, s)
		} else {
			wantError(t, s, c.err)
		}
	}
	wantError(t, probeOnce(t, newTarget(t, closedAddr(t), defaultHTTPMonitor)), "connection refused")
}

func TestHTTPRequest(t *testing.T) {
	got := make(chan *http.Request, 1)
	at := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) { got <- r })
	probe := func(c monitor.HTTPCheck, service string) *http.Request {
		t.Helper()
		to := newTarget(t, at, monitor.Monitor{HTTP: &c})
		to.Check.Service = service
		to.Secret = func(name string) (string, error) { return "Bearer value-of-" + name, nil }
		wantOK(t, probeOnce(t, to))
		return <-got
	}

	r := probe(monitor.HTTPCheck{Path: "/healthz?deep=1"}, "www.example.com.")
	if r.Method != "GET" || r.RequestURI != "/healthz?deep=1" || r.Host != at || r.UserAgent() != "meridian-probe/1 (+health check)" || !r.Close {
		t.Errorf("the request: %+v", r)
	}
	if len(r.Header["Authorization"]) != 0 {
		t.Error("credentials that nobody asked for")
	}
	if r := probe(monitor.HTTPCheck{Host: "{service}"}, "www.example.com."); r.Host != "www.example.com" {
		t.Errorf("host %q", r.Host)
	}
	if r := probe(monitor.HTTPCheck{Host: "{service}:8443"}, "*.app.example.com."); r.Host != "meridian-probe.app.example.com:8443" {
		t.Errorf("host %q for a wildcard", r.Host)
	}
	if r := probe(monitor.HTTPCheck{Authorization: &secrets.Ref{Secret: "probe"}}, ""); r.Header.Get("Authorization") != "Bearer value-of-probe" {
		t.Errorf("authorization %q", r.Header.Get("Authorization"))
	}
	if r := probe(monitor.HTTPCheck{SecretHeaders: map[string]secrets.Ref{"X-Api-Key": {Secret: "key"}}}, ""); r.Header.Get("X-Api-Key") != "Bearer value-of-key" {
		t.Errorf("secret header %q", r.Header.Get("X-Api-Key"))
	}
	for want, c := range map[string]monitor.HTTPCheck{
		"Mozilla/5.0 " + userAgent:         {RequestHeaders: map[string]string{"user-agent": "Mozilla/5.0"}},
		"Bearer value-of-key " + userAgent: {SecretHeaders: map[string]secrets.Ref{"User-Agent": {Secret: "key"}}},
		userAgent:                          {RequestHeaders: map[string]string{"User-Agent": ""}},
	} {
		if got := probe(c, "").UserAgent(); got != want {
			t.Errorf("User-Agent = %q, want %q", got, want)
		}
	}
	if r := probe(monitor.HTTPCheck{Path: "//elsewhere.example/x"}, ""); r.RequestURI != "//elsewhere.example/x" || r.Host != at {
		t.Errorf("a path with two slashes went to %s of %s", r.RequestURI, r.Host)
	}
}

func TestErrorsDoNotRevealSecrets(t *testing.T) {
	hits := new(atomic.Int32)
	at := serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) {
		hits.Add(1)
		w.WriteHeader(http.StatusUnauthorized)
	})
	m := monitor.Monitor{HTTP: &monitor.HTTPCheck{Authorization: &secrets.Ref{Secret: "probe"}}}
	to := newTarget(t, at, m)
	to.Secret = func(string) (string, error) { return "s3cr3t\r\nX-Injected: 1", nil }
	wantError(t, probeOnce(t, to), "status 401, expected 200")

	to.Secret = func(string) (string, error) { return "", fmt.Errorf("cannot open %q", "s3cr3t") }
	s := probeOnce(t, to)
	if s.OK || !s.Refused || s.Error != `not probed: secret "probe" is missing or cannot be decrypted; set it again with meridian secret set` {
		t.Errorf("with an unreadable secret, sample = %+v, want a refusal that only says to set it again", s)
	}
	to.Secret = nil
	if s := probeOnce(t, to); s.OK || !s.Refused {
		t.Errorf("with no source of secrets, sample = %+v, want it refused", s)
	}
	if hits.Load() != 1 {
		t.Errorf("%d requests, want one: without its credential none is made", hits.Load())
	}
}

func TestEachProbeOpensNewConnection(t *testing.T) {
	fresh := new(atomic.Int32)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "ok") }))
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			fresh.Add(1)
		}
	}

	s.Start()
	defer s.Close()

	t.Setenv("HTTP_PROXY", "http://"+closedAddr(t)) // must be ignored
	for range 3 {
		wantOK(t, probeOnce(t, newTarget(t, s.Listener.Addr().String(), defaultHTTPMonitor)))
	}

	if fresh.Load() != 3 {
		t.Errorf("%d connections for 3 probes", fresh.Load())
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	hits := new(atomic.Int32)
	inner := serveHTTP(t, func(http.ResponseWriter, *http.Request) { hits.Add(1) })
	at := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "http://"+inner+"/", http.StatusFound)
	})
	wantError(t, probeOnce(t, newTarget(t, at, defaultHTTPMonitor)), "status 302, expected 200")
	wantOK(t, probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &monitor.HTTPCheck{Status: monitor.HTTPStatuses(302)}})))

	if hits.Load() != 0 {
		t.Errorf("%d requests reached the place a redirect points to", hits.Load())
	}
}

func TestHTTPUnusualResponses(t *testing.T) {
	const soon = units.Duration(100 * time.Millisecond)
	endless := func(c net.Conn, text string) {
		for {
			if _, err := io.WriteString(c, text); err != nil {
				return
			}
		}
	}

	for _, c := range []struct {
		what    string
		timeout units.Duration
		with    func(net.Conn)
		err     string
	}{
		{"never answers", soon, waitClosed, "timeout after 100ms"},
		{"stops in the header", soon, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\nX-A: ")
			waitClosed(c)
		}, "timeout after 100ms"},
		{"stops in the body", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf")
			waitClosed(c)
		}, ""},
		{"a bad status does not wait for its body", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 500 Oops\r\nContent-Length: 10\r\n\r\nhalf")
			waitClosed(c)
		}, "status 500, expected 200"},
		{"a body without end is enough at 64 KiB", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\n")
			endless(c, strings.Repeat("x", 1000))
		}, ""},
		{"a header without end", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\n")
			endless(c, "X-Filler: "+strings.Repeat("x", 1000)+"\r\n")
		}, "response header over 64 KiB"},
		{"a header of one endless line", 0, func(c net.Conn) {
			skipRequest(c)
			endless(c, "HTTP/1.1 200 OK")
		}, "response header over 64 KiB"},
		{"closes at once", 0, func(c net.Conn) { skipRequest(c) }, "connection closed before the end of the response"},
		{"closes in the body", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf")
		}, ""},
		{"another protocol, whose banner is not shown", 0, func(c net.Conn) {
			io.WriteString(c, "SSH-2.0-OpenSSH_9.2 hunter2\r\n")
			waitClosed(c)
		}, "not an HTTP response"},
		{"a header that is none, which is not shown", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\nhunter2\r\n\r\n")
		}, "not an HTTP response"},
		{"hints come first", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		}, ""},
		{"nothing but hints", 0, func(c net.Conn) {
			skipRequest(c)
			endless(c, "HTTP/1.1 103 Early Hints\r\n\r\n")
		}, "status 103, expected 200"},
		{"chunks", 0, func(c net.Conn) {
			skipRequest(c)
			io.WriteString(c, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n")
		}, ""},
	} {
		t.Run(c.what, func(t *testing.T) {
			m := monitor.Monitor{HTTP: &monitor.HTTPCheck{}, Timeout: c.timeout}
			s := probeOnce(t, newTarget(t, serveTCP(t, c.with), m))
			if c.err == "" {
				wantOK(t, s)
			} else {
				wantError(t, s, c.err)
			}
		})
	}
}

func TestCancelEndsProbe(t *testing.T) {
	reached := make(chan struct{})
	at := serveTCP(t, func(c net.Conn) {
		skipRequest(c)
		close(reached)
		waitClosed(c)
	})

	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-reached
		cancel()
	}()

	if s := Kinds()["http"](ctx, newTarget(t, at, defaultHTTPMonitor)); s.OK {
		t.Errorf("sample of a cancelled probe = %+v, want a failure", s)
	}
}

func TestHTTPS(t *testing.T) {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-SNI", r.TLS.ServerName)
		if want := r.URL.Query().Get("sni"); r.TLS.ServerName != want {
			w.WriteHeader(http.StatusMisdirectedRequest)
		}
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // some handshakes are meant to fail
	s.StartTLS()
	defer s.Close()
	at := s.Listener.Addr().String()
	roots := x509.NewCertPool()
	roots.AddCert(s.Certificate()) // for example.com, *.example.com, 127.0.0.1 and ::1
	probe := func(c monitor.HTTPCheck, roots *x509.CertPool) policy.Sample {
		to := newTarget(t, at, monitor.Monitor{HTTPS: &c})
		to.Roots = roots
		return probeOnce(t, to)
	}
	q := func(sni string) string { return "/?sni=" + url.QueryEscape(sni) }
	wantOK(t, probe(monitor.HTTPCheck{Path: q("")}, roots)) // by address: no SNI (RFC 6066 section 3)
	wantOK(t, probe(monitor.HTTPCheck{Path: q("www.example.com"), Host: "{service}"}, roots))
	wantOK(t, probe(monitor.HTTPCheck{Path: q("example.com"), Host: "other.test:8443", SNI: "example.com"}, roots))
	wantError(t, probe(monitor.HTTPCheck{Host: "other.test"}, roots), "certificate is not valid for other.test; install one that is, or set host if clients use another name")
	wantError(t, probe(monitor.HTTPCheck{}, x509.NewCertPool()), unknownAuthorityText)
	wantOK(t, probe(monitor.HTTPCheck{Path: q("other.test"), Host: "other.test", Insecure: true}, x509.NewCertPool()))

	plain := serveHTTP(t, func(http.ResponseWriter, *http.Request) {})
	wantError(t, probeOnce(t, newTarget(t, plain, monitor.Monitor{HTTPS: &monitor.HTTPCheck{}})), "not a TLS response")
	silent := serveTCP(t, waitClosed)
	m := monitor.Monitor{HTTPS: &monitor.HTTPCheck{}, Timeout: units.Duration(100 * time.Millisecond)}
	wantErrorContaining(t, probeOnce(t, newTarget(t, silent, m)), "timeout after 100ms in the TLS handshake")
}

func BenchmarkHTTPProbe(b *testing.B) {
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer s.Close()

	host, _, err := net.SplitHostPort(s.Listener.Addr().String())
	if err != nil {
		b.Fatal(err)
	}

	to := Target{Guard: loopbackGuard, Check: policy.Check{
		Host: host, Port: s.Listener.Addr().(*net.TCPAddr).Port,
		Monitor: monitor.Monitor{HTTP: &monitor.HTTPCheck{}, Interval: units.Duration(20 * time.Second)}.WithDefaults(),
	}}
	probe := Kinds()["http"]
	b.ReportAllocs()

	for b.Loop() {
		if s := probe(b.Context(), to); !s.OK {
			b.Fatal(s.Error)
		}
	}
}

func TestWebSocket(t *testing.T) {
	m := monitor.Monitor{HTTP: &monitor.HTTPCheck{Status: monitor.HTTPStatuses(101)}}
	server := websocket.Server{Handler: func(c *websocket.Conn) { waitClosed(c) }}

	wantOK(t, probeOnce(t, newTarget(t, serveHTTP(t, server.ServeHTTP), m)))
	wantError(t, probeOnce(t, newTarget(t, serveHTTP(t, http.NotFound), m)), "status 404, expected 101")
}

func TestWebSocketHandshakeIsVerified(t *testing.T) {
	const key, accept = "dGhlIHNhbXBsZSBub25jZQ==", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" // from RFC 6455
	for _, c := range []struct{ header, value, want string }{
		{"Connection", "keep-alive, UPGRADE", ""},
		{"Upgrade", "WebSocket", ""},
		{"Sec-WebSocket-Protocol", "chat", ""},
		{"Upgrade", "", "no Upgrade: websocket"},
		{"Connection", "keep-alive", "no Connection: Upgrade"},
		{"Sec-WebSocket-Accept", "", "Sec-WebSocket-Accept"},
		{"Sec-WebSocket-Accept", key, "Sec-WebSocket-Accept"},
		{"Sec-WebSocket-Protocol", "mqtt", "Sec-WebSocket-Protocol"},
		{"Sec-WebSocket-Extensions", "permessage-deflate", "Sec-WebSocket-Extensions"},
	} {
		server := serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Upgrade", "websocket")
			w.Header().Set("Connection", "Upgrade")
			w.Header().Set("Sec-WebSocket-Accept", accept)
			w.Header().Set(c.header, c.value)
			w.WriteHeader(http.StatusSwitchingProtocols)
		})

		headers := map[string]string{"Sec-WebSocket-Key": key, "Sec-WebSocket-Protocol": "json, chat"}
		m := monitor.Monitor{HTTP: &monitor.HTTPCheck{Status: monitor.HTTPStatuses(101), RequestHeaders: headers}}
		if got := probeOnce(t, newTarget(t, server, m)); got.OK != (c.want == "") || !strings.Contains(got.Error, c.want) {
			t.Errorf("%s: %s: got the error %q, want %q", c.header, c.value, got.Error, c.want)
		}
	}
}
