package feedcmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/net/http/httpguts"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

const (
	prometheusTimeout  = 10 * time.Second
	maxPrometheusReply = 16 << 20 // bytes
	maxRedirects       = 5
)

// combineAdvice says how to make a query's result smaller.
const combineAdvice = "combine the series with sum by (LABEL), so that each target has one"

// prometheus runs queries on Prometheus or a compatible server.
type prometheus struct {
	server                                string
	headers                               []string
	tokenFile, user, passwordFile, caFile string
	allowWarnings                         bool

	url    *url.URL
	header http.Header
	client *http.Client
}

func (p *prometheus) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&p.server, "prometheus", "", "URL of Prometheus or a compatible server (required)")
	c.Flags().StringVar(&p.caFile, "prometheus-ca", "", "CA certificate file for Prometheus (default: system roots)")
	c.Flags().StringArrayVar(&p.headers, "header", nil, "header to send, such as 'X-Scope-OrgID: shop' (repeatable)")
	c.Flags().StringVar(&p.tokenFile, "bearer-file", "", "file with a bearer token for Prometheus, read again for each query")
	c.Flags().StringVar(&p.user, "user", "", "user name for Prometheus, with --password-file")
	c.Flags().StringVar(&p.passwordFile, "password-file", "", "file with the password of --user")
	c.Flags().BoolVar(&p.allowWarnings, "allow-warnings", false, "use a result that has warnings, although it may be partial")
}

// prepare checks the flags and creates the client.
func (p *prometheus) prepare() error {
	u, err := url.Parse(p.server)
	switch {
	case err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https"):
		return errors.New("--prometheus must be a URL, such as http://prometheus:9090")
	case (p.user == "") != (p.passwordFile == ""):
		return errors.New("--user and --password-file must be given together")
	case p.user != "" && p.tokenFile != "":
		return errors.New("give either --bearer-file or --user, not both")
	}

	p.url, p.header = u.JoinPath("api/v1/query"), http.Header{}
	for i, text := range p.headers {
		name, value, ok := strings.Cut(text, ":")
		if !ok || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) { // not shown, as it may be secret
			return fmt.Errorf("--header number %d is not of the form 'Name: value'", i+1)
		}
		p.header.Add(name, strings.TrimSpace(value))
	}

	transport := http.DefaultTransport.(*http.Transport).Clone()
	if p.caFile != "" {
		pem, err := readFlagFile("--prometheus-ca", p.caFile)
		if err != nil {
			return err
		}

		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(pem)) {
			return fmt.Errorf("%s contains no PEM certificate (--prometheus-ca)", p.caFile)
		}
	}

	// The client would turn a redirected POST into a GET without the query.
	p.client = &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return nil
}

// readFlagFile returns the text in the file that a flag names, without its final line break.
func readFlagFile(flag, path string) (string, error) {
	text, err := cmdutil.ReadTextFile(path)
	if err != nil {
		return "", fmt.Errorf("cannot read %s: %w", flag, err)
	}
	return strings.TrimRight(text, "\r\n"), nil
}

// authorize adds the headers and credentials to a request. It reads the files each time, because they may be rotated.
func (p *prometheus) authorize(req *http.Request) error {
	req.Header = p.header.Clone()
	req.Host = cmp.Or(p.header.Get("Host"), req.Host)

	switch {
	case p.tokenFile != "":
		token, err := readFlagFile("--bearer-file", p.tokenFile)
		req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
		return err
	case p.user != "":
		password, err := readFlagFile("--password-file", p.passwordFile)
		req.SetBasicAuth(p.user, password)
		return err
	}
	return nil
}

// post sends a query. It follows redirects only within the origin, because any header may be a credential.
func (p *prometheus) post(ctx context.Context, query string) (*http.Response, error) {
	// These make Thanos and VictoriaMetrics fail instead of answering from some of their stores.
	form := url.Values{"query": {query}, "partial_response": {"false"}, "deny_partial_response": {"1"}}.Encode()
	to := p.url
	for range maxRedirects + 1 {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), strings.NewReader(form))
		if err == nil {
			err = p.authorize(req)
		}
		if err != nil {
			return nil, err
		}

		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		res, err := p.client.Do(req)
		if err != nil {
			return nil, fmt.Errorf("cannot reach Prometheus (check --prometheus): %w", err)
		}

		next, err := res.Location()
		if err != nil || res.StatusCode/100 != 3 {
			return res, nil //nolint:nilerr // it is not a redirect
		}

		res.Body.Close()
		if next.Scheme != to.Scheme || !strings.EqualFold(next.Host, to.Host) {
			return nil, fmt.Errorf("%s redirects to another origin, %s://%s%s; if you trust it with the credentials, use it in --prometheus", p.url.Redacted(), next.Scheme, next.Host, next.EscapedPath())
		}
		next.User = to.User
		to = next
	}

	return nil, fmt.Errorf("%s redirects more than %d times; check --prometheus", p.url.Redacted(), maxRedirects)
}

// promSample is one result of an instant query.
type promSample struct {
	Metric map[string]string `json:"metric"`
	Value  [2]any            `json:"value"` // the time, and the value as a string
}

// promReply is the reply to an instant query.
type promReply struct {
	Status, Error string
	Warnings      []string // Prometheus and Thanos name here the stores that did not answer
	IsPartial     bool     // from VictoriaMetrics
	Data          struct {
		ResultType string
		Result     json.RawMessage
	}
}

// fetch runs a query. It returns an error if there are no results, or some may be missing.
func (p *prometheus) fetch(ctx context.Context, query string) ([]promSample, error) {
	ctx, cancel := context.WithTimeout(ctx, prometheusTimeout)
	defer cancel()

	res, err := p.post(ctx, query)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	var reply promReply
	body, err := io.ReadAll(io.LimitReader(res.Body, maxPrometheusReply+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot read the reply of Prometheus: %w", err)
	case len(body) > maxPrometheusReply:
		return nil, fmt.Errorf("the result of the query is too large: the limit is %d MiB; %s", maxPrometheusReply>>20, combineAdvice)
	case json.Unmarshal(body, &reply) != nil || reply.Status == "":
		return nil, fmt.Errorf("%s returned %s with %s, which is not a query result; check --prometheus, --header and the credentials", p.url.Redacted(), res.Status, cmdutil.QuoteExcerpt(string(body)))
	}

	// Prometheus 2 puts remarks on a query's style among the warnings.
	warnings := slices.DeleteFunc(reply.Warnings, func(w string) bool { return strings.HasPrefix(w, "PromQL info:") })
	switch {
	case reply.Status != "success":
		return nil, fmt.Errorf("the query failed: %s", reply.Error)
	case reply.IsPartial:
		return nil, errors.New("the server marks the result as partial, so no load was reported; check its storage nodes")
	case len(warnings) > 0 && !p.allowWarnings:
		return nil, fmt.Errorf("the result may be partial, so no load was reported: the server warns %s; if that is harmless, add --allow-warnings", cmdutil.QuoteExcerpt(warnings[0]))
	}

	return reply.samples()
}

// samples returns the results in a successful reply.
func (r *promReply) samples() (samples []promSample, err error) {
	switch r.Data.ResultType {
	case "vector":
		err = json.Unmarshal(r.Data.Result, &samples)
	case "scalar":
		samples = make([]promSample, 1)
		err = json.Unmarshal(r.Data.Result, &samples[0].Value)
	default:
		return nil, fmt.Errorf("the Prometheus query returns a %s, but Meridian needs one number per series; if the query selects a time range, such as [5m], wrap it in a function such as rate()", r.Data.ResultType)
	}

	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot read the result of the query: %w", err)
	case len(samples) == 0:
		return nil, errors.New("the query returns no series; try it in Prometheus")
	case len(samples) > feed.MaxLoads:
		return nil, fmt.Errorf("the result of the query is too large: it has %d series, and the limit is %d; %s", len(samples), feed.MaxLoads, combineAdvice)
	}
	return samples, nil
}
