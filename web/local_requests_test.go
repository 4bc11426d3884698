package web

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/netip"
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
		"GET /api/v1/controls HTTP/1.1\r\nHost: " + api + "\r\nAuthorization: Bearer glass\r\n\r\n",
	} {
		if code := rawStatus(t, "tcp", api, request); code != 200 {
			t.Errorf("the local request %q: status %d, want 200", request, code)
		}
	}

	for _, request := range []string{"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n", "GET /api/v1/controls HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer glass\r\n\r\n"} {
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
