package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

const apiPath = "/api/v1"

// retriedHeader marks a response to a request that an earlier attempt may already have applied.
const retriedHeader = "Provider-Retried"

// retryingTransport sends each request to the nodes in turn until one serves it. All attempts of a write carry the same
// Idempotency-Key, so it is applied once.
type retryingTransport struct {
	nodes         []*url.URL
	token, reason string
	client        *http.Client
	timeout       time.Duration

	choose  sync.Once
	current atomic.Int32 // the node that served the last request
	reached atomic.Bool  // some node has accepted a connection
}

func newHTTPClient(secure *tls.Config) *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 3 * time.Second}).DialContext,
			TLSClientConfig: secure, TLSHandshakeTimeout: 5 * time.Second, ResponseHeaderTimeout: 30 * time.Second,
			MaxIdleConnsPerHost: 32, ForceAttemptHTTP2: true,
		},
		Timeout:       2 * time.Minute,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // never send the token elsewhere
	}
}

// Do implements [api.HttpRequestDoer]. The response's body is already in memory.
func (t *retryingTransport) Do(req *http.Request) (*http.Response, error) {
	ctx := req.Context()
	t.choose.Do(func() { t.preferNodeWithLeader(ctx) })
	if req.Method != http.MethodGet {
		req.Header.Set("Idempotency-Key", rand.Text())
		if t.reason != "" {
			req.Header.Set("X-Reason", t.reason)
		}
	}

	deadline := time.Now().Add(t.timeout)
	for round := 0; ; round++ {
		var failures []error
		first := int(t.current.Load())
		for i := range t.nodes {
			node := (first + i) % len(t.nodes)
			res, err := t.send(req, node)
			if err == nil {
				switch res.StatusCode {
				case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
					err = decode(res, nil, nil)
				default:
					t.current.Store(int32(node))
					if round+i > 0 {
						res.Header.Set(retriedHeader, "true")
					}
					return res, nil
				}
			}
			if ctx.Err() != nil {
				return nil, errInterrupted
			}
			failures = append(failures, fmt.Errorf("%s: %v", t.nodes[node].Redacted(), err))
		}

		if !t.reached.Load() { // a mistake is likelier than an outage
			return nil, fmt.Errorf("no node can be reached; check addresses in the provider block, or MERIDIAN_ADDR\n%w", errors.Join(failures...))
		}

		again := pause(ctx, round, deadline)
		if ctx.Err() != nil {
			return nil, errInterrupted
		} else if !again {
			return nil, fmt.Errorf("no node served the request within %v; see `meridian cluster status`\n%w", t.timeout, errors.Join(failures...))
		}
	}
}

// preferNodeWithLeader starts with a node that knows a leader. One that is cut off would serve reads from an old state,
// and the plan would be wrong.
func (t *retryingTransport) preferNodeWithLeader(ctx context.Context) {
	for node := 0; node < len(t.nodes) && len(t.nodes) > 1; node++ {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, apiPath+"/cluster", nil) // the arguments are valid
		res, err := t.send(req, node)
		cancel()
		var status struct{ Leader string }
		if decode(res, err, &status) == nil && status.Leader != "" {
			t.current.Store(int32(node))
			return
		}
	}
}

// send makes one attempt at a node.
func (t *retryingTransport) send(req *http.Request, node int) (*http.Response, error) {
	var body io.Reader
	if req.GetBody != nil {
		body, _ = req.GetBody() // it reads from memory
	}

	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { t.reached.Store(true) }}
	attempt, err := http.NewRequestWithContext(httptrace.WithClientTrace(req.Context(), trace), req.Method, t.nodes[node].String()+req.URL.RequestURI(), body)
	if err != nil {
		return nil, err
	}

	attempt.Header, attempt.ContentLength = req.Header.Clone(), req.ContentLength
	attempt.Header.Set("Authorization", "Bearer "+t.token)
	attempt.Header.Set("Accept", "application/json")
	attempt.Header.Set("User-Agent", "terraform-provider-meridian/"+version)

	start := time.Now()
	res, err := t.client.Do(attempt)
	logAttempt(attempt, res, err, time.Since(start))
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return nil, wrapped.Err
	} else if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	text, err := io.ReadAll(res.Body)
	res.Body = io.NopCloser(bytes.NewReader(text))
	return res, err
}

// logAttempt writes one line for TF_LOG. It leaves out bodies and credentials.
func logAttempt(req *http.Request, res *http.Response, err error, took time.Duration) {
	address := *req.URL
	address.User = nil

	fields := map[string]any{"method": req.Method, "url": address.String(), "duration_ms": took.Milliseconds()}
	if key := req.Header.Get("Idempotency-Key"); key != "" {
		fields["idempotency_key"] = key
	}

	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		fields["error"] = wrapped.Err.Error()
	} else if err == nil {
		fields["status"] = res.StatusCode
	}
	tflog.Debug(req.Context(), "Meridian API request", fields)
}

// pause waits before a retry, longer in each round. It returns false if the deadline has passed or ctx is done.
func pause(ctx context.Context, round int, deadline time.Time) bool {
	if time.Now().After(deadline) {
		return false
	}

	longest := 50 * time.Millisecond << min(round, 5)
	select {
	case <-ctx.Done():
		return false
	case <-time.After(longest/2 + mathrand.N(longest/2)):
		return true
	}
}

// refusal is an error response of the API.
type refusal struct {
	api.Problem
	deletion bool // the request deleted an object
}

func (r *refusal) Error() string { return r.Detail }

// oldNodeAdvice is the paragraph that follows the refusal of a node that is too old.
const oldNodeAdvice = "\n\nThe node's version is too old for this provider. Upgrade the cluster, or use the provider of the node's version."

// isUnknown reports whether the node does not know a route, a parameter or a key of the request, and so is too old.
func (r *refusal) isUnknown() bool {
	return r.Code == message.NoRoute || message.LegacyUnknownInput(r.Detail) ||
		slices.ContainsFunc(r.Problems, func(p api.Mistake) bool { return message.LegacyUnknownInput(p.Message) })
}

// refusedAs reports whether err is a refusal of the given kind, such as "not-found".
func refusedAs(err error, kind string) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && r.Kind == kind && r.Code != message.NoRoute
}

// decode reads the response of an [api.Client] call into a value, unless that is nil. It passes an error of the call
// through, and returns a *refusal if the API reported a problem.
func decode(res *http.Response, err error, into any) error {
	if err != nil {
		return err
	}
	defer res.Body.Close()

	d := json.NewDecoder(res.Body)
	d.UseNumber()
	if res.StatusCode >= 300 {
		if r := new(refusal); d.Decode(&r.Problem) == nil && r.Kind != "" {
			return r
		}
		return fmt.Errorf("%s returned %s, which is not a response of Meridian's API; check the address, and whether it needs https://", res.Request.URL.Host, res.Status)
	}

	if into == nil {
		return nil
	}
	if err := d.Decode(into); err != nil {
		return fmt.Errorf("cannot read the response of %s: %w", res.Request.URL.Host, err)
	}
	return nil
}

// get decodes the object at the path made of the given segments, and returns its revision.
func (s *session) get(ctx context.Context, into any, segments ...string) (revision uint64, err error) {
	for i := range segments {
		segments[i] = url.PathEscape(segments[i])
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Server+strings.Join(segments, "/"), nil)
	if err != nil {
		return 0, err
	}

	res, err := s.Client.Client.Do(req)
	if err := decode(res, err, into); err != nil {
		return 0, err
	}

	_, _ = fmt.Sscan(strings.Trim(res.Header.Get("ETag"), `W/"`), &revision) // some responses have none
	return revision, nil
}
