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
type globals struct {
	addr, token, ca, output, context string

	socket   string   // a node's Unix socket, tried before addr
	reason   string   // --reason, for the audit log
	override []string // safety rules that the change may break

	conn *client // cached by connect
}

// apiClient calls the REST API, and fails over between the configured addresses.
type client struct {
	*api.Client
	rotation *rotation
}

// get sends a GET request for the path made of the given segments, which it escapes.
func (c *client) get(ctx context.Context, path ...string) (*http.Response, error) {
	at := strings.TrimSuffix(c.Server, "/")
	for _, part := range path {
		at += "/" + url.PathEscape(part)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at, nil)
	if err != nil {
		return nil, err
	}
	return c.rotation.Do(req)
}

// connect returns the API client configured by the flags, environment and context. It does not open a connection.
func (g *globals) connect() (*client, error) {
	if g.conn != nil {
		return g.conn, nil
	}
	if err := g.checkOutput(); err != nil {
		return nil, err
	}
	s, err := g.settings()
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(g.reason, unicode.IsControl) {
		return nil, errors.New("--reason must be a single line")
	}
	r := &rotation{token: s.token, reason: g.reason, override: strings.Join(g.override, ","), patience: 10 * time.Second, forPeople: g.output == "table"}
	if r.token == "" {
		return nil, errors.New("no API token: set MERIDIAN_TOKEN, pass --token, or save one in a context (meridian context add --help)." + s.unused +
			"\nThe first admin token is in admin.token in the first node's data directory. meridian demo prints its token at startup")
	}
	if strings.ContainsFunc(r.token, unicode.IsControl) {
		return nil, errors.New("the API token contains a line break or another control character; check MERIDIAN_TOKEN, --token or the context")
	}
	if r.bases, err = apiAddresses(s.addr); err != nil {
		return nil, err
	}
	if g.socket != "" {
		r.bases = append([]*url.URL{{Scheme: "unix", Path: g.socket, OmitHost: true}}, r.bases...)
	}
	if s.ca != "" {
		pem, err := os.ReadFile(s.ca)
		if err != nil {
			return nil, fmt.Errorf("cannot read the CA certificate (--ca or MERIDIAN_CA): %w", err)
		}
		r.roots = x509.NewCertPool()
		if !r.roots.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s contains no PEM certificate (--ca or MERIDIAN_CA)", s.ca)
		}
	}
	c, err := api.NewClient("http://node/api/v1", api.WithHTTPClient(r)) // the transport substitutes the real address
	g.conn = &client{c, r}
	return g.conn, err
}

func (g *globals) checkOutput() error {
	switch g.output {
	case "table", "json", "yaml":
		return nil
	}
	return fmt.Errorf("-o %q is not table, json or yaml", g.output)
}

// parseAPIAddresses parses a comma-separated list of HTTP, HTTPS or Unix socket addresses.
func apiAddresses(text string) (list []*url.URL, _ error) {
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
type rotation struct {
	bases    []*url.URL
	token    string
	reason   string // sent with every write
	override string // safety rules to override, sent with every write
	roots    *x509.CertPool
	patience time.Duration // wait for response headers, per address

	forPeople bool // responses are formatted as text, not printed as JSON or YAML

	once sync.Once
	http []*http.Client // one per address
	last atomic.Int32   // index of the address that served the last request

	withhold bool // for --dry-run: record writes instead of sending them
	withheld *withheld
}

// extendTimeout raises the response timeout for slow calls. It first finds a responsive address with the short timeout,
// so that a hung node does not use up the long one.
func (c *client) long(ctx context.Context, patience time.Duration) {
	if len(c.rotation.bases) > 1 {
		_, _ = read(c.GetCluster(ctx)) // the real call reports any error
	}
	c.rotation.patience = patience
	c.rotation.once = sync.Once{}
}

// Do implements [api.HttpRequestDoer]. It tries the next address after a network error or a 503 response.
func (r *rotation) Do(req *http.Request) (*http.Response, error) {
	if r.withhold && req.Method != http.MethodGet {
		var err error
		if r.withheld, err = withhold(req); err != nil {
			return nil, err
		}
		r.withheld.Reason = r.reason
		return nil, errWithheld
	}
	r.once.Do(func() {
		dialer := &net.Dialer{Timeout: 2 * time.Second}
		over := &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext,
			TLSClientConfig: &tls.Config{RootCAs: r.roots}, TLSHandshakeTimeout: 5 * time.Second,
			ResponseHeaderTimeout: r.patience, ForceAttemptHTTP2: true,
		}
		r.http = nil
		for _, base := range r.bases {
			t := over
			if base.Scheme == "unix" {
				t = &http.Transport{ResponseHeaderTimeout: r.patience, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return dialer.DialContext(ctx, "unix", base.Path)
				}}
			}
			r.http = append(r.http, &http.Client{
				Transport:     t,
				CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // never send the token to another address
			})
		}
	})
	req.Header.Set("Authorization", "Bearer "+r.token)
	req.Header.Set("User-Agent", "meridian")
	if req.Method != http.MethodGet {
		req.Header.Set("Idempotency-Key", rand.Text())
		if r.reason != "" {
			req.Header.Set("X-Reason", r.reason)
		}
		if r.override != "" {
			req.Header.Set("X-Override", r.override)
		}
	}
	var failed []error
	begin := int(r.last.Load())
	for i := range r.bases {
		at := (begin + i) % len(r.bases)
		base := r.bases[at]
		attempt := req.Clone(context.WithValue(req.Context(), forPeopleKey{}, r.forPeople))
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
		res, err := r.http[at].Do(attempt)
		ours := err == nil && strings.HasPrefix(res.Header.Get("Content-Type"), "application/problem+json")
		if err == nil && (res.StatusCode != http.StatusServiceUnavailable || ours && i == len(r.bases)-1) {
			r.last.Store(int32(at))
			return res, nil
		}
		if err == nil {
			if err = fmt.Errorf("%s returned %s, which is not a Meridian API response", base, res.Status); ours {
				_, err = read(res, nil)
				err = fmt.Errorf("%s: %w", base, err)
			}
			res.Body.Close()
		} else if err = unreachable(base, err); req.Context().Err() != nil {
			return nil, err
		}
		failed = append(failed, err)
	}
	return nil, errors.Join(failed...)
}

// unreachableError turns a network error at base into a message that suggests a remedy.
func unreachable(base *url.URL, err error) error {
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
type reply struct {
	header    http.Header
	body      []byte
	forPeople bool
}

// textOutputKey is the context key that carries failoverTransport.textOutput from a request to its response.
type forPeopleKey struct{}

// displayBody returns the JSON body to decode for printing. For text output, control characters in its strings are
// escaped.
func (r *reply) shown() []byte {
	if r.forPeople {
		return escapeJSON(r.body)
	}
	return r.body
}

// revision returns the response's ETag, quoted as If-Match requires.
func (r *reply) revision() string { return r.header.Get("ETag") }

// unquoteETag removes the quotes from an entity tag.
func unquoted(tag string) string { return strings.Trim(tag, `"`) }

// apiError is an error response from the API, in the form of problem details.
type refusal struct {
	api.Problem
	file string // name of the uploaded file, printed with line numbers
}

func (r *refusal) Error() string {
	var b strings.Builder
	b.WriteString(r.Detail)
	for _, p := range r.Problems {
		b.WriteString("\n")
		if p.Line > 0 {
			fmt.Fprintf(&b, "%s:%d:", cmp.Or(p.File, r.file, "line"), p.Line)
			if p.Column > 0 {
				fmt.Fprintf(&b, "%d:", p.Column)
			}
			b.WriteByte(' ')
		} else if p.Pointer != "" {
			b.WriteString(escape(p.Pointer) + ": ")
		}
		b.WriteString(escape(p.Message))
	}
	if r.Kind == "unsafe" {
		b.WriteString(overrideHint(r.Problems))
	}
	return b.String()
}

// isErrorKind reports whether err is an API error of the given kind, such as "not-found".
func isKind(err error, kind string) bool {
	var r *refusal
	return errors.As(err, &r) && r.Kind == kind
}

// withFileName records the uploaded file's name in an API error, so that its problems print as file:line. It returns
// err.
func in(file string, err error) error {
	var r *refusal
	if errors.As(err, &r) {
		r.file = file
	}
	return err
}

// readResponse reads and closes the response of an [api.Client] call. It returns an *apiError if the API reported a
// problem.
func read(res *http.Response, err error) (*reply, error) {
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, fmt.Errorf("the response was cut short: %w", err)
	}
	if res.StatusCode < 300 {
		return &reply{res.Header, body, res.Request.Context().Value(forPeopleKey{}) == true}, nil
	}
	r := &refusal{}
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
func decode[T any](r *reply, err error) (v T, _ *reply, _ error) {
	if err != nil {
		return v, nil, err
	}
	if err := json.Unmarshal(r.shown(), &v); err != nil {
		return v, nil, fmt.Errorf("cannot parse the response (the node may run a different version): %w", err)
	}
	return v, r, nil
}

// withHeader returns a request editor that sets a header on one call.
func header(name, value string) api.RequestEditorFn {
	return func(_ context.Context, req *http.Request) error {
		req.Header.Set(name, value)
		return nil
	}
}

// config fetches and decodes the cluster's configuration.
func (c *client) config(ctx context.Context) (cfg policy.Config, err error) {
	r, err := read(c.GetConfig(ctx, header("Accept", "application/json")))
	if err != nil {
		return cfg, err
	}
	return cfg, json.Unmarshal(r.body, &cfg)
}

// fetchPages calls page repeatedly and returns up to limit items, or all items if limit is 0. If more remain, next is
// the cursor at which to continue.
func pages[T any](limit int, after string, page func(most int, after string) (items []T, next string, err error)) (all []T, next string, err error) {
	const most = 1000 // items per page
	all = []T{}
	for {
		want := most
		if limit > 0 {
			want = min(most, limit-len(all))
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
