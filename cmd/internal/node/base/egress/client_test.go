package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestRequestThatEndsAsItConnectsGetsNoConnection(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()

	request, giveUp := context.WithCancel(t.Context())
	defer giveUp()

	// As in net/http, the dial's own context outlasts the request.
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{ConnectDone: func(string, string, error) { giveUp() }})
	conn, err := dialUntil(request, new(net.Dialer))(ctx, "tcp", server.Listener.Addr().String())
	if conn != nil || !errors.Is(err, context.Canceled) {
		t.Errorf("got the connection %v and the error %v, want none and %v", conn, err, context.Canceled)
	}
}

func TestLimitsApplyBehindTheProxy(t *testing.T) {
	asked := make(chan string, 1)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Method + " " + r.RequestURI + " " + r.Header.Get("Proxy-Authorization")
		w.WriteHeader(http.StatusProxyAuthRequired)
	}))
	defer proxy.Close()

	c := Client{
		Plain: []netip.Prefix{network("127.0.0.1"), network("::1")},
		Proxy: &Proxy{URL: "http://u:hunter2@" + proxy.Listener.Addr().String(), Direct: []string{"127.0.3.0/24"}, Unchecked: []string{"example.com"}},
		Check: func(to netip.AddrPort) error {
			if to.Port() != 80 && to.Port() != 443 { // as the proxy's own is not
				return errors.New("forbidden")
			}
			return nil
		},
	}

	for _, tc := range []struct{ url, request, err string }{
		{"https://localhost/hunter2", `^CONNECT localhost:443 Basic dTpodW50ZXIy$`, "check the user and password"},
		{"http://localhost/a%2Fb?c=d", `^GET http://(127.0.0.1|\[::1\]):80/a%2Fb\?c=d Basic`, "<nil>"},
		{"https://Hooks.Example.com:9/", `^CONNECT Hooks.Example.com:9 `, "407"},
		{"https://localhost:9/", `^$`, "forbidden"},
		{"https://127.0.2.1:9/", `^$`, "^forbidden"},
		{"http://127.0.2.1/", `^$`, "plain HTTP"},
		{"https://127.0.3.1:9/", `^$`, "^dial .*forbidden"},
	} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, tc.url, nil)
		res, err := c.RoundTrip(req)
		if err == nil {
			res.Body.Close()
		}
		if got := fmt.Sprint(err); !regexp.MustCompile(tc.err).MatchString(got) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got the error %q, want %q without a secret", tc.url, got, tc.err)
		}

		got := ""
		if len(asked) > 0 {
			got = <-asked
		}
		if !regexp.MustCompile(tc.request).MatchString(got) {
			t.Errorf("%s: the proxy got %q, want %q", tc.url, got, tc.request)
		}
	}
}

func TestMatches(t *testing.T) {
	list := []string{".example.com", "10.0.0.0/8", "2001:db8::1"}
	for host, want := range map[string]bool{
		"example.com": true, "A.example.com.": true, "badexample.com": false, "example.com.example": false,
		"10.1.2.3": true, "11.0.0.1": false, "2001:db8::1": true,
	} {
		if got := matches(list, host); got != want {
			t.Errorf("%s: got %v, want %v", host, got, want)
		}
	}
}

func TestValidateHidesThePassword(t *testing.T) {
	for text, want := range map[string]int{
		"http://u:hunter2@proxy:3128/": 0, "https://[2001:db8::1]": 0, "": 1, "u:hunter2@proxy:3128": 1, "socks5://u:hunter2@proxy": 1,
		"http://u:12#hunter2@proxy": 1, "http://u:12/hunter2@proxy": 1, "http://u:hunter2%@proxy": 1, "http://proxy:70000": 1, "http://:3128": 1,
	} {
		var got apierr.Problems
		(&Proxy{URL: text}).Validate(&got)
		if len(got) != want || strings.Contains(fmt.Sprint(got), "hunter2") {
			t.Errorf("%s: got %v, want %d problems without the password", text, got, want)
		}
	}
}
