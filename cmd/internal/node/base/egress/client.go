// Package egress speaks HTTP and SMTP to servers that users name. With or without the node's proxy, it applies the
// node's limits on addresses to the destination (S-16).
package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
)

const (
	connectTimeout = 10 * time.Second
	maxHeaderBytes = 64 << 10

	// A peer that has acknowledged nothing for silenceLimit has vanished. That may be the only end of a long request.
	silenceLimit  = 25 * time.Second
	probeInterval = 5 * time.Second
)

// newDialer returns a dialer whose connections fail once the peer has vanished. permit is called with each address.
func newDialer(permit func(address string) error) *net.Dialer {
	return &net.Dialer{
		Timeout:         connectTimeout,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: probeInterval, Interval: probeInterval, Count: int(silenceLimit/probeInterval) - 1},
		Control: func(_, address string, conn syscall.RawConn) error {
			limitRetransmission(conn)
			return permit(address)
		},
	}
}

// A Client connects only to permitted addresses.
type Client struct {
	Check func(netip.AddrPort) error // returns nil if the address may be contacted
	Plain []netip.Prefix             // where a protocol without TLS may go
	Proxy *Proxy                     // for HTTP
}

// dialer returns a dialer for direct connections. The protocol's name is for errors.
func (c Client) dialer(protocol string, encrypted bool) *net.Dialer {
	return newDialer(func(address string) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return errors.New("refused: the destination is not an IP address")
		}
		return c.permit(to, protocol, encrypted)
	})
}

// dialUntil returns a function that connects with d, and fails if request has ended by then. A caller that gives up just
// as the connection is made can then be sure that nothing is sent.
func dialUntil(request context.Context, d *net.Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := d.DialContext(ctx, network, address)
		if err == nil && request.Err() != nil {
			conn.Close()
			return nil, request.Err()
		}
		return conn, err
	}
}

// permit returns nil if an address may be contacted.
func (c Client) permit(to netip.AddrPort, protocol string, encrypted bool) error {
	listed := slices.ContainsFunc(c.Plain, func(p netip.Prefix) bool { return p.Contains(to.Addr().Unmap()) })
	if !encrypted && !listed {
		return fmt.Errorf("refused: plain %s to %s; use TLS, or add it to notifications.allow in the node's configuration", protocol, to.Addr())
	}
	return c.Check(to)
}

// RoundTrip makes one request on a connection of its own. It follows no redirect, and its errors do not quote the URL,
// which may be a credential.
func (c Client) RoundTrip(req *http.Request) (*http.Response, error) {
	proxy, err := c.Proxy.For(req)
	if err != nil {
		return nil, err
	}

	transport := &http.Transport{
		TLSHandshakeTimeout: connectTimeout, MaxResponseHeaderBytes: maxHeaderBytes, ForceAttemptHTTP2: true, DisableKeepAlives: true,
	}
	defer transport.CloseIdleConnections() // which also ends a dial that has outlasted the request

	if proxy == nil {
		transport.DialContext = dialUntil(req.Context(), c.dialer("HTTP", req.URL.Scheme == "https"))
		return transport.RoundTrip(req)
	}

	if req, err = c.checked(req); err != nil {
		return nil, err
	}

	transport.DialContext = dialUntil(req.Context(), newDialer(func(string) error { return nil }))
	transport.Proxy = http.ProxyURL(proxy)
	transport.OnProxyConnectResponse = checkTunnel
	return transport.RoundTrip(req)
}

// checked returns the request to give a proxy, if all addresses of its host are permitted.
//
// The proxy resolves a name again, and might get another address. With TLS, the server there would still need the name's
// certificate. Without TLS, the proxy is therefore given the address.
func (c Client) checked(req *http.Request) (*http.Request, error) {
	name := req.URL.Hostname()
	encrypted := req.URL.Scheme == "https"
	if encrypted && matches(c.Proxy.Unchecked, name) {
		return req, nil
	}

	addrs, err := net.DefaultResolver.LookupNetIP(req.Context(), "ip", name)
	if err != nil {
		return nil, fmt.Errorf("cannot check the destination's address: %w; if only the proxy can resolve it, use HTTPS and add it to %s", err, host.Setting("proxy.unchecked"))
	}

	for _, addr := range addrs {
		if err := c.permit(netip.AddrPortFrom(addr.Unmap(), portOf(req.URL)), "HTTP", encrypted); err != nil {
			return nil, err
		}
	}

	if !encrypted {
		req = req.Clone(req.Context())
		req.URL.Opaque = "//" + netip.AddrPortFrom(addrs[0].Unmap(), portOf(req.URL)).String() + req.URL.EscapedPath()
	}
	return req, nil
}

// checkTunnel returns an error unless a proxy has opened a tunnel. It does not quote the proxy, which knows the password.
func checkTunnel(_ context.Context, proxy *url.URL, req *http.Request, res *http.Response) error {
	advice := "let it connect there, or add that host to " + host.Setting("proxy.direct")
	switch res.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusProxyAuthRequired, http.StatusUnauthorized:
		advice = "check the user and password in " + host.Setting("proxy.url")
	}
	return fmt.Errorf("the proxy %s returned %d %s for %s; %s", proxy.Host, res.StatusCode, http.StatusText(res.StatusCode), req.Host, advice)
}
