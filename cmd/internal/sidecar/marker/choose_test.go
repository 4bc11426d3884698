package marker

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/web/api"
)

const name = "www.example.com"

// serverWith returns a server with some monitors, whose web server takes any name on some ports.
func serverWith(checks []api.ServerCheck, ports ...int) Server {
	s := Server{Host: "192.0.2.1", Checks: checks}
	for _, port := range ports {
		s.Listeners = append(s.Listeners, webserver.Listener{Port: port, TLS: port == 443, Any: true})
	}
	return s
}

func probes(host string, port int) []api.ServerCheck {
	return []api.ServerCheck{{Host: host, Port: port, Path: "/healthz"}}
}

func TestClientsPorts(t *testing.T) {
	named := serverWith(probes(name, 8000), 80, 8000)
	named.Listeners[1].Names = []string{"*.example.com"}

	elsewhere := serverWith(probes(name, 8000), 8000, 9000)
	elsewhere.Listeners[1].Addr = netip.MustParseAddr("127.0.0.1")

	for _, c := range []struct {
		name   string
		server Server
		status map[int]int // by port; the others refuse
		want   string
	}{
		{"port 80 redirects", serverWith(nil, 80, 443), map[int]int{80: 301, 443: 200}, "[443]"},
		{"port 80 serves too", serverWith(nil, 80, 443), map[int]int{80: 200, 443: 200}, "[80 443]"},
		{"an API beside a port for health checks", serverWith(probes(name, 8081), 443, 8081), map[int]int{443: 404, 8081: 200}, "[443]"},
		{"a site beside a port for health checks", serverWith(probes(name, 8081), 8000, 8081), map[int]int{8000: 200, 8081: 200}, "[8000]"},
		{"a site beside a port for statistics", serverWith(probes(name, 8000), 8000, 8404), map[int]int{8000: 200, 8404: 503}, "[8000]"},
		{"a site beside a default site", named, map[int]int{80: 200, 8000: 200}, "[8000]"},
		{"a site beside an internal port", elsewhere, map[int]int{8000: 200, 9000: 200}, "[8000]"},
		{"an unknown web server", serverWith(probes("", 8000)), map[int]int{8000: 200}, "[8000]"},
		{"one with TLS beside another page", serverWith([]api.ServerCheck{{Port: 8443, Path: "/", Tls: true}}), map[int]int{80: 200, 8443: 200}, "[8443]"},
		{"a database", serverWith([]api.ServerCheck{{Port: 5432}}), map[int]int{80: 200, 5432: 200}, "[]"},
	} {
		attempts := c.server.candidates(name)
		for i := range attempts {
			if attempts[i].status = c.status[attempts[i].Port]; attempts[i].status == 0 {
				attempts[i].err = errors.New("refused")
			}
		}

		var ports []int
		for _, a := range likeliest(attempts) {
			ports = append(ports, a.Port)
		}
		if got := fmt.Sprint(ports); got != c.want {
			t.Errorf("%s: ports = %s, want %s", c.name, got, c.want)
		}
	}
}

func TestProbesQualifyByNameAndPort(t *testing.T) {
	for _, c := range []struct {
		name   string
		server Server
		want   string
	}{
		{"like a client", serverWith(probes(name, 443), 443), "/healthz"},
		{"the only port that is known", serverWith(probes(name, 8000)), "/healthz"},
		{"by address", serverWith(probes("", 443), 443), ""},
		{"on a port of their own", serverWith(probes(name, 8081), 443, 8081), ""},
		{"like others that do not", serverWith(append(probes(name, 443), probes("", 443)...), 443), ""},
	} {
		if got := c.server.ProbePath(api.ServerSite{Names: []string{name}}); got != c.want {
			t.Errorf("%s: path = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDefaultSiteDoesNotStandForANamedOne(t *testing.T) {
	web := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer web.Close()

	port := web.Listener.Addr().(*net.TCPAddr).Port
	server := serverWith(probes(name, port), port, port)
	server.Host = "127.0.0.1"
	server.Listeners[1].Names = []string{name}
	server.Sites = []api.ServerSite{{Names: []string{"www.gtm.example.com", name}}}

	if got := (Sender{}).Choose(t.Context(), server)[0]; len(got.Targets) != 2 || got.Targets[0].Name != name {
		t.Errorf("got %+v, want both names", got)
	}
}

func TestClientsSiteIsFound(t *testing.T) {
	var port int
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch host, _, _ := net.SplitHostPort(r.Host); host {
		case name:
		case "example.com":
			http.Redirect(w, r, fmt.Sprintf("http://%s:%d/start", name, port), http.StatusMovedPermanently)
		case "away.example.com":
			http.Redirect(w, r, fmt.Sprintf("http://login.example.net:%d/", port), http.StatusFound)
		default:
			http.NotFound(w, r)
		}
	}))
	defer web.Close()

	port = web.Listener.Addr().(*net.TCPAddr).Port
	for service, want := range map[string]string{"example.com": name, "away.example.com": "away.example.com", "www.gtm.example.com": name} {
		server := serverWith(probes("", port), port, port)
		server.Host = "127.0.0.1"
		server.Listeners[1].Names = []string{name}
		if service != "www.gtm.example.com" {
			server.Listeners[0].Names = []string{service}
		}

		server.Sites = []api.ServerSite{{Names: []string{service}}}
		if got := (Sender{}).Choose(t.Context(), server)[0]; len(got.Targets) != 1 || got.Targets[0].Name != want || got.Targets[0].Path != "/" {
			t.Errorf("%s: got %+v, want the root of %s", service, got, want)
		}
	}
}
