// Package marker sends marked requests, with which a sidecar finds out how its own server treats a client's. They ask for
// a page as a client does, carry no secret, and have an ID by which they can be found in a log. Start with [Sender.Choose].
package marker

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
)

const (
	dialTimeout    = 2 * time.Second
	requestTimeout = 5 * time.Second
	maxBody        = 4 << 20 // bytes that are read of a response
)

// A Target is what a marked request asks for, and where.
type Target struct {
	Host string // the address or hostname to connect to
	Port int
	TLS  bool
	Name string // to ask for
	Path string
}

// String returns the target's URL.
func (t Target) String() string { return t.url().String() }

func (t Target) url() *url.URL {
	u := &url.URL{Scheme: "http", Host: net.JoinHostPort(t.Name, strconv.Itoa(t.Port)), Path: t.Path}
	usual := ":80"
	if t.TLS {
		u.Scheme, usual = "https", ":443"
	}

	u.Host = strings.TrimSuffix(u.Host, usual)
	return u
}

// An Observer learns of marked requests. Its methods are called concurrently.
type Observer interface {
	// Sending is called once a request has a connection, which comes from the address source.
	Sending(id string, t Target, source netip.Addr)
	// Answered is called with the status of its response, if it gets one.
	Answered(id string, status int)
}

// A Sender sends marked requests.
type Sender struct {
	Observer Observer // may be nil
}

// Send sends a request on a new connection, and returns the response without its body.
func (s Sender) Send(ctx context.Context, t Target) (*http.Response, error) {
	id := newID()
	transport := t.transport(func(source netip.Addr) {
		if s.Observer != nil {
			s.Observer.Sending(id, t, source)
		}
	})
	defer transport.CloseIdleConnections()

	res, err := t.get(ctx, transport, id)
	if err == nil && s.Observer != nil {
		s.Observer.Answered(id, res.StatusCode)
	}
	return res, err
}

// IsClosed keeps one connection busy, and reports whether the server asks it to close within some time. It sends at least
// one request.
func (t Target) IsClosed(ctx context.Context, within time.Duration) (bool, error) {
	transport := t.transport(func(netip.Addr) {})
	defer transport.CloseIdleConnections()

	for deadline := time.Now().Add(within); ; {
		res, err := t.get(ctx, transport, newID())
		if err != nil || res.Close || time.Now().After(deadline) {
			return err == nil && res.Close, err
		}

		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(time.Second):
		}
	}
}

// newID returns an ID that no client can guess.
func newID() string { return rand.Text()[:shipper.MarkLength] }

// transport returns a transport for HTTP/1.1 that connects to the target, and passes each connection's own address to a function.
func (t Target) transport(connected func(source netip.Addr)) *http.Transport {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, net.JoinHostPort(t.Host, strconv.Itoa(t.Port)))
		if err == nil {
			connected(conn.LocalAddr().(*net.TCPAddr).AddrPort().Addr().Unmap())
		}
		return conn, err
	}

	// Nothing secret is sent, and the server's certificate often comes from an authority that only its clients trust.
	return &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, TLSHandshakeTimeout: requestTimeout}
}

// get sends a marked request, and returns the response without its body. It follows no redirect.
func (t Target) get(ctx context.Context, transport *http.Transport, id string) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	u := t.url()
	u.RawQuery = "meridian-" + shipper.MarkWord + "=" + id
	header := http.Header{"User-Agent": {shipper.MarkWord + "/" + id}, "Accept": {"*/*"}}

	res, err := transport.RoundTrip((&http.Request{Method: http.MethodGet, URL: u, Header: header}).WithContext(ctx))
	if err != nil {
		return nil, err
	}

	_, _ = io.Copy(io.Discard, io.LimitReader(res.Body, maxBody)) // the status is enough, but a server logs a client that leaves early
	return res, res.Body.Close()
}
