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

// globals are the flags that every client command has.
type globals struct {
	addr, token, ca, output, context string

	socket   string   // of a node, which is asked before the address
	reason   string   // of what the command changes
	override []string // safety rules that it may break

	conn *client // made once
}

// client talks to the API of one node or another.
type client struct {
	*api.Client
	rotation *rotation
}

// get reads what is at a path, each part of it given by itself.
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

// connect gives the client that flags, environment and context ask for. It opens no connection yet.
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
	c, err := api.NewClient("http://node/api/v1", api.WithHTTPClient(r)) // the rotation puts the real address in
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

// apiAddresses reads one address of an API, or several with commas between.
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
		if u.Scheme != "unix" { // the routes bring that along
			u.Path = strings.TrimSuffix(strings.TrimSuffix(u.Path, "/"), "/api/v1")
		}
		list = append(list, u)
	}
	return list, nil
}

// rotation sends a request to the first address that can serve it, beginning with
// the one that did last. Writes carry an Idempotency-Key, so that one that got lost
// on the way to an answer can be sent again.
type rotation struct {
	bases    []*url.URL
	token    string
	reason   string // that goes with every write
	override string // likewise: safety rules
	roots    *x509.CertPool
	patience time.Duration // until an answer begins, at each address

	forPeople bool // responses are formatted as text, not printed as JSON or YAML

	once sync.Once
	http []*http.Client // by address
	last atomic.Int32   // which address served the last request

	withhold bool // writes are noted instead of sent
	withheld *withheld
}

// long makes calls of the client patient, once an address is found that answers
// at all: a node that hangs would be waited for as long.
func (c *client) long(ctx context.Context, patience time.Duration) {
	if len(c.rotation.bases) > 1 {
		_, _ = read(c.GetCluster(ctx)) // what is wrong the call itself will say
	}
	c.rotation.patience = patience
	c.rotation.once = sync.Once{}
}

// Do is api.HttpRequestDoer.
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
				CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // the token is for this address only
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

// unreachable says what happened at an address and what to do.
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

// reply is an answer that is no refusal.
type reply struct {
	header    http.Header
	body      []byte
	forPeople bool
}

// forPeopleKey is the context key that carries rotation.forPeople from a request to its reply.
type forPeopleKey struct{}

// shown returns the JSON body to decode for printing. If that is for people, its strings have no control characters.
func (r *reply) shown() []byte {
	if r.forPeople {
		return escapeJSON(r.body)
	}
	return r.body
}

// revision is what the answer's ETag says, as If-Match wants it.
func (r *reply) revision() string { return r.header.Get("ETag") }

// unquoted is a revision without the quotes of an entity tag.
func unquoted(tag string) string { return strings.Trim(tag, `"`) }

// refusal is a problem that the API answered.
type refusal struct {
	api.Problem
	file string // that was sent, for the lines of mistakes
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

// isKind says whether an error is a refusal of a kind.
func isKind(err error, kind string) bool {
	var r *refusal
	return errors.As(err, &r) && r.Kind == kind
}

// in gives the mistakes of a refusal the name of the file that was sent.
func in(file string, err error) error {
	var r *refusal
	if errors.As(err, &r) {
		r.file = file
	}
	return err
}

// read takes in what a call of api.Client gave.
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
	if r.Code == message.NoRoute { // commands ask for nothing else than what their version has
		r.Detail = "the node at " + res.Request.URL.Host + " runs an older version that lacks this feature: upgrade it or use another node"
	}
	return nil, r
}

// decode parses a reply for printing, as by shown. Free text that is saved or sent back must come from the body itself.
func decode[T any](r *reply, err error) (v T, _ *reply, _ error) {
	if err != nil {
		return v, nil, err
	}
	if err := json.Unmarshal(r.shown(), &v); err != nil {
		return v, nil, fmt.Errorf("cannot parse the response (the node may run a different version): %w", err)
	}
	return v, r, nil
}

// header sets a header of one call.
func header(name, value string) api.RequestEditorFn {
	return func(_ context.Context, req *http.Request) error {
		req.Header.Set(name, value)
		return nil
	}
}

// config is the configuration, decoded.
func (c *client) config(ctx context.Context) (cfg policy.Config, err error) {
	r, err := read(c.GetConfig(ctx, header("Accept", "application/json")))
	if err != nil {
		return cfg, err
	}
	return cfg, json.Unmarshal(r.body, &cfg)
}

// pages reads a list page by page, limit of its items at most, or all for 0.
// next is where to go on if there is more.
func pages[T any](limit int, after string, page func(most int, after string) (items []T, next string, err error)) (all []T, next string, err error) {
	const most = 1000 // of one page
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
