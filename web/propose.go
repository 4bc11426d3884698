package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/limits"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// idempotencyKeyKey is the gin context key of a write's Idempotency-Key.
const idempotencyKeyKey = "request"

// servedBeforeKey is the gin context key of the snapshot that was served before a write.
const servedBeforeKey = "servedBefore"

var idempotencyKeyPattern = regexp.MustCompile(`^[A-Za-z0-9._:-]{1,128}$`)

// newChange returns a change without a body, filled in from the request: actor, scopes, reason, overrides, precondition
// and request ID. content is the hash of the request body.
//
// The request ID is the Idempotency-Key plus a fingerprint of the actor, method, URL and content, so that a key reused
// for another request never gets the first one's outcome. Callers leave secrets out of content, because the hash of a
// secret must not be stored in the state.
func (s *server) newChange(c *gin.Context, ifMatch, key string, content []byte) (change.Change, error) {
	reason, err := singleHeader(c, "X-Reason")
	ch := change.Change{
		Actor: c.GetString(actorKey), Person: callerOf(c).person, From: cmp.Or(callerOf(c).from, origin.Address(c.Request)),
		Scopes: callerOf(c).scopes, Reason: strings.TrimSpace(reason),
	}
	if err != nil {
		return ch, err
	}
	if !utf8.ValidString(ch.Reason) || strings.ContainsFunc(ch.Reason, unicode.IsControl) {
		return ch, apierr.Errorf(badRequest, "X-Reason must be one line of UTF-8 text without control characters; or use the reason field, if the body has one")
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

	key = strings.Trim(key, `"`)
	if key == "" {
		key = rand.Text()
	} else if !idempotencyKeyPattern.MatchString(key) {
		return ch, apierr.Errorf(badRequest, "Idempotency-Key must be 1 to 128 characters: letters, digits and ._:-")
	}

	c.Set(idempotencyKeyKey, key)
	h := sha256.New()
	for _, part := range []string{ch.Actor, c.Request.Method, c.Request.URL.Path, c.Request.URL.RawQuery, c.GetHeader("Content-Type"), ifMatch + c.GetHeader("X-Override")} {
		io.WriteString(h, part+"\x00")
	}

	h.Write(content)
	ch.Request = key + "#" + hex.EncodeToString(h.Sum(nil)[:12])
	var other string
	s.cfg.Node.State().Requests.Ascend(key+"#", func(id string, _ policy.Outcome) bool {
		if strings.HasPrefix(id, key+"#") && id != ch.Request {
			other = id
		}
		return false
	})

	if other != "" {
		return ch, apierr.Errorf(apierr.Invalid, "the Idempotency-Key %q was used for another request; use a new key for each write", key)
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
		return 0, apierr.Errorf(badRequest, "If-Match must be a single revision from an ETag header, such as \"17\", not %s", tag)
	}
	return rev, nil
}

// propose commits a change and returns its outcome. A rejected change is an error. This node may not have applied the
// change yet, if it is behind.
func (s *server) propose(c *gin.Context, ch change.Change) (policy.Outcome, error) {
	if err := budgetError(c); err != nil { // the change may be incomplete
		return policy.Outcome{}, err
	}

	if who := callerOf(c); who.actor != "" && !s.credentialValid(who) { // the body may have arrived slowly
		return policy.Outcome{}, apierr.Errorf(unauthenticated, "your token or session ended during this request, so nothing was changed; log in again, or use another token")
	}

	if err := checkLocalAdmin(s.cfg.Node.State(), ch); err != nil {
		return policy.Outcome{}, err
	}

	if len(ch.Override) > 0 {
		if err := change.CheckOverrideLevel(s.cfg.Node.State()); err != nil {
			return policy.Outcome{}, err
		}
	}

	var err error
	if ch.Body, err = s.admitDrains(c.Request.Context(), ch); err != nil {
		return policy.Outcome{}, err
	}

	if err := s.checkScopes(c, ch); err != nil {
		return policy.Outcome{}, err
	}

	if snap, err := s.cfg.Node.Snapshot(); err == nil {
		c.Set(servedBeforeKey, snap)
	}

	// A client that disconnects does not cancel its write. The node gives up when the write stops making progress.
	out, err := s.cfg.Node.Propose(context.WithoutCancel(c.Request.Context()), ch)
	deadline := time.Now().Add(limits.MaxDownloadTime)
	_ = http.NewResponseController(c.Writer).SetWriteDeadline(deadline) // fails only for a test's ResponseRecorder
	if err == nil {
		s.acknowledged.add(policy.Position{Epoch: s.cfg.Node.State().Epoch, Index: out.Index})
		s.logSession(c, ch)
	}
	if out.Refused != nil { // tells a client that its earlier attempts with this key had no effect either
		c.Header("X-Index", strconv.FormatUint(out.Index, 10))
		c.Set(lacksSentencesKey, out.MayLackSentences())
	}
	return out, err
}

// checkScopes rejects a change that exceeds its scopes, to keep it out of the log. The dry run takes a further share of
// memory, because a registration's own share does not cover it. A fleet's change is rejected for any reason, because each
// of its sidecars keeps trying.
func (s *server) checkScopes(c *gin.Context, ch change.Change) error {
	if len(ch.Scopes) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(c.Request.Context(), limits.MemoryWait)
	defer cancel()

	leave, err := budgetOf(c).enter(ctx, scopeClass)
	if err != nil {
		return err
	}
	defer leave()

	if _, _, err := s.dryRun(ch); apierr.KindOf(err) == forbidden || ch.Scopes.Fleet() != "" {
		return err
	}
	return nil
}

// proposeOrAbort calls propose and reports whether the change was applied. If not, it has responded with the error.
func (s *server) proposeOrAbort(c *gin.Context, ch change.Change) (policy.Outcome, bool) {
	out, err := s.propose(c, ch)
	if err != nil {
		s.writeError(c, s.withLeaderlessAdvice(err, ch))
	}
	return out, err == nil
}

// awaitPublication waits until the reachable nodes serve a committed change, and returns the write's response.
func (s *server) awaitPublication(c *gin.Context, out policy.Outcome) api.WriteResult {
	settled := s.cfg.Node.Settle(context.WithoutCancel(c.Request.Context()), out.Index)
	before := servedBefore(c)
	snap, err := s.cfg.Node.Snapshot()
	if err != nil || before == nil {
		return s.newWriteResult(c, out, settled)
	}

	r := s.newWriteResult(c, warnFirst(out, impact.LostProtection(before.State, snap.State)), settled)
	r.Warnings = append(r.Warnings, snap.LossWarnings(before)...)
	r.Warnings = appendNew(r.Warnings, snap.NewUnsteeredWarnings(before))
	r.Warnings = append(r.Warnings, impact.PrivateAnswerWarnings(before.State, snap.State)...)
	r.Sentences = s.warningSentences(snap.State, out, r.Warnings)
	return r
}

// withoutRepeats removes from the warnings after a write those about TTLs and fences that an earlier write has had.
func withoutRepeats(c *gin.Context, warnings []string) []string {
	if before := servedBefore(c); before != nil {
		return before.WithoutTTLWarnings(warnings)
	}
	return warnings
}

// appendNew appends those of a few warnings that list lacks.
func appendNew(list, warnings []string) []string {
	for _, w := range warnings {
		if !slices.Contains(list, w) {
			list = append(list, w)
		}
	}
	return list
}

// servedBefore returns the snapshot that this node served before the request's write, or nil.
func servedBefore(c *gin.Context) *snapshot.Snapshot {
	value, _ := c.Get(servedBeforeKey)
	snap, _ := value.(*snapshot.Snapshot)
	return snap
}

// newWriteResult builds a write's response from its outcome and each node's progress, and sets the ETag and X-Index
// headers.
func (s *server) newWriteResult(c *gin.Context, out policy.Outcome, nodes []policy.Publication) api.WriteResult {
	state := s.cfg.Node.State()
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n policy.Publication) bool { return !n.Reachable && state.IsStoppedEdge(n.ID) })

	r := api.WriteResult{
		Revision: out.Revision, Index: out.Index, Replayed: out.Replayed,
		Warnings: append([]string{}, out.Warnings...), WarningCodes: warningCodes(out), Nodes: s.renderPublications(nodes), Unpublished: []string{},
	}
	for _, n := range nodes {
		if !n.Done() {
			r.Unpublished = append(r.Unpublished, n.Node)
		}
	}

	if s.cfg.Node.State().Index < out.Index {
		r.Warnings = append(r.Warnings, behindWarning)
	}

	r.Sentences = s.warningSentences(state, out, r.Warnings)
	c.Header("ETag", entityTag(r.Revision))
	c.Header("X-Index", strconv.FormatUint(r.Index, 10))
	return r
}

// renderPublications converts each node's progress in publishing a change to its API form.
func (s *server) renderPublications(nodes []policy.Publication) []api.Publication {
	list := make([]api.Publication, 0, len(nodes))
	for _, n := range nodes {
		list = append(list, api.Publication{
			Node: n.Node, Id: n.ID, Edge: s.isEdge(n.ID), Reachable: n.Reachable, PublishedAt: n.PublishedAt, JournalledAt: n.JournalledAt, Error: n.Error,
		})
	}
	return list
}

// isEdge reports whether the member with an ID is an edge.
func (s *server) isEdge(id string) bool {
	m := s.cfg.Node.State().Members.Ref(id)
	return m != nil && m.Edge
}

// proposeAndRespond proposes a change, waits for its publication and responds with the result.
func (s *server) proposeAndRespond(c *gin.Context, status int, ch change.Change) {
	if out, ok := s.proposeOrAbort(c, ch); ok {
		s.writeJSON(c, status, s.awaitPublication(c, out))
	}
}

// sha256Sum returns the SHA-256 hash of b as a slice.
func sha256Sum(b []byte) []byte {
	h := sha256.Sum256(b)
	return h[:]
}

// maxReason limits the length of a change's reason, in bytes.
const maxReason = 1000

// validateReason returns an error if reason is too long.
func validateReason(reason string) error {
	if len(reason) > maxReason {
		return apierr.Errorf(apierr.Invalid, "the reason is too long (%d bytes); the limit is %d", len(reason), maxReason)
	}
	return nil
}

// proposeBody proposes a change with a body, and responds. The other arguments are those of newChange.
func (s *server) proposeBody(c *gin.Context, ifMatch, key string, content []byte, body change.Body) {
	ch, err := s.newChange(c, ifMatch, key, content)
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = body
	s.proposeAndRespond(c, http.StatusOK, ch)
}

// proposeWithReason decodes a small JSON body into in, proposes the change that build returns, and responds. A reason
// from build takes precedence over the X-Reason header.
func (s *server) proposeWithReason(c *gin.Context, ifMatch, key string, in any, build func() (reason string, body change.Body)) {
	data, err := readJSON(c, maxSmallBody, in)
	if err != nil {
		s.writeError(c, err)
		return
	}

	reason, body := build()
	if err = validateReason(reason); err != nil {
		s.writeError(c, err)
		return
	}

	ch, err := s.newChange(c, ifMatch, key, sha256Sum(data))
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Reason, ch.Body = cmp.Or(strings.TrimSpace(reason), ch.Reason), body
	s.proposeAndRespond(c, http.StatusOK, ch)
}
