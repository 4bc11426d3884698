package web

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

// idempotencyKeyKey is the gin context key of a write's Idempotency-Key.
const idempotencyKeyKey = "request"

// Limits in bytes for a body with one small object, and with one object of any size.
const (
	maxSmallBody  = 64 << 10
	maxObjectBody = 4 << 20
)

// readBody reads a request's whole body, which must have one of the allowed media types. It charges the body to the
// request's memory budget.
func readBody(c *gin.Context, limit int64, allowed ...string) (data []byte, media string, err error) {
	if media, err = contentType(c.Request, allowed...); err != nil {
		return nil, "", err
	}
	if c.GetString(actorKey) == "" {
		limit = min(limit, maxAnonymousBody)
	}
	data, err = io.ReadAll(chargedBody{http.MaxBytesReader(c.Writer, c.Request.Body, limit), budgetOf(c)})
	var large *http.MaxBytesError
	if err != nil && !errors.As(err, &large) {
		err = policy.Errorf(badRequest, "the request body is incomplete: %v", err)
	}
	return data, media, err
}

// readJSON strictly decodes a JSON body into the value that into points to, and returns the body's text.
func readJSON(c *gin.Context, limit int64, into any) ([]byte, error) {
	data, _, err := readBody(c, limit, mediaJSON)
	if err != nil {
		return nil, err
	}
	if err := checkJSON(data); err != nil {
		return nil, err
	}
	return data, document.DecodeIntoWithin(data, "", into, budgetOf(c).charge)
}

// checkJSON returns an error with the line and column of the first syntax error in data, or nil.
func checkJSON(data []byte) error {
	if json.Valid(data) {
		return nil
	}
	var raw json.RawMessage
	err := json.Unmarshal(data, &raw)
	var syntax *json.SyntaxError
	if !errors.As(err, &syntax) {
		return err
	}
	read := data[:max(0, min(int(syntax.Offset)-1, len(data)))]
	return &policy.Error{Kind: badRequest, Message: "the body is not JSON", Problems: []policy.Problem{{
		Line: 1 + bytes.Count(read, []byte("\n")), Column: len(read) - bytes.LastIndexByte(read, '\n'), Message: syntax.Error(),
	}}}
}

var idempotencyKeyPattern = regexp.MustCompile(`^[A-Za-z0-9._:-]{1,128}$`)

// newChange returns a change without a body, filled in from the request: actor, scopes, reason, overrides, precondition
// and request ID. content is the hash of the request body.
//
// The request ID is the Idempotency-Key plus a fingerprint of the actor, method, URL and content, so that a key reused
// for another request never gets the first one's outcome. Callers leave secrets out of content, because the hash of a
// secret must not be stored in the state.
func (s *server) newChange(c *gin.Context, ifMatch, key string, content []byte) (change.Change, error) {
	reason, err := singleHeader(c, "X-Reason")
	ch := change.Change{Actor: c.GetString(actorKey), From: clientAddress(c.Request), Scopes: callerOf(c).scopes, Reason: strings.TrimSpace(reason)}
	if err != nil {
		return ch, err
	}
	if !utf8.ValidString(ch.Reason) || strings.ContainsFunc(ch.Reason, unicode.IsControl) {
		return ch, policy.Errorf(badRequest, "X-Reason must be one line of UTF-8 text without control characters; or use the reason field, if the body has one")
	}
	if err := validateReason(ch.Reason); err != nil {
		return ch, err
	}
	if ch.Override, err = parseOverrides(c); err != nil {
		return ch, err
	}
	if ifMatch != "" {
		rev, err := parseRevision(ifMatch)
		if err != nil {
			return ch, err
		}
		ch.IfMatch = &rev
	}
	if key = strings.Trim(key, `"`); key == "" {
		key = rand.Text()
	} else if !idempotencyKeyPattern.MatchString(key) {
		return ch, policy.Errorf(badRequest, "Idempotency-Key must be 1 to 128 characters: letters, digits and ._:-")
	}
	c.Set(idempotencyKeyKey, key)
	h := sha256.New()
	for _, part := range []string{ch.Actor, c.Request.Method, c.Request.URL.Path, c.Request.URL.RawQuery, c.GetHeader("Content-Type"), ifMatch + c.GetHeader("X-Override")} {
		io.WriteString(h, part+"\x00")
	}
	h.Write(content)
	ch.Request = key + "#" + hex.EncodeToString(h.Sum(nil)[:12])
	var other string
	s.cfg.Node.State().Requests.From(key+"#", func(id string, _ policy.Outcome) bool {
		if strings.HasPrefix(id, key+"#") && id != ch.Request {
			other = id
		}
		return false
	})
	if other != "" {
		return ch, policy.Errorf(policy.Invalid, "the Idempotency-Key %q was used for another request; use a new key for each write", key)
	}
	return ch, nil
}

// parseRevision parses an entity tag such as "17", with or without the quotes.
func parseRevision(tag string) (uint64, error) {
	t := strings.TrimPrefix(strings.TrimSpace(tag), "W/")
	if len(t) >= 2 && t[0] == '"' && t[len(t)-1] == '"' {
		t = t[1 : len(t)-1]
	}
	rev, err := strconv.ParseUint(t, 10, 64)
	if err != nil {
		return 0, policy.Errorf(badRequest, "If-Match must be a single revision from an ETag header, such as \"17\", not %s", tag)
	}
	return rev, nil
}

// entityTag formats a revision as an ETag.
func entityTag(rev uint64) string { return `"` + strconv.FormatUint(rev, 10) + `"` }

// propose commits a change and returns its outcome. A rejected change is an error. size is the length of the change's
// body, which extends the timeout, because a large change is replicated in pieces.
func (s *server) propose(c *gin.Context, ch change.Change, size int) (policy.Outcome, error) {
	if err := budgetError(c); err != nil { // the change may be incomplete
		return policy.Outcome{}, err
	}
	if len(ch.Override) > 0 {
		if err := change.AdmitOverride(s.cfg.Node.State()); err != nil {
			return policy.Outcome{}, err
		}
	}
	if len(ch.Scopes) > 0 { // reject an out-of-scope change here, to keep it out of the log
		if _, _, err := s.dryRun(ch); policy.KindOf(err) == forbidden {
			return policy.Outcome{}, err
		}
	}
	limit := 4500*time.Millisecond + time.Duration(size)*time.Second>>19 // two seconds for each MiB
	// A client that disconnects does not cancel its write.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Request.Context()), limit)
	defer cancel()
	return s.cfg.Node.Propose(ctx, ch)
}

// proposeOrAbort calls propose and reports whether the change was applied. If not, it has responded with the error.
func (s *server) proposeOrAbort(c *gin.Context, ch change.Change, size int) (policy.Outcome, bool) {
	out, err := s.propose(c, ch, size)
	if err != nil {
		s.writeError(c, err)
	}
	return out, err == nil
}

// awaitPublication waits until the reachable nodes serve a committed change, and returns the write's response.
func (s *server) awaitPublication(c *gin.Context, out policy.Outcome) api.WriteResult {
	return newWriteResult(c, out, s.cfg.Node.Settle(context.WithoutCancel(c.Request.Context()), out.Index))
}

// newWriteResult builds a write's response from its outcome and each node's progress, and sets the ETag and X-Index
// headers.
func newWriteResult(c *gin.Context, out policy.Outcome, nodes []policy.Publication) api.WriteResult {
	r := api.WriteResult{
		Revision: out.Revision, Index: out.Index, Replayed: out.Replayed,
		Warnings: append([]string{}, out.Warnings...), WarningCodes: warningCodes(out), Nodes: renderPublications(nodes), Unpublished: []string{},
	}
	for _, n := range nodes {
		if !n.Done() {
			r.Unpublished = append(r.Unpublished, n.Node)
		}
	}
	c.Header("ETag", entityTag(r.Revision))
	c.Header("X-Index", strconv.FormatUint(r.Index, 10))
	return r
}

func renderPublications(nodes []policy.Publication) []api.Publication {
	list := make([]api.Publication, 0, len(nodes))
	for _, n := range nodes {
		list = append(list, api.Publication{
			Node: n.Node, Id: n.ID, Reachable: n.Reachable, PublishedAt: n.PublishedAt, JournalledAt: n.JournalledAt, Error: n.Error,
		})
	}
	return list
}

// proposeAndRespond proposes a change, waits for its publication and responds with the result.
func (s *server) proposeAndRespond(c *gin.Context, status int, ch change.Change, size int) {
	if out, ok := s.proposeOrAbort(c, ch, size); ok {
		s.writeJSON(c, status, s.awaitPublication(c, out))
	}
}

// writeJSON responds with v as JSON, after replacing the token IDs in its warnings with names.
func (s *server) writeJSON(c *gin.Context, status int, v any) {
	s.displayWarnings(v)
	c.Data(status, mediaJSON, encodeJSON(v))
}

// setVersionHeaders sets a response's ETag to rev and its X-Index to the state's index.
func setVersionHeaders(c *gin.Context, state *policy.State, rev uint64) {
	c.Header("ETag", entityTag(rev))
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
}

// sha256Sum returns the SHA-256 hash of b as a slice.
func sha256Sum(b []byte) []byte {
	h := sha256.Sum256(b)
	return h[:]
}
