package probes

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// exchangeHTTP2 sends one HTTP/2 request on conn. The transport cannot dial any other connection, and ends when conn is
// closed.
func (t *Target) exchangeHTTP2(ctx context.Context, conn net.Conn, req *http.Request) (*http.Response, error) {
	t.conn.BeginLastExchange()
	cc, err := newHTTP2Conn(ctx, conn, net.JoinHostPort(req.URL.Hostname(), strconv.Itoa(urlPort(req.URL))))
	if err != nil {
		return nil, err
	}

	req.Close = false // only for HTTP/1.1
	sent := time.Now()
	resp, err := cc.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, sanitizeError(err, monitor.CauseProtocol, notHTTP2Text)
	}

	t.Trace.FirstByte += time.Since(sent)
	return resp, nil
}

const (
	notHTTP2Text       = "not an HTTP/2 response"
	maxHTTP2FrameBytes = 16 << 10 // the protocol's default
)

// newHTTP2Conn starts an HTTP/2 client on conn. The client ends when conn is closed.
func newHTTP2Conn(ctx context.Context, conn net.Conn, address string) (*http.ClientConn, error) {
	if secure, ok := conn.(*tls.Conn); ok && secure.ConnectionState().NegotiatedProtocol != "h2" {
		return nil, fail(monitor.CauseProtocol, 0, "the server does not speak HTTP/2 (ALPN)")
	}

	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true) // any TLS is below the filter
	conn = &frameFilter{Conn: conn}
	dial := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	tr := &http.Transport{
		DialContext: dial, Protocols: protocols,
		DisableCompression: true, MaxResponseHeaderBytes: maxHeaderBytes,
		HTTP2: &http.HTTP2Config{MaxReadFrameSize: maxHTTP2FrameBytes, MaxReceiveBufferPerStream: 2 * maxBodyBytes},
	}

	cc, err := tr.NewClientConn(ctx, "http", address)
	if err != nil {
		return nil, sanitizeError(err, monitor.CauseProtocol, notHTTP2Text)
	}
	return cc, nil
}

// frameFilter drops extension frames, as RFC 9113 section 5.5 requires. net/http would log a line for each one,
// so a server could flood the node's log.
type frameFilter struct {
	net.Conn
	header [9]byte
	unread []byte // of header
	left   int    // unread bytes of the payload
}

// Read passes on standard HTTP/2 frames, discards extension frames, and fails on an oversized frame.
func (c *frameFilter) Read(b []byte) (int, error) {
	const lastStandardType = 0x9 // CONTINUATION
	for len(c.unread) == 0 && c.left == 0 {
		if _, err := io.ReadFull(c.Conn, c.header[:]); err != nil {
			return 0, err
		}

		size := int(c.header[0])<<16 | int(c.header[1])<<8 | int(c.header[2])
		switch {
		case size > maxHTTP2FrameBytes:
			return 0, fail(monitor.CauseProtocol, 0, notHTTP2Text)
		case c.header[3] <= lastStandardType:
			c.unread, c.left = c.header[:], size
		default:
			if _, err := io.CopyN(io.Discard, c.Conn, int64(size)); err != nil {
				return 0, err
			}
		}
	}

	if len(c.unread) > 0 {
		n := copy(b, c.unread)
		c.unread = c.unread[n:]
		return n, nil
	}

	n, err := c.Conn.Read(b[:min(len(b), c.left)])
	c.left -= n
	return n, err
}
