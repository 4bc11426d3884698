package cmdutil

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
)

// version is the program's version, or nil.
var version atomic.Pointer[string]

// SetVersion sets the version that all connections send, by which a node can tell which settings the program knows.
func SetVersion(v string) { version.Store(&v) }

// userAgent returns the User-Agent of requests. It must never be "meridian", which nodes take for 0.7.0 or earlier.
func userAgent() string {
	if v := version.Load(); v != nil && *v != "" {
		return "meridian-cli/" + *v
	}
	return "meridian-cli/unknown"
}

// failoverTransport sends a request to the first address that can serve it, starting with the one that served the
// previous request. Writes carry an Idempotency-Key, so they can be retried safely when a response is lost.
type failoverTransport struct {
	bases         []*url.URL
	token         string
	local         bool   // token is a node's local token
	reason        string // sent with every write
	override      string // safety rules to override, sent with every write
	roots         *x509.CertPool
	headerTimeout time.Duration // wait for response headers, per address

	textOutput bool // responses are formatted as text, not printed as JSON or YAML

	notices       io.Writer // for messages about retries; nil turns retries off
	requestID     string    // for the first write; random if empty
	requestIDUsed atomic.Bool

	warnings io.Writer // for the warning that a node is behind; may be nil
	warned   atomic.Bool
	searched atomic.Pointer[time.Time] // when no node was last found to be up to date

	once    sync.Once
	clients []*http.Client // one per address
	last    atomic.Int32   // index of the address that served the last request
	served  atomic.Bool    // that address has not failed since

	misunderstood atomic.Bool // a node has refused a request in a way that an old version explains

	dryRun        bool // the command has --dry-run, so nothing that writes may be sent
	captureWrites bool // for --dry-run: record writes instead of sending them
	captured      *capturedRequest
}

// ExtendTimeout raises the response timeout for slow calls. It first finds a responsive address with the short timeout,
// so that a hung node does not use up the long one.
func (c *Connection) ExtendTimeout(ctx context.Context, timeout time.Duration) {
	if len(c.transport.bases) > 1 {
		_, _ = ReadResponse(c.GetCluster(ctx)) // the real call reports any error
	}
	c.SetTimeout(timeout)
}

// SetTimeout sets how long each node has to begin its response.
func (c *Connection) SetTimeout(timeout time.Duration) { c.transport.headerTimeout = timeout }

// DisableFailover sends all further requests to the first address only.
func (c *Connection) DisableFailover() { c.transport.bases = c.transport.bases[:1] }

// PreferNext makes the next request start with the address after the one that served the last.
func (c *Connection) PreferNext() { c.transport.preferNext() }

func (f *failoverTransport) preferNext() {
	f.served.Store(false)
	f.last.Store((f.last.Load() + 1) % int32(len(f.bases)))
}

// Do implements [api.HttpRequestDoer]. It tries the next address after a network error, a proxy's error or a 503
// response.
func (f *failoverTransport) Do(req *http.Request) (*http.Response, error) {
	if f.captureWrites && req.Method != http.MethodGet {
		var err error
		if f.captured, err = captureRequest(req); err != nil {
			return nil, err
		}
		f.captured.Reason = f.reason
		return nil, errRequestCaptured
	}

	if f.dryRun && mayWrite(req) {
		return nil, fmt.Errorf("--dry-run cannot preview this command, so its API request (%s %s) was not sent; to make the change for real, run the command without --dry-run", req.Method, req.URL.Path)
	}

	f.once.Do(f.makeClients)
	f.setHeaders(req)

	return f.sendWithRetries(req)
}

// searchPause is how long reads stay with a node that is behind, once no other has been found to be up to date. Looking
// for one can take about as long if the others are dead.
const searchPause = 30 * time.Second

// sendToCurrent is like sendToAny, but prefers a node that is up to date for a read.
func (f *failoverTransport) sendToCurrent(req *http.Request, result *attemptResult) (*http.Response, error) {
	res, err := f.sendToAny(req, result)
	if err != nil || !isBehind(res) {
		return res, err
	}

	at := f.last.Load()
	deadline, limited := req.Context().Deadline()
	hurried := limited && time.Until(deadline) < searchPause
	searched := f.searched.Load()
	if req.Method == http.MethodGet && !hurried && (searched == nil || time.Since(*searched) > searchPause) {
		if current := f.searchCurrent(req, at); current != nil {
			res.Body.Close()
			return current, nil
		}

		f.searched.Store(new(time.Now()))
		f.last.Store(at)
		f.served.Store(true)
	}

	f.warnIfBehind(f.bases[at], res)
	return res, nil
}

// searchCurrent sends a read to the addresses after the one at index behind, and returns the response of the first node
// that is up to date, or nil.
func (f *failoverTransport) searchCurrent(req *http.Request, behind int32) *http.Response {
	for range len(f.bases) - 1 {
		f.preferNext()
		if f.last.Load() == behind {
			break
		}

		res, err := f.sendToAny(req, new(attemptResult))
		if err != nil {
			break
		}
		if !isBehind(res) && (res.StatusCode < http.StatusBadRequest || res.StatusCode == http.StatusNotFound) {
			return res
		}

		res.Body.Close()
		if f.last.Load() == behind {
			break
		}
	}
	return nil
}

// isBehind reports whether a response comes from a node that is behind the cluster.
func isBehind(res *http.Response) bool { return res.Header.Get("X-Behind") != "" }

// sendToAny sends a request to each address in turn, until one serves it. It notes in result how the others failed. A
// node that seems frozen may only be busy or far away. It gets the request after all if no other node responds, or if it
// passes a second, longer check.
func (f *failoverTransport) sendToAny(req *http.Request, result *attemptResult) (*http.Response, error) {
	var order []int
	for i := range f.bases {
		order = append(order, (int(f.last.Load())+i)%len(f.bases))
	}

	var failed []error
	responded := false
	for i := 0; i < len(order); i++ {
		at, postponed := order[i], i >= len(f.bases)
		base := f.bases[at]
		switch {
		case !postponed && f.seemsFrozen(req.Context(), at, LivenessTimeout):
			order = append(order, at)
			continue
		case postponed && responded && f.seemsFrozen(req.Context(), at, 3*LivenessTimeout):
			failed = append(failed, fmt.Errorf("%s does not respond", base))
			continue
		}

		attempt, err := f.requestTo(base, req)
		if err != nil {
			return nil, err
		}

		var sent atomic.Bool
		trace := &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }}
		isLast := i == len(order)-1
		res, err := f.send(attempt.WithContext(httptrace.WithClientTrace(attempt.Context(), trace)), at, isLast)
		if err != nil {
			f.served.Store(false)
			result.unknown = result.unknown || sent.Load() // the node may have acted on a request that it did not answer
			err = unreachableError(base, err)
			if req.Context().Err() != nil {
				return nil, err
			}
			failed = append(failed, err)
			continue
		}

		isProblem := strings.HasPrefix(res.Header.Get("Content-Type"), "application/problem+json")
		unavailable := isProblem && res.StatusCode == http.StatusServiceUnavailable
		if unavailable {
			responded = true
			result.noteProblem(res)
		}

		// A proxy may have passed the request on before it gave up. Envoy then responds with 503, and Cloudflare with 52x.
		proxyFailed := !isProblem && res.StatusCode >= http.StatusBadGateway
		result.unknown = result.unknown || proxyFailed

		if !proxyFailed && (!unavailable || isLast) {
			f.last.Store(int32(at))
			f.served.Store(true)
			switch res.StatusCode {
			case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusUnprocessableEntity:
				f.misunderstood.Store(true)
			}
			return res, nil
		}

		if isProblem {
			_, err = ReadResponse(res, nil)
			err = fmt.Errorf("%s: %w", base, err)
		} else {
			err = fmt.Errorf("%s returned %s, which is not a Meridian API response; check that --addr or MERIDIAN_ADDR leads to a running Meridian node", base, res.Status)
		}
		res.Body.Close()
		failed = append(failed, err)
	}

	return nil, errors.Join(failed...)
}

// warnIfBehind warns, once, of a response from a node that is behind the cluster.
func (f *failoverTransport) warnIfBehind(base *url.URL, res *http.Response) {
	age, err := time.ParseDuration(res.Header.Get("X-Behind") + "s")
	if err != nil || f.warnings == nil || f.warned.Swap(true) {
		return
	}
	fmt.Fprintf(f.warnings, "warning: the node at %s has been behind the cluster for %v, so its data may be old; ask another node with --addr\n", base.Redacted(), age)
}

// makeClients creates an HTTP client for each address.
func (f *failoverTransport) makeClients() {
	dialer := &net.Dialer{Timeout: 2 * time.Second}
	tcpTransport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext,
		TLSClientConfig: &tls.Config{RootCAs: f.roots}, TLSHandshakeTimeout: 5 * time.Second,
		ForceAttemptHTTP2: true,
		// A request's timeout leaves an HTTP/2 connection open, so a dead one would get all later requests too.
		HTTP2: &http.HTTP2Config{SendPingTimeout: 15 * time.Second, PingTimeout: 15 * time.Second},
	}

	f.clients = nil
	for _, base := range f.bases {
		t := tcpTransport
		if base.Scheme == "unix" {
			t = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return dialer.DialContext(ctx, "unix", base.Path)
			}}
		}

		f.clients = append(f.clients, &http.Client{
			Transport:     t,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // never send the token to another address
		})
	}
}

// setHeaders adds the headers that all attempts at req share.
func (f *failoverTransport) setHeaders(req *http.Request) {
	if f.token != "" {
		req.Header.Set("Authorization", "Bearer "+f.token)
	}
	req.Header.Set("User-Agent", userAgent())
	if f.local {
		localadmin.ClaimUser(req.Header)
	}
	if req.Method != http.MethodGet {
		req.Header.Set("Idempotency-Key", f.nextRequestID(req))
		if f.reason != "" {
			req.Header.Set("X-Reason", f.reason)
		}
		if f.override != "" {
			req.Header.Set("X-Override", f.override)
		}
	}
}

// requestTo returns a copy of req that is addressed to base.
func (f *failoverTransport) requestTo(base *url.URL, req *http.Request) (*http.Request, error) {
	attempt := req.Clone(context.WithValue(req.Context(), textOutputKey{}, f.textOutput))
	attempt.URL.Scheme, attempt.URL.Host = base.Scheme, base.Host
	attempt.Host = ""
	if base.Scheme == "unix" {
		attempt.URL.Scheme, attempt.URL.Host = "http", "localhost"
	} else if p := strings.TrimSuffix(base.Path, "/"); p != "" {
		attempt.URL.Path, attempt.URL.RawPath = p+attempt.URL.Path, ""
	}

	if req.GetBody != nil {
		body, err := req.GetBody()
		if err != nil {
			return nil, err
		}
		attempt.Body = body
	}

	return attempt, nil
}

// unreachableError turns a network error at base into a message that suggests a remedy.
func unreachableError(base *url.URL, err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}

	switch {
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.ENOENT):
		return fmt.Errorf("nothing is listening at %s: start a node (systemctl start meridian, meridian serve or meridian demo), or set --addr or MERIDIAN_ADDR", base)
	case errors.Is(err, context.Canceled):
		return err
	}

	var timeout interface{ Timeout() bool }
	if errors.As(err, &timeout) && timeout.Timeout() {
		return fmt.Errorf("%s timed out: to fail over to other nodes, list them in --addr or MERIDIAN_ADDR, separated by commas", base)
	}
	return fmt.Errorf("%s cannot be reached: %w (check --addr or MERIDIAN_ADDR)", base, err)
}
