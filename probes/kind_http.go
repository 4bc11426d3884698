package probes

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/internal/timeout"
)

// Limits on how much of a response is read, in bytes.
const (
	maxHeaderBytes = 64 << 10
	maxBodyBytes   = 64 << 10 // body checks see only this much
)

// userAgent ends the User-Agent of every probe, so that readers of access logs can tell probes from clients.
const userAgent = "meridian-probe/1 (+health check)"

// probeHTTP makes an HTTP request without TLS.
func probeHTTP(ctx context.Context, t *Target) error {
	return t.runHTTPCheck(ctx, "http", t.Check.Monitor.HTTP)
}

// runHTTPCheck makes the monitor's request, or the requests that detect a database role, and checks the response and
// its latency.
func (t *Target) runHTTPCheck(ctx context.Context, scheme string, c *monitor.HTTPCheck) error {
	start, run := time.Now(), t.followRedirects
	if c.Roles != nil {
		run = t.detectHTTPRole
	}
	if err := run(ctx, scheme, c); err != nil {
		return err
	}

	took := time.Since(start) - t.Trace.excluded
	if t.Check.StandIn { // the limit was chosen for the lost vantages, which may be much closer
		took -= timeout.Distance(ctx)
	}
	if c.MaxLatency > 0 && took > time.Duration(c.MaxLatency) {
		t.Trace.overLatency = took - time.Duration(c.MaxLatency)
		return fail(monitor.CauseContent, 0, "responded after %v; the limit is %v", took.Round(time.Millisecond), c.MaxLatency)
	}

	return nil
}

// followRedirects makes a request, follows redirects on a new connection each, and checks the final response.
func (t *Target) followRedirects(ctx context.Context, scheme string, c *monitor.HTTPCheck) error {
	h, err := t.firstHop(scheme, c, c.Path)
	if err != nil {
		return err
	}

	redirectedTo := "" // a steered name for which the probe has left its endpoint
	if c.FollowRedirects > 0 {
		defer func() { t.prober.noteRedirect(t.Check.ID, redirectedTo) }()
	}

	for n := 0; ; n++ {
		var next *hop
		err := t.roundTrip(ctx, h, c, func(resp *http.Response) (err error) {
			if to := resp.Header.Get("Location"); n < c.FollowRedirects && to != "" && slices.Contains(redirectStatuses, resp.StatusCode) {
				next, err = h.next(t, to, resp.StatusCode)
				return err
			}
			return t.checkHTTPResponse(resp, c)
		})
		if err != nil || next == nil {
			return err
		}

		h = *next
		if h.host != t.Check.Host {
			switch name, serves := t.findSteeredName(ctx, h.host); {
			case serves:
				h.host = t.Check.Host
			case name != "":
				redirectedTo = name
			}
		}
	}
}

// roundTrip makes one request on a new connection and passes the response to read. The body is readable until read
// returns.
func (t *Target) roundTrip(ctx context.Context, h hop, c *monitor.HTTPCheck, read func(*http.Response) error) error {
	conn, err := t.dialTo(ctx, "tcp", h.host, h.port)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	req, err := t.newRequest(h, c)
	if err != nil {
		return err
	}

	exchange := t.exchangeHTTP1
	if c.Version == "2" {
		exchange = t.exchangeHTTP2
	}

	if h.url.Scheme == "https" {
		var alpn []string
		if c.Version == "2" {
			alpn = []string{"h2"}
		}
		if conn, err = t.handshake(ctx, conn, h.serverName, !c.Insecure, alpn...); err != nil {
			return err
		}

		if h.origin && len(c.SecretHeaders) > 0 {
			if err := t.requireVerifiedServer("secretHeaders", "install a valid certificate, or remove secretHeaders"); err != nil {
				return err
			}
		}
		if req.Header.Get("Authorization") != "" {
			if err := t.requireVerifiedServer("authorization", "install a valid certificate, or remove authorization"); err != nil {
				return err
			}
		}
	}

	resp, err := exchange(ctx, conn, req)
	if err != nil {
		return err
	}

	t.Trace.Status = strconv.Itoa(resp.StatusCode)
	if err := read(resp); err != nil {
		return err
	}

	t.drainBody(ctx, conn, resp.Body)
	return nil
}

// drainBody briefly waits for the rest of a body. Closing with unread data sends a reset, which servers log.
func (t *Target) drainBody(ctx context.Context, conn net.Conn, body io.Reader) {
	start, wait := time.Now(), 50*time.Millisecond
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/10)
	}
	if conn.SetReadDeadline(start.Add(wait)) == nil {
		_, _ = io.CopyN(io.Discard, body, maxBodyBytes)
	}
	t.Trace.excluded += time.Since(start)
}

// exchangeHTTP1 sends an HTTP/1.1 request on conn and reads the response header. It avoids http.Transport, which keeps
// dialling after its request is cancelled, and drains bodies.
func (t *Target) exchangeHTTP1(_ context.Context, conn net.Conn, req *http.Request) (*http.Response, error) {
	err := req.Write(conn)
	if err != nil && !errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET) { // it may have responded without reading
		return nil, err
	}

	sent := time.Now()
	limit := &io.LimitedReader{R: conn, N: maxHeaderBytes}
	r := bufio.NewReader(limit)
	if _, err := r.Peek(1); err != nil {
		return nil, sanitizeHTTPError(err)
	}

	t.Trace.FirstByte += time.Since(sent)
	resp, err := http.ReadResponse(r, req)
	for hints := 0; err == nil && resp.StatusCode < 200 && resp.StatusCode != http.StatusSwitchingProtocols && hints < 5; hints++ { // 100, 103
		resp, err = http.ReadResponse(r, req)
	}

	if err != nil {
		if limit.N <= 0 {
			return nil, fail(monitor.CauseProtocol, 0, "response header over %d KiB", maxHeaderBytes>>10)
		}
		return nil, sanitizeError(err, monitor.CauseProtocol, "not an HTTP response")
	}

	// Closing the body would read it to its end, so the caller closes only the connection.
	limit.N = math.MaxInt64
	return resp, nil
}

// newRequest builds the request for a hop. It adds the monitor's headers, body and credentials only at the monitor's
// own origin.
func (t *Target) newRequest(h hop, c *monitor.HTTPCheck) (*http.Request, error) {
	req := &http.Request{
		Method: h.method, URL: h.url, Host: h.url.Host, Close: true, // RFC 9112 section 9.6
		Header: http.Header{"User-Agent": {userAgent}, "Accept": {"*/*"}},
	}
	if c.OpensWebSocket() {
		requestWebSocket(req)
	}
	if !h.origin {
		return req, nil
	}

	for name, value := range c.RequestHeaders {
		setHeader(req, name, value)
	}

	for name, ref := range c.SecretHeaders {
		value, err := t.openSecret(&ref)
		if err != nil {
			return nil, err
		}
		setHeader(req, name, value)
	}

	if h.method == http.MethodPost {
		req.ContentLength = int64(len(c.RequestBody))
		req.Body = io.NopCloser(strings.NewReader(c.RequestBody))
	}

	value, err := t.openSecret(c.Authorization)
	if err != nil {
		return nil, err
	}
	if c.Authorization != nil {
		req.Header.Set("Authorization", value)
	}
	return req, nil
}

// setHeader sets one of a monitor's request headers.
func setHeader(req *http.Request, name, value string) {
	if strings.EqualFold(name, "User-Agent") {
		value = strings.TrimSpace(strings.TrimSpace(value) + " " + userAgent)
	}
	req.Header.Set(name, value)
}

// hasExpectedStatus reports whether the monitor accepts the response's status code.
func hasExpectedStatus(resp *http.Response, c *monitor.HTTPCheck) bool {
	return slices.ContainsFunc(c.Status, func(r monitor.StatusRange) bool { return r.Has(resp.StatusCode) })
}

// checkHTTPResponse returns an error unless the status, headers and body meet the monitor's conditions.
func (t *Target) checkHTTPResponse(resp *http.Response, c *monitor.HTTPCheck) error {
	if !hasExpectedStatus(resp, c) {
		return fail(monitor.CauseStatus, uint16(resp.StatusCode), "status %d, expected %s", resp.StatusCode, formatStatuses(c.Status))
	}
	if c.OpensWebSocket() {
		if err := checkWebSocket(resp); err != nil {
			return err
		}
	}
	if err := checkHeaders(resp.Header, c.Headers); err != nil {
		return err
	}

	if c.Body == nil {
		if c.MaxLatency > 0 { // latency includes the body, even a broken one
			if _, err := io.CopyN(io.Discard, resp.Body, maxBodyBytes); os.IsTimeout(err) {
				return err
			}
		}
		return nil
	}

	if mayBeStream(resp) && c.MaxLatency == 0 {
		return checkStream(resp, t.conn, c.Body)
	}

	text, err := readBody(resp)
	if err != nil {
		return err
	}
	return checkBody(text, c.Body)
}

// sanitizeHTTPError removes any response text that the parser quotes in err. That text could come from any service on
// any port, and must not leak (S-16).
func sanitizeHTTPError(err error) error {
	if err == nil {
		return nil
	}
	return sanitizeError(err, monitor.CauseProtocol, "not an HTTP response")
}

// formatStatuses formats a list of statuses as "200 or 204".
func formatStatuses(list []monitor.StatusRange) string {
	text := make([]string, len(list))
	for i, r := range list {
		text[i] = r.String()
	}
	return strings.Join(text, " or ")
}

// probeHTTPS makes an HTTP request over TLS. Unless the monitor is insecure, the certificate must be valid for the
// server name: the monitor's sni, else its host, else the endpoint's host or address.
func probeHTTPS(ctx context.Context, t *Target) error {
	return t.runHTTPCheck(ctx, "https", t.Check.Monitor.HTTPS)
}
