// Package origin tells where an HTTP request came from: the client's address, also behind a trusted proxy, and whether
// the client is on this machine.
package origin

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// contextKey is the type of the context keys that describe where a request came from.
type contextKey int

const (
	proxiedKey contextKey = iota // bool: the request came from an address in api.trustedProxies
	ownerKey                     // func() string: the account that owns the connection's other end
)

// proxyAccounts lists the system accounts under which distributions run web servers and proxies.
var proxyAccounts = []string{
	"www-data", "www", "_www", "wwwrun", "http", "httpd", "apache", "apache2", "nginx", "angie", "openresty", "lighttpd",
	"haproxy", "caddy", "traefik", "envoy", "varnish", "vcache", "squid", "proxy", "cloudflared",
}

// WithConnOwner adds to a connection's context a function that returns the account of the local process at its other
// end. The function asks the kernel once, and only when called.
func WithConnOwner(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, ownerKey, sync.OnceValue(func() string {
		from, err := netip.ParseAddrPort(c.RemoteAddr().String())
		to, err2 := netip.ParseAddrPort(c.LocalAddr().String())
		if err != nil || err2 != nil || !from.Addr().Unmap().IsLoopback() {
			return ""
		}
		return connOwner(from, to)
	}))
}

// WithTrustedProxies replaces a request's RemoteAddr with the client from X-Forwarded-For, but only for requests from
// the given proxies (S-13).
func WithTrustedProxies(proxies []netip.Prefix, next http.Handler) http.Handler {
	if len(proxies) == 0 {
		return next
	}

	trusted := func(a netip.Addr) bool {
		return slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(a.Unmap().WithZone("")) })
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if ap, err := netip.ParseAddrPort(r.RemoteAddr); err == nil && trusted(ap.Addr()) {
			r = r.WithContext(context.WithValue(r.Context(), proxiedKey, true))
			hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
			for _, hop := range slices.Backward(hops) { // each proxy appends its own client
				client, err := netip.ParseAddr(strings.TrimSpace(hop))
				if err != nil {
					break
				}

				r.RemoteAddr = netip.AddrPortFrom(client, 0).String()
				if !trusted(client) {
					break
				}
			}
		}
		next.ServeHTTP(w, r)
	})
}

// IsLocal reports whether a request was made on this machine and not forwarded by a proxy. The Unix socket
// proves that. Over TCP, any sign of a proxy disqualifies it: an address in api.trustedProxies, a forwarding header,
// nginx's style of request, a Host header for another site, or a web server's account.
func IsLocal(r *http.Request) bool {
	if proxied, _ := r.Context().Value(proxiedKey).(bool); proxied {
		return false
	}

	for name := range r.Header {
		if name == "Forwarded" || name == "Via" || name == "X-Real-Ip" || strings.HasPrefix(name, "X-Forwarded-") {
			return false
		}
	}

	if IsSocket(r) {
		return true
	}

	from, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || !from.Addr().Unmap().IsLoopback() {
		return false
	}
	if !r.ProtoAtLeast(1, 1) && strings.EqualFold(r.Header.Get("Connection"), "close") {
		return false // redundant in HTTP/1.0, but nginx sends it
	}
	if to, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ok && !hostMatchesPort(r, to.Port) {
		return false
	}

	account, ok := r.Context().Value(ownerKey).(func() string)
	return !ok || !slices.Contains(proxyAccounts, account())
}

// IsSocket reports whether a request came through the node's Unix socket.
func IsSocket(r *http.Request) bool {
	_, ok := r.Context().Value(http.LocalAddrContextKey).(*net.UnixAddr)
	return ok
}

// hostMatchesPort reports whether a request's Host header fits a direct connection to port: it names that port, or any
// port on loopback, as through a tunnel. A proxied request names the proxy's site instead.
func hostMatchesPort(r *http.Request, port int) bool {
	if r.Host == "" {
		return true // HTTP/1.0 needs no Host
	}

	_, named, err := net.SplitHostPort(r.Host)
	if err != nil || named == "" {
		named = "80"
		if r.TLS != nil {
			named = "443"
		}
		return named == strconv.Itoa(port)
	}
	return named == strconv.Itoa(port) || IsLoopbackHost(r.Host)
}

// IsLoopbackHost reports whether a Host header names localhost or a loopback address.
func IsLoopbackHost(host string) bool {
	if ap, err := netip.ParseAddrPort(host); err == nil {
		return ap.Addr().IsLoopback()
	}
	name, _, _ := strings.Cut(host, ":")
	a, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return name == "localhost" || (err == nil && a.IsLoopback())
}

// Address returns the client's IP address: the connection's peer, or the client that a trusted proxy names
// (S-13).
func Address(r *http.Request) string {
	ap, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return ""
	}
	return ap.Addr().Unmap().String()
}

// LimitKey returns the client's address as limits count it: the IPv4 address, or the /64 of an IPv6 address.
func LimitKey(r *http.Request) string {
	ap, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return ""
	}

	a := ap.Addr().Unmap().WithZone("")
	if a.Is6() {
		if p, err := a.Prefix(64); err == nil {
			return p.String()
		}
	}
	return a.String()
}
