package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unicode"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/api"
)

const defaultAddr = "http://127.0.0.1:8080"

// globalFlags holds the flags that all client commands share, and the API client built from them.
type globalFlags struct {
	addr, token, ca, output, context string

	socket   string   // a node's Unix socket, tried before addr
	reason   string   // --reason, for the audit log
	override []string // safety rules that the change may break

	conn *apiClient // cached by connect
}

// apiClient calls the REST API, and fails over between the configured addresses.
type apiClient struct {
	*api.Client
	transport *failoverTransport
}

// get sends a GET request for the path made of the given segments, which it escapes.
func (c *apiClient) get(ctx context.Context, path ...string) (*http.Response, error) {
	at := strings.TrimSuffix(c.Server, "/")
	for _, part := range path {
		at += "/" + url.PathEscape(part)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at, nil)
	if err != nil {
		return nil, err
	}
	return c.transport.Do(req)
}

// connect returns the API client configured by the flags, environment and context. It does not open a connection.
func (g *globalFlags) connect() (*apiClient, error) {
	if g.conn != nil {
		return g.conn, nil
	}
	if err := g.validateOutputFormat(); err != nil {
		return nil, err
	}
	s, err := g.resolveSettings()
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(g.reason, unicode.IsControl) {
		return nil, errors.New("--reason must be a single line")
	}
	transport := &failoverTransport{token: s.token, reason: g.reason, override: strings.Join(g.override, ","), headerTimeout: 10 * time.Second, textOutput: g.output == "table"}
	if transport.token == "" {
		return nil, errors.New("no API token: set MERIDIAN_TOKEN, pass --token, or save one in a context (meridian context add --help)." + s.tokenHint +
			"\nThe first admin token is in admin.token in the first node's data directory. meridian demo prints its token at startup")
	}
	if strings.ContainsFunc(transport.token, unicode.IsControl) {
		return nil, errors.New("the API token contains a line break or another control character; check MERIDIAN_TOKEN, --token or the context")
	}
	if transport.bases, err = parseAPIAddresses(s.addr); err != nil {
		return nil, err
	}
	if g.socket != "" {
		transport.bases = append([]*url.URL{{Scheme: "unix", Path: g.socket, OmitHost: true}}, transport.bases...)
	}
	if s.ca != "" {
		pem, err := os.ReadFile(s.ca)
		if err != nil {
			return nil, fmt.Errorf("cannot read the CA certificate (--ca or MERIDIAN_CA): %w", err)
		}
		transport.roots = x509.NewCertPool()
		if !transport.roots.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s contains no PEM certificate (--ca or MERIDIAN_CA)", s.ca)
		}
	}
	c, err := api.NewClient("http://node/api/v1", api.WithHTTPClient(transport)) // the transport substitutes the real address
	g.conn = &apiClient{c, transport}
	return g.conn, err
}

func (g *globalFlags) validateOutputFormat() error {
	switch g.output {
	case "table", "json", "yaml":
		return nil
	}
	return fmt.Errorf("-o %q is not table, json or yaml", g.output)
}

// parseAPIAddresses parses a comma-separated list of HTTP, HTTPS or Unix socket addresses.
func parseAPIAddresses(text string) (list []*url.URL, _ error) {
	for a := range strings.SplitSeq(text, ",") {
		a = strings.TrimSpace(a)
		if !strings.Contains(a, "://") && !strings.HasPrefix(a, "unix:/") {
			a = "http://" + a
		}
		u, err := url.Parse(a)
		if err != nil || !(u.Host != "" && (u.Scheme == "http" || u.Scheme == "https") || u.Scheme == "unix" && u.Host == "" && strings.HasPrefix(u.Path, "/")) {
			return nil, fmt.Errorf("%q is not a valid API address; set --addr or MERIDIAN_ADDR to a URL such as %s", a, defaultAddr)
		}
		if u.Scheme != "unix" { // request paths already start with /api/v1
			u.Path = strings.TrimSuffix(strings.TrimSuffix(u.Path, "/"), "/api/v1")
		}
		list = append(list, u)
	}
	return list, nil
}

// failoverTransport sends a request to the first address that can serve it, starting with the one that served the
// previous request. Writes carry an Idempotency-Key, so they can be retried safely when a response is lost.
type failoverTransport struct {
	bases         []*url.URL
	token         string
	reason        string // sent with every write
	override      string // safety rules to override, sent with every write
	roots         *x509.CertPool
	headerTimeout time.Duration // wait for response headers, per address

	textOutput bool // responses are formatted as text, not printed as JSON or YAML

	once    sync.Once
	clients []*http.Client // one per address
	last    atomic.Int32   // index of the address that served the last request

	captureWrites bool // for --dry-run: record writes instead of sending them
	captured      *capturedRequest
}

// extendTimeout raises the response timeout for slow calls. It first finds a responsive address with the short timeout,
// so that a hung node does not use up the long one.
func (c *apiClient) extendTimeout(ctx context.Context, timeout time.Duration) {
	if len(c.transport.bases) > 1 {
		_, _ = readResponse(c.GetCluster(ctx)) // the real call reports any error
	}
	c.transport.headerTimeout = timeout
	c.transport.once = sync.Once{}
}

// Do implements [api.HttpRequestDoer]. It tries the next address after a network error or a 503 response.
func (f *failoverTransport) Do(req *http.Request) (*http.Response, error) {
	if f.captureWrites && req.Method != http.MethodGet {
		var err error
		if f.captured, err = captureRequest(req); err != nil {
			return nil, err
		}
		f.captured.Reason = f.reason
		return nil, errRequestCaptured
	}
	f.once.Do(func() {
		dialer := &net.Dialer{Timeout: 2 * time.Second}
		tcpTransport := &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext,
			TLSClientConfig: &tls.Config{RootCAs: f.roots}, TLSHandshakeTimeout: 5 * time.Second,
			ResponseHeaderTimeout: f.headerTimeout, ForceAttemptHTTP2: true,
		}
		f.clients = nil
		for _, base := range f.bases {
			t := tcpTransport
			if base.Scheme == "unix" {
				t = &http.Transport{ResponseHeaderTimeout: f.headerTimeout, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return dialer.DialContext(ctx, "unix", base.Path)
				}}
			}
			f.clients = append(f.clients, &http.Client{
				Transport:     t,
				CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // never send the token to another address
			})
		}
	})
	req.Header.Set("Authorization", "Bearer "+f.token)
	req.Header.Set("User-Agent", "meridian")
	if req.Method != http.MethodGet {
		req.Header.Set("Idempotency-Key", rand.Text())
		if f.reason != "" {
			req.Header.Set("X-Reason", f.reason)
		}
		if f.override != "" {
			req.Header.Set("X-Override", f.override)
		}
	}
	var failed []error
	begin := int(f.last.Load())
	for i := range f.bases {
		at := (begin + i) % len(f.bases)
		base := f.bases[at]
		attempt := req.Clone(context.WithValue(req.Context(), textOutputKey{}, f.textOutput))
		attempt.URL.Scheme, attempt.URL.Host, attempt.Host = base.Scheme, base.Host, ""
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
		res, err := f.clients[at].Do(attempt)
		isProblem := err == nil && strings.HasPrefix(res.Header.Get("Content-Type"), "application/problem+json")
		if err == nil && (res.StatusCode != http.StatusServiceUnavailable || isProblem && i == len(f.bases)-1) {
			f.last.Store(int32(at))
			return res, nil
		}
		if err == nil {
			if err = fmt.Errorf("%s returned %s, which is not a Meridian API response", base, res.Status); isProblem {
				_, err = readResponse(res, nil)
				err = fmt.Errorf("%s: %w", base, err)
			}
			res.Body.Close()
		} else if err = unreachableError(base, err); req.Context().Err() != nil {
			return nil, err
		}
		failed = append(failed, err)
	}
	return nil, errors.Join(failed...)
}

// unreachableError turns a network error at base into a message that suggests a remedy.
func unreachableError(base *url.URL, err error) error {
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		err = wrapped.Err
	}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("nothing is listening at %s: start a node (meridian serve or meridian demo), or set --addr or MERIDIAN_ADDR", base)
	case errors.Is(err, context.Canceled):
		return err
	}
	var timeout interface{ Timeout() bool }
	if errors.As(err, &timeout) && timeout.Timeout() {
		return fmt.Errorf("%s timed out: to fail over to other nodes, list them in --addr or MERIDIAN_ADDR, separated by commas", base)
	}
	return fmt.Errorf("%s cannot be reached: %w (check --addr or MERIDIAN_ADDR)", base, err)
}

// apiResponse is a successful API response, read in full.
type apiResponse struct {
	header     http.Header
	body       []byte
	textOutput bool
}

// textOutputKey is the context key that carries failoverTransport.textOutput from a request to its response.
type textOutputKey struct{}

// displayBody returns the JSON body to decode for printing. For text output, control characters in its strings are
// escaped.
func (r *apiResponse) displayBody() []byte {
	if r.textOutput {
		return escapeJSON(r.body)
	}
	return r.body
}

// revision returns the response's ETag, quoted as If-Match requires.
func (r *apiResponse) revision() string { return r.header.Get("ETag") }

// unquoteETag removes the quotes from an entity tag.
func unquoteETag(tag string) string { return strings.Trim(tag, `"`) }

// apiError is an error response from the API, in the form of problem details.
type apiError struct {
	api.Problem
	file string // name of the uploaded file, printed with line numbers
}

func (e *apiError) Error() string {
	var b strings.Builder
	b.WriteString(e.Detail)
	for _, p := range e.Problems {
		b.WriteString("\n")
		if p.Line > 0 {
			fmt.Fprintf(&b, "%s:%d:", cmp.Or(p.File, e.file, "line"), p.Line)
			if p.Column > 0 {
				fmt.Fprintf(&b, "%d:", p.Column)
			}
			b.WriteByte(' ')
		} else if p.Pointer != "" {
			b.WriteString(escape(p.Pointer) + ": ")
		}
		b.WriteString(escape(p.Message))
	}
	if e.Kind == "unsafe" {
		b.WriteString(overrideHint(e.Problems))
	}
	return b.String()
}

// isErrorKind reports whether err is an API error of the given kind, such as "not-found".
func isErrorKind(err error, kind string) bool {
	var r *apiError
	return errors.As(err, &r) && r.Kind == kind
}

// withFileName records the uploaded file's name in an API error, so that its problems print as file:line. It returns
// err.
func withFileName(file string, err error) error {
	var r *apiError
	if errors.As(err, &r) {
		r.file = file
	}
	return err
}

// readResponse reads and closes the response of an [api.Client] call. It returns an *apiError if the API reported a
// problem.
func readResponse(res *http.Response, err error) (*apiResponse, error) {
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, fmt.Errorf("the response was cut short: %w", err)
	}
	if res.StatusCode < 300 {
		return &apiResponse{res.Header, body, res.Request.Context().Value(textOutputKey{}) == true}, nil
	}
	r := &apiError{}
	if json.Unmarshal(body, &r.Problem) != nil || r.Kind == "" {
		if strings.HasPrefix(string(body), "Client sent an HTTP request to an HTTPS server") { // from net/http
			return nil, fmt.Errorf("%s uses HTTPS; set --addr or MERIDIAN_ADDR to https://NAME:PORT, with a name from its certificate", res.Request.URL.Host)
		}
		return nil, fmt.Errorf("%s returned %s, which is not a Meridian API response; check --addr or MERIDIAN_ADDR", res.Request.URL.Host, res.Status)
	}
	r.Code = cmp.Or(r.Code, message.LegacyCode(r.Detail))
	if r.Code == message.NoRoute { // this version of the API has every route that commands use
		r.Detail = "the node at " + res.Request.URL.Host + " runs an older version that lacks this feature: upgrade it or use another node"
	}
	return nil, r
}

// decode unmarshals a response's displayBody, passing any earlier error through. The result is for printing: free text
// that is saved or sent back must come from the raw body.
func decode[T any](r *apiResponse, err error) (v T, _ *apiResponse, _ error) {
	if err != nil {
		return v, nil, err
	}
	if err := json.Unmarshal(r.displayBody(), &v); err != nil {
		return v, nil, fmt.Errorf("cannot parse the response (the node may run a different version): %w", err)
	}
	return v, r, nil
}

// withHeader returns a request editor that sets a header on one call.
func withHeader(name, value string) api.RequestEditorFn {
	return func(_ context.Context, req *http.Request) error {
		req.Header.Set(name, value)
		return nil
	}
}

// config fetches and decodes the cluster's configuration.
func (c *apiClient) config(ctx context.Context) (cfg policy.Config, err error) {
	r, err := readResponse(c.GetConfig(ctx, withHeader("Accept", "application/json")))
	if err != nil {
		return cfg, err
	}
	return cfg, json.Unmarshal(r.body, &cfg)
}

// fetchPages calls page repeatedly and returns up to limit items, or all items if limit is 0. If more remain, next is
// the cursor at which to continue.
func fetchPages[T any](limit int, after string, page func(pageSize int, after string) (items []T, next string, err error)) (all []T, next string, err error) {
	const pageSize = 1000 // items per page
	all = []T{}
	for {
		want := pageSize
		if limit > 0 {
			want = min(pageSize, limit-len(all))
		}
		items, next, err := page(want, after)
		if err != nil {
			return nil, "", err
		}
		all, after = append(all, items...), next
		if next == "" || limit > 0 && len(all) >= limit {
			return all, next, nil
		}
	}
}
