package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
)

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
	if _, large := errors.AsType[*http.MaxBytesError](err); err != nil && !large {
		err = apierr.Errorf(badRequest, "the request body is incomplete: %v", err)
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
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return err
	}

	read := data[:max(0, min(int(syntax.Offset)-1, len(data)))]
	return &apierr.Error{Kind: badRequest, Message: "the body is not JSON", Problems: []apierr.Problem{{
		Line: 1 + bytes.Count(read, []byte("\n")), Column: len(read) - bytes.LastIndexByte(read, '\n'), Message: syntax.Error(),
	}}}
}

// errorKeeper is a reader that keeps the last error other than io.EOF.
type errorKeeper struct {
	r   io.Reader
	err error
}

func (k *errorKeeper) Read(p []byte) (int, error) {
	n, err := k.r.Read(p)
	if err != nil && err != io.EOF {
		k.err = err
	}
	return n, err
}
