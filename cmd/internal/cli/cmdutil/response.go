package cmdutil

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// Response is a successful API response, read in full.
type Response struct {
	Header     http.Header
	Body       []byte
	textOutput bool
}

// textOutputKey is the context key that carries failoverTransport.textOutput from a request to its response.
type textOutputKey struct{}

// DisplayBody returns the JSON body to decode for printing. For text output, control characters in its strings are
// escaped.
func (r *Response) DisplayBody() []byte {
	if r.textOutput {
		return escapeJSON(r.Body)
	}
	return r.Body
}

// Revision returns the response's ETag, quoted as If-Match requires.
func (r *Response) Revision() string { return r.Header.Get("ETag") }

// UnquoteETag removes the quotes from an entity tag.
func UnquoteETag(tag string) string { return strings.Trim(tag, `"`) }

// APIError is an error response from the API, in the form of problem details.
type APIError struct {
	api.Problem
	file string // name of the uploaded file, printed with line numbers
}

// Error returns the detail, followed by a line for each problem and any advice on --override.
func (e *APIError) Error() string {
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
			b.WriteString(Escape(p.Pointer) + ": ")
		}
		b.WriteString(Escape(p.Message))
	}

	if e.Kind == "unsafe" {
		b.WriteString(overrideHint(e.Problems))
	}
	return b.String()
}

// IsErrorKind reports whether err is an API error of the given kind, such as "not-found".
func IsErrorKind(err error, kind string) bool {
	var r *APIError
	return errors.As(err, &r) && r.Kind == kind
}

// WithFileName records the uploaded file's name in an API error, so that its problems print as file:line. It returns
// err.
func WithFileName(file string, err error) error {
	if r, ok := errors.AsType[*APIError](err); ok {
		r.file = file
	}
	return err
}

// ReadResponse reads and closes the response of an [api.Client] call. It returns an *APIError if the API reported a
// problem.
func ReadResponse(res *http.Response, err error) (*Response, error) {
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, fmt.Errorf("the response was cut short: %w", err)
	}
	if res.StatusCode < 300 {
		return &Response{res.Header, body, res.Request.Context().Value(textOutputKey{}) == true}, nil
	}

	r := &APIError{}
	if json.Unmarshal(body, &r.Problem) != nil || r.Kind == "" {
		if strings.HasPrefix(string(body), "Client sent an HTTP request to an HTTPS server") { // from net/http
			return nil, fmt.Errorf("%s uses HTTPS; set --addr or MERIDIAN_ADDR to https://NAME:PORT, with a name from its certificate", res.Request.URL.Host)
		}
		return nil, fmt.Errorf("%s returned %s, which is not a Meridian API response; %s", res.Request.URL.Host, res.Status, foreignAdvice(res))
	}

	if r.Code == message.NoRoute { // this version of the API has every route that commands use
		r.Detail = "the node at " + res.Request.URL.Host + " runs an older version that lacks this feature: upgrade it or use another node"
	}
	return nil, r
}

// foreignAdvice says what to do about a response that comes from something other than a node.
func foreignAdvice(res *http.Response) string {
	if to, err := res.Location(); err == nil {
		to.RawQuery = "" // that of a login page is long, and may be secret
		return fmt.Sprintf("it redirects to %s, and commands follow no redirect; if a node is there, put its address in --addr or MERIDIAN_ADDR", to.Redacted())
	}

	if strings.HasPrefix(strings.ToLower(res.Header.Get("WWW-Authenticate")), "basic") {
		return "a proxy asks for basic authentication, which commands cannot give, because their token needs the same header; " +
			"exempt /api/ from it, or put a node's own address in --addr or MERIDIAN_ADDR"
	}
	return "check --addr or MERIDIAN_ADDR"
}

// Decode unmarshals a response's DisplayBody, passing any earlier error through. The result is for printing: free text
// that is saved or sent back must come from the raw body.
func Decode[T any](r *Response, err error) (v T, _ *Response, _ error) {
	if err != nil {
		return v, nil, err
	}
	if err := json.Unmarshal(r.DisplayBody(), &v); err != nil {
		return v, nil, fmt.Errorf("cannot parse the response (the node may run a different version): %w", err)
	}
	return v, r, nil
}

// WithoutLineNumbers removes line numbers from the API error for a request that was built from flags, since the user
// never saw its body.
func WithoutLineNumbers(err error) error {
	if r, ok := errors.AsType[*APIError](err); ok {
		if r.Code == message.Unreadable {
			r.Detail = "the settings are not valid"
		}
		for i := range r.Problems {
			r.Problems[i].Line = 0
		}
	}
	return err
}

// WithoutPositions reduces an API error to its problem messages. It is for requests that a command generated, where
// positions in the body mean nothing to the user.
func WithoutPositions(err error) error {
	var r *APIError
	if !errors.As(err, &r) || len(r.Problems) == 0 {
		return err
	}

	var list []string
	for _, p := range r.Problems {
		if strings.Contains(p.Pointer, "/prerequisites/") {
			p.Message = "someone else changed this record set at the same time: " + p.Message + "; check it and try again"
		}
		list = append(list, p.Message)
	}
	return errors.New(strings.Join(list, "\n") + overrideHint(r.Problems))
}

// BreaksMaxRemoved reports whether err is a refusal by a safety rule with maxRemoved.
func BreaksMaxRemoved(err error) bool {
	refusal, ok := errors.AsType[*APIError](err)
	return ok && slices.ContainsFunc(refusal.Problems, func(p api.Mistake) bool { return p.Code == message.NamesLost })
}
