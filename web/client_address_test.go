package web

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os/user"
	"runtime"
	"testing"
)

// TestLocalRequestsNeedNoToken covers the various ways in which scrapers and scripts on the machine make requests.
func TestLocalRequestsNeedNoToken(t *testing.T) {
	api, socket := listenAPI(t)
	_, port, _ := net.SplitHostPort(api)
	for _, request := range []string{
		"GET /metrics HTTP/1.1\r\nHost: " + api + "\r\n\r\n",
		"GET /metrics HTTP/1.1\r\nHost: " + api + "\r\nConnection: close\r\n\r\n", // Python's urllib
		"GET /metrics HTTP/1.1\r\nHost: localhost:" + port + "\r\n\r\n",
		"GET /metrics HTTP/1.1\r\nHost: ns1.example.com:" + port + "\r\n\r\n", // the machine's own host name
		"GET /metrics HTTP/1.1\r\nHost: localhost:9999\r\n\r\n",               // an SSH tunnel
		"GET /metrics HTTP/1.0\r\n\r\n",
		"GET /api/v1/tokens HTTP/1.1\r\nHost: " + api + "\r\nAuthorization: Bearer glass\r\n\r\n",
	} {
		if code := rawStatus(t, "tcp", api, request); code != 200 {
			t.Errorf("%q: %d", request, code)
		}
	}

	for _, request := range []string{"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n", "GET /api/v1/tokens HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer glass\r\n\r\n"} {
		if code := rawStatus(t, "unix", socket, request); code != 200 {
			t.Errorf("over the socket, %q: %d", request, code)
		}
	}
}

// rawStatus sends the literal text of a request and returns the response's status.
func rawStatus(t *testing.T, network, addr, request string) int {
	t.Helper()
	c, err := net.Dial(network, addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	fmt.Fprint(c, request)
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}

	res.Body.Close()
	return res.StatusCode
}

// TestTrustedProxyIsNeverLocal checks that a trusted proxy's request is not local even without forwarding headers, and
// that the Unix socket still is.
func TestTrustedProxyIsNeverLocal(t *testing.T) {
	api, socket := listenAPI(t, netip.MustParsePrefix("127.0.0.0/8"))
	for _, more := range []string{"", "X-Forwarded-For: 127.0.0.1\r\n"} {
		if code := rawStatus(t, "tcp", api, "GET /metrics HTTP/1.1\r\nHost: "+api+"\r\n"+more+"\r\n"); code != 401 {
			t.Errorf("with %q: %d", more, code)
		}
	}
	if code := rawStatus(t, "unix", socket, "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n"); code != 200 {
		t.Errorf("over the socket: %d", code)
	}
}

// TestClientAddress checks that only configured proxies can name the client (S-13).
func TestClientAddress(t *testing.T) {
	proxies := []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24"), netip.MustParsePrefix("2001:db8::1/128")}
	for _, c := range []struct {
		peer      string
		forwarded []string
		want      string
	}{
		{"192.0.2.1:9", []string{"203.0.113.9"}, "203.0.113.9"},
		{"192.0.2.1:9", []string{"198.51.100.1, 203.0.113.9"}, "203.0.113.9"},              // the client forged the first hop
		{"192.0.2.1:9", []string{"198.51.100.1", "203.0.113.9, 192.0.2.7"}, "203.0.113.9"}, // two proxies
		{"[2001:db8::1]:9", []string{"2001:db8:5::1"}, "2001:db8:5::1"},
		{"192.0.2.1:9", []string{"unknown"}, "192.0.2.1"},
		{"192.0.2.1:9", nil, "192.0.2.1"},
		{"198.51.100.7:9", []string{"203.0.113.9"}, "198.51.100.7"},
	} {
		got := ""
		r := httptest.NewRequest("GET", "/", nil)
		r.RemoteAddr = c.peer
		r.Header["X-Forwarded-For"] = c.forwarded
		withTrustedProxies(proxies, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = clientAddress(r) })).ServeHTTP(httptest.NewRecorder(), r)
		if got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// TestConnOwner looks up the owner of IPv4 and IPv6 connections.
func TestConnOwner(t *testing.T) {
	for _, addr := range []string{"127.0.0.1:0", "[::1]:0", ":0"} {
		l, err := net.Listen("tcp", addr)
		if err != nil {
			t.Skip(err)
		}
		defer l.Close()

		to := l.Addr().(*net.TCPAddr)
		if to.IP.IsUnspecified() {
			to = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: to.Port}
		}

		c, err := net.Dial("tcp", to.String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		s, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()

		account := withConnOwner(context.Background(), s).Value(ownerKey).(func() string)()
		if me, err := user.Current(); runtime.GOOS == "linux" && (err != nil || account != me.Username) {
			t.Errorf("%s: %q, want %v (%v)", addr, account, me, err)
		}
	}
}
