package probes

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// redirectStatuses lists the status codes that a probe can follow.
var redirectStatuses = []int{301, 302, 303, 307, 308}

// hop is one request of a probe that may follow redirects.
type hop struct {
	method     string
	url        *url.URL // its host goes into the Host header
	host       string   // the host to connect to
	port       int
	serverName string // the name that the certificate must match
	// origin is set if the hop goes to the monitor's own origin, which alone receives the monitor's credentials,
	// headers and body.
	origin bool
	first  *hop // nil in the first hop
}

// firstHop returns the monitor's initial request for path.
func (t *Target) firstHop(scheme string, c *monitor.HTTPCheck, path string) (hop, error) {
	u, err := url.ParseRequestURI(path)
	if err != nil {
		return hop{}, notSent("not probed: the monitor's path is not valid")
	}

	port := t.port(c.Port)
	u.Scheme, u.Host = scheme, t.expandService(c.Host)
	if u.Host == "" {
		u.Host = t.Check.Host
		if port != defaultPort(scheme) {
			u.Host = net.JoinHostPort(t.Check.Host, strconv.Itoa(port))
		} else if strings.Contains(t.Check.Host, ":") {
			u.Host = "[" + t.Check.Host + "]"
		}
	}

	return hop{method: cmp.Or(c.Method, http.MethodGet), url: u, host: t.Check.Host, port: port, serverName: t.serverName(c.SNI, c.Host), origin: true}, nil
}

func defaultPort(scheme string) int {
	if scheme == "https" {
		return 443
	}
	return 80
}

// next returns the hop that a redirect leads to. A URL with the monitor's own host name is requested from the endpoint
// itself, because that name may resolve to other servers than the one being probed.
func (h hop) next(t *Target, location string, status int) (*hop, error) {
	to, err := h.url.Parse(location)
	if err != nil || to.Hostname() == "" || (to.Scheme != "http" && to.Scheme != "https") {
		return nil, fail(monitor.CauseContent, 0, "redirected to a URL that is not http or https")
	}
	if host, err := dnszone.ASCIIName(to.Host); err == nil {
		to.Host = host
	}
	if h.url.Scheme == "https" && to.Scheme == "http" {
		return nil, fail(monitor.CauseContent, 0, "redirected from https to http, which is not followed")
	}

	first := &h
	if h.first != nil {
		first = h.first
	}

	n := hop{method: h.method, url: to, serverName: to.Hostname(), first: first}
	if status == http.StatusSeeOther || (h.method == http.MethodPost && status < 303) {
		if n.method != http.MethodHead {
			n.method = http.MethodGet
		}
	}

	to.Fragment, to.User = "", nil
	switch {
	// A server may add the port that the monitor connects to, though the Host header has none.
	case sameOrigin(to, first.url), to.Scheme == first.url.Scheme && sameHost(to, first.url) && urlPort(to) == first.port:
		n.host = first.host
		n.port = first.port
		n.serverName = first.serverName
		n.origin = true
	case sameOrigin(to, h.url):
		n.host, n.port = h.host, h.port
	default:
		n.host = to.Hostname()
		n.port = urlPort(to)
		if n.port == 0 {
			return nil, fail(monitor.CauseContent, 0, "redirected to a URL that is not http or https")
		}
		if sameHost(to, first.url) {
			n.host = t.Check.Host
		}
	}

	if !n.origin && n.method == http.MethodPost {
		return nil, fail(monitor.CauseContent, 0, "the probe did not follow a redirect, because that would send the request body to another host, port or scheme")
	}
	return &n, nil
}

// urlPort returns the port that u names or implies, or 0 if it is invalid.
func urlPort(u *url.URL) int {
	if u.Port() == "" {
		return defaultPort(u.Scheme)
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}

// sameHost reports whether two URLs have the same host name, ignoring case and a trailing dot.
func sameHost(a, b *url.URL) bool {
	return strings.EqualFold(strings.TrimSuffix(a.Hostname(), "."), strings.TrimSuffix(b.Hostname(), "."))
}

// sameOrigin reports whether two URLs have the same scheme, host and port.
func sameOrigin(a, b *url.URL) bool {
	return a.Scheme == b.Scheme && sameHost(a, b) && urlPort(a) == urlPort(b)
}

// maxAliases is how many CNAME records are followed from a redirect's host to a steered name.
const maxAliases = 4

// findSteeredName returns the steered name that host is, or is an alias for, and whether the probed endpoint serves it.
// Resolving such a name would lead every probe to whichever endpoint is being served.
func (t *Target) findSteeredName(ctx context.Context, host string) (name string, serves bool) {
	names := t.prober.steeredNames()
	if names == nil || net.ParseIP(host) != nil {
		return "", false
	}

	for range 1 + maxAliases {
		if steered, serves := names.Lookup(host, &t.Check); steered {
			parsed, _ := dnszone.ParseName(host) // Lookup has parsed it
			return parsed.String(), serves
		}
		target, err := t.resolver().LookupCNAME(ctx, host)
		if err != nil || strings.EqualFold(strings.TrimSuffix(target, "."), strings.TrimSuffix(host, ".")) {
			break
		}
		host = target
	}

	return "", false
}
