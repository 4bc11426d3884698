package web_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
)

// TestServerLimits checks the limits of S-23 that need no waiting.
func TestServerLimits(t *testing.T) {
	r := newRig(t)
	c, err := net.Dial("tcp", strings.TrimPrefix(r.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	fmt.Fprintf(c, "GET /healthz HTTP/1.1\r\nHost: x\r\nX-Big: %s\r\n\r\n", strings.Repeat("x", 64<<10))
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err == nil && res.StatusCode != 431 {
		t.Errorf("64 KiB of headers: %d", res.StatusCode)
	}

	r.callRaw("GET", "/healthz", "").wantStatus(200)
	r.callRaw("GET", "/readyz", "").wantStatus(200)
}
