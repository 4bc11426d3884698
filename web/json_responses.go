package web

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
)

// writeJSON responds with v as JSON, after replacing the token IDs in its warnings with names.
func (s *server) writeJSON(c *gin.Context, status int, v any) {
	s.displayWarnings(v)
	if items := itemsOf(v); items.IsValid() && items.Len() > longList {
		streamList(c, status, v, items)
		return
	}
	c.Data(status, mediaJSON, encodeJSON(v))
}

// setVersionHeaders sets a response's ETag to rev and its X-Index to the state's index.
func setVersionHeaders(c *gin.Context, state *policy.State, rev uint64) {
	c.Header("ETag", entityTag(rev))
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
}

// configUnchanged responds with 304 and returns true if the request's If-None-Match names the configuration's revision.
// It is for responses that depend on nothing else.
func configUnchanged(c *gin.Context, state *policy.State) bool {
	if c.GetHeader("If-None-Match") != entityTag(state.ConfigRevision) {
		return false
	}

	setVersionHeaders(c, state, state.ConfigRevision)
	c.Status(http.StatusNotModified)
	return true
}

// entityTag formats a revision as an ETag.
func entityTag(rev uint64) string { return `"` + strconv.FormatUint(rev, 10) + `"` }

// encodeJSON returns v as indented JSON, with keys in a fixed order and a final newline.
func encodeJSON(v any) []byte {
	var b bytes.Buffer
	enc := newEncoder(&b)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		panic("web: a value that cannot be encoded: " + err.Error()) // recoverPanic responds with 500; tests encode every response type
	}
	return b.Bytes()
}

// newEncoder returns a JSON encoder that does not escape HTML.
func newEncoder(w io.Writer) *json.Encoder {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false) // JSON is never served as HTML
	return enc
}

// compactJSON returns v as JSON on one line.
func compactJSON(v any) []byte {
	var b bytes.Buffer
	enc := newEncoder(&b)
	if err := enc.Encode(v); err != nil {
		panic("web: a value that cannot be encoded: " + err.Error())
	}
	return bytes.TrimSpace(b.Bytes())
}

// apiTime returns t as responses show it: in UTC, truncated to milliseconds.
func apiTime(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// clockTime converts a reading of the state's clock to a time. It returns the zero time for 0.
func clockTime(clock int64) time.Time {
	if clock == 0 {
		return time.Time{}
	}
	return time.Unix(0, clock).UTC()
}
