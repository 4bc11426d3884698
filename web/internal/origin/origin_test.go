package origin

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"testing"
)

// TestAddress checks that only configured proxies can name the client (S-13).
func TestAddress(t *testing.T) {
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
		WithTrustedProxies(proxies, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = Address(r) })).ServeHTTP(httptest.NewRecorder(), r)
		if got != c.want {
			t.Errorf("a request from %s forwarded for %q has the address %s, want %s", c.peer, c.forwarded, got, c.want)
		}
	}
}

// TestConnOwner looks up the owner of IPv4 and IPv6 connections.
func TestConnOwner(t *testing.T) {
	var want string // a user ID without an account, as in a container, has no name
	if me, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil {
		want = me.Username
	}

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

		account := WithConnOwner(context.Background(), s).Value(ownerKey).(func() string)()
		if runtime.GOOS == "linux" && account != want {
			t.Errorf("%s: %q, want %q", addr, account, want)
		}
	}
}
