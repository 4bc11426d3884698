package cmdutil

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

// HeaderTimeout is how long a node has to begin its response. Tests raise it.
var HeaderTimeout = 10 * time.Second

// Connection calls the REST API, and fails over between the configured addresses.
type Connection struct {
	*api.Client
	transport *failoverTransport
}

// Get sends a GET request for the path made of the given segments, which it escapes.
func (c *Connection) Get(ctx context.Context, path ...string) (*http.Response, error) {
	var at strings.Builder
	at.WriteString(strings.TrimSuffix(c.Server, "/"))
	for _, part := range path {
		at.WriteString("/" + url.PathEscape(part))
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at.String(), nil)
	if err != nil {
		return nil, err
	}
	return c.Do(req)
}

// Do sends a request that the generated client has no method for.
func (c *Connection) Do(req *http.Request) (*http.Response, error) { return c.transport.Do(req) }

// Addresses returns the addresses of the API, which the caller must not modify.
func (c *Connection) Addresses() []*url.URL { return c.transport.bases }

// LastAddress returns the address that served the last request.
func (c *Connection) LastAddress() *url.URL { return c.transport.bases[c.transport.last.Load()] }

// IsLocal reports whether the connection uses the socket and the local token of a node on this machine.
func (c *Connection) IsLocal() bool { return c.transport.local }

// Connect returns the Connection that the flags, environment and context configure. It sends nothing yet.
func (g *GlobalFlags) Connect() (*Connection, error) {
	if g.conn != nil {
		return g.conn, nil
	}
	if err := g.ValidateOutputFormat(); err != nil {
		return nil, err
	}

	s, err := g.resolveSettings()
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(g.Reason, unicode.IsControl) {
		return nil, errors.New("--reason must be a single line")
	}
	if s.token == "" {
		return nil, s.missingToken()
	}

	g.conn, err = g.newConnection(s)
	return g.conn, err
}

// ConnectTo returns a Connection for a program that runs unattended. It uses no context, variable or local node. It starts
// with any one of the addresses, so that a fleet of such programs spreads over the nodes.
func ConnectTo(addr, token, ca string) (*Connection, error) {
	conn, err := new(GlobalFlags).newConnection(connectionSettings{addr: addr, token: token, ca: ca})
	if err != nil {
		return nil, err
	}

	conn.transport.last.Store(int32(rand.IntN(len(conn.transport.bases))))
	return conn, nil
}

// newConnection returns a Connection with the given settings. Without a token, it sends no credentials.
func (g *GlobalFlags) newConnection(s connectionSettings) (_ *Connection, err error) {
	transport := &failoverTransport{token: s.token, dryRun: g.DryRun, reason: g.Reason, override: strings.Join(g.Override, ","), headerTimeout: HeaderTimeout, textOutput: g.Output == "table"}
	transport.local = s.local
	transport.requestID = g.requestID
	transport.notices = g.notices
	transport.warnings = g.warnings
	if strings.ContainsFunc(transport.token, unicode.IsControl) {
		return nil, errors.New("the API token contains a line break or another control character; check MERIDIAN_TOKEN, --token or the context")
	}
	if transport.bases, err = ParseAddresses(s.addr); err != nil {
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
	return &Connection{c, transport}, err
}

// ValidateOutputFormat returns an error unless -o is table, json or yaml.
func (g *GlobalFlags) ValidateOutputFormat() error {
	switch g.Output {
	case "table", "json", "yaml":
		return nil
	case "hcl":
		return errors.New("-o hcl works only with get config; use table, json or yaml here")
	}
	return fmt.Errorf("-o %q is not table, json or yaml", g.Output)
}

// ParseAddresses parses a comma-separated list of HTTP, HTTPS or Unix socket addresses.
func ParseAddresses(text string) (list []*url.URL, _ error) {
	for a := range strings.SplitSeq(text, ",") {
		a = strings.TrimSpace(a)
		if !strings.Contains(a, "://") && !strings.HasPrefix(a, "unix:/") {
			a = "http://" + a
		}

		u, err := url.Parse(a)
		if err != nil || !((u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")) || (u.Scheme == "unix" && u.Host == "" && strings.HasPrefix(u.Path, "/"))) {
			return nil, fmt.Errorf("%q is not a valid API address; set --addr or MERIDIAN_ADDR to a URL such as %s", a, DefaultAddr)
		}
		if u.Scheme != "unix" { // request paths already start with /api/v1
			u.Path = strings.TrimSuffix(strings.TrimSuffix(u.Path, "/"), "/api/v1")
		}
		list = append(list, u)
	}

	return list, nil
}

// WithHeader returns a request editor that sets a header on one call.
func WithHeader(name, value string) api.RequestEditorFn {
	return func(_ context.Context, req *http.Request) error {
		req.Header.Set(name, value)
		return nil
	}
}

// OnlyOpen is a request editor that asks for only the open items of a list.
func OnlyOpen(_ context.Context, req *http.Request) error {
	req.URL.RawQuery = "open=true"
	return nil
}

// Config fetches and decodes the cluster's configuration.
func (c *Connection) Config(ctx context.Context) (cfg policy.Config, err error) {
	r, err := ReadResponse(c.GetConfig(ctx, WithHeader("Accept", "application/json")))
	if err != nil {
		return cfg, err
	}
	return cfg, json.Unmarshal(r.Body, &cfg)
}

// FetchCluster returns the cluster's status, as the connected node sees it.
func FetchCluster(ctx context.Context, conn *Connection) (api.ClusterStatus, error) {
	status, _, err := Decode[api.ClusterStatus](ReadResponse(conn.GetCluster(ctx)))
	return status, err
}

// FetchLevel returns the cluster's feature level, on which some defaults depend. It returns the latest level if the node
// does not tell.
func FetchLevel(ctx context.Context, conn *Connection) int {
	status, err := FetchCluster(ctx, conn)
	if err != nil || status.Feature == nil {
		return feature.Latest
	}
	return status.Feature.Level
}

// Targets returns the targets that a control can have, apart from addresses.
func (c *Connection) Targets(ctx context.Context) ([]string, error) {
	list, _, err := Decode[api.TargetList](ReadResponse(c.ListTargets(ctx)))
	return list.Items, err
}
