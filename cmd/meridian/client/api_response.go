package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/api"
)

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

// withoutLineNumbers removes line numbers from the API error for a request that was built from flags, since the user
// never saw its body.
func withoutLineNumbers(err error) error {
	if r, ok := errors.AsType[*apiError](err); ok {
		if r.Code == message.Unreadable {
			r.Detail = "the settings are not valid"
		}
		for i := range r.Problems {
			r.Problems[i].Line = 0
		}
	}
	return err
}

// withoutPositions reduces an API error to its problem messages. It is for requests that a command generated, where
// positions in the body mean nothing to the user.
func withoutPositions(err error) error {
	var r *apiError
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

// breaksMaxRemoved reports whether err is a refusal by a safety rule with maxRemoved.
func breaksMaxRemoved(err error) bool {
	refusal, ok := errors.AsType[*apiError](err)
	return ok && slices.ContainsFunc(refusal.Problems, func(p api.Mistake) bool { return p.Code == message.NamesLost })
}
