package probes

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// atAddressOf returns the target for a hostname that does not resolve, at the address of a server.
func atAddressOf(server *httptest.Server, c monitor.HTTPCheck) Target {
	to := netip.MustParseAddrPort(server.Listener.Addr().String())
	m := monitor.Monitor{HTTPS: &c}
	return Target{
		Check: policy.Check{Host: "lb.invalid", Address: to.Addr(), Port: int(to.Port()), Monitor: m.WithDefaults()},
		Guard: Guard{Allow: []netip.Prefix{netip.PrefixFrom(to.Addr(), to.Addr().BitLen())}},
	}
}

func TestAddressIsProbedUnderItsHostname(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.TLS.ServerName != "lb.invalid" || !strings.HasPrefix(r.Host, "lb.invalid:"):
			w.WriteHeader(http.StatusMisdirectedRequest)
		case r.URL.Path == "/":
			http.Redirect(w, r, "https://"+r.Host+"/ready", http.StatusFound)
		}
	}))
	defer server.Close()

	target := atAddressOf(server, monitor.HTTPCheck{Insecure: true, FollowRedirects: 1})
	if s := Kinds()["https"](t.Context(), target); !s.OK {
		t.Errorf("got %+v", s)
	}

	target.Guard = Guard{}
	if s := Kinds()["https"](t.Context(), target); !s.Refused {
		t.Errorf("an address that is not allowed gives %+v", s)
	}
}

func TestTimeoutSaysWhetherItConnected(t *testing.T) {
	server := httptest.NewUnstartedServer(nil) // the kernel accepts connections, and nothing reads them
	defer server.Close()

	for timeout, want := range map[time.Duration]uint16{0: 0, time.Second: health.TimeoutConnected} {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		s := Kinds()["https"](ctx, atAddressOf(server, monitor.HTTPCheck{}))
		cancel()

		if s.Cause != monitor.CauseTimeout || s.Detail != want {
			t.Errorf("with a timeout of %v, got %+v, want the detail %d", timeout, s, want)
		}
	}
}
