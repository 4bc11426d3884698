package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// Kinds of error that exist only in HTTP, in addition to those of package policy.
const (
	badRequest       apierr.Kind = "bad-request"
	unauthenticated  apierr.Kind = "unauthenticated"
	forbidden                    = apierr.Forbidden
	methodNotAllowed apierr.Kind = "method-not-allowed"
	notAcceptable    apierr.Kind = "not-acceptable"
	tooLarge         apierr.Kind = "too-large"
	unsupportedMedia apierr.Kind = "unsupported-media"
	internal         apierr.Kind = "internal"
)

// statusByKind is the only place that maps a kind of error to an HTTP status and title.
var statusByKind = map[apierr.Kind]struct {
	status int
	title  string
}{
	apierr.NotFound:    {http.StatusNotFound, "Not found"},
	apierr.Invalid:     {http.StatusUnprocessableEntity, "Invalid"},
	apierr.Conflict:    {http.StatusConflict, "Conflict"},
	apierr.Stale:       {http.StatusPreconditionFailed, "Based on an older revision"},
	apierr.Unsafe:      {http.StatusConflict, "Unsafe"},
	apierr.NotLeader:   {http.StatusServiceUnavailable, "Not the leader"},
	apierr.Unavailable: {http.StatusServiceUnavailable, "Unavailable"},
	apierr.Unsupported: {http.StatusNotImplemented, "Not supported by this version"},
	badRequest:         {http.StatusBadRequest, "Bad request"},
	unauthenticated:    {http.StatusUnauthorized, "No valid token"},
	forbidden:          {http.StatusForbidden, "Forbidden"},
	methodNotAllowed:   {http.StatusMethodNotAllowed, "Method not allowed"},
	notAcceptable:      {http.StatusNotAcceptable, "Not acceptable"},
	tooLarge:           {http.StatusRequestEntityTooLarge, "Body too large"},
	unsupportedMedia:   {http.StatusUnsupportedMediaType, "Unsupported media type"},
	apierr.TooMany:     {http.StatusTooManyRequests, "Too many requests"},
	internal:           {http.StatusInternalServerError, "Internal error"},
}

// writeError responds with err as problem JSON (RFC 9457) and aborts the handler chain.
func (s *server) writeError(c *gin.Context, err error) {
	p, known := problemOf(cmp.Or(budgetError(c), s.doubtAbsence(c, err)))
	if !known {
		s.cfg.Log.Error("a request failed", "method", c.Request.Method, "path", c.Request.URL.Path, "error", err)
	}
	if request := c.GetString(idempotencyKeyKey); request != "" && p.Status == http.StatusServiceUnavailable {
		p.Request = request
	}
	if c.GetBool(lacksSentencesKey) {
		p.Sentences = nil
	}

	s.logRefusal(c, p)
	noteRefusal(c, p.Status)
	s.displayProblem(c, &p)
	writeProblem(c, p)
	c.Abort()
}

// problemOf converts an error to a problem response. An error of unknown kind becomes a generic internal error: known
// is false, and the original text belongs only in the log.
func problemOf(err error) (p api.Problem, known bool) {
	var refusal *apierr.Error
	var large *http.MaxBytesError
	known = true
	switch {
	case errors.As(err, &refusal):
	case errors.As(err, &large):
		refusal = apierr.Errorf(tooLarge, "the body is over the limit of %s", formatSize(large.Limit))
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		refusal = apierr.Errorf(apierr.Unavailable, "the request timed out and may or may not have been applied; retry with the same Idempotency-Key")
		refusal.Code = message.OutcomeUnknown
	default:
		known = false
	}

	if known {
		_, known = statusByKind[refusal.Kind]
	}
	if !known {
		refusal = apierr.Errorf(internal, "internal error; see the node's log for details")
	}

	entry := statusByKind[refusal.Kind]
	p = api.Problem{
		Type: "urn:meridian:problem:" + string(refusal.Kind), Title: entry.title, Status: entry.status,
		Detail: refusal.Message, Kind: string(refusal.Kind), Code: cmp.Or(refusal.GetCode(), string(refusal.Kind)),
		Sentences: refusalSentences(refusal),
	}
	for _, m := range refusal.Problems {
		p.Problems = append(p.Problems, api.Mistake{Pointer: m.Pointer, File: m.File, Line: m.Line, Column: m.Column, Rule: m.Rule, Message: m.Message, Code: cmp.Or(m.Code, p.Kind)})
	}
	return p, known
}

// parameterError rewords an error from the generated parameter parsing, whose own text mentions Go's parsing functions.
func parameterError(err error) *apierr.Error {
	name, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "Invalid format for parameter "), ":")
	var number *strconv.NumError
	var moment *time.ParseError
	switch {
	case errors.As(err, &number) && number.Func == "ParseBool":
		return apierr.Errorf(badRequest, `the parameter "%s" must be true or false, not %q`, name, number.Num)
	case errors.As(err, &number) && number.Func == "ParseUint":
		return apierr.Errorf(badRequest, "%s must be a whole number from 0 to %d, not %q", name, uint64(math.MaxUint64), number.Num)
	case errors.As(err, &number):
		return apierr.Errorf(badRequest, "%s must be a whole number from %d to %d, not %q", name, math.MinInt64, math.MaxInt64, number.Num)
	case errors.As(err, &moment):
		return apierr.Errorf(badRequest, "%s must be an RFC 3339 time, such as 2026-01-02T03:04:05Z, not %q", name, moment.Value)
	}

	return apierr.Errorf(badRequest, "%v", err)
}

// writeProblem writes a problem response with the headers that its status calls for.
func writeProblem(c *gin.Context, p api.Problem) {
	switch p.Status {
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		c.Header("Retry-After", "1")
	case http.StatusUnauthorized:
		c.Header("WWW-Authenticate", `Bearer realm="meridian"`)
	case http.StatusRequestEntityTooLarge:
		c.Header("Connection", "close") // the rest of the body is not read
	}

	c.Header("ETag", "")
	c.Data(p.Status, "application/problem+json", encodeJSON(p))
}

// formatSize formats a number of bytes, in KiB or MiB if it is a whole multiple.
func formatSize(n int64) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10 && n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d bytes", n)
}
